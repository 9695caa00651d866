# SPDX-License-Identifier: Apache-2.0
"""The faults of a run. The seed and the length fix them."""

import itertools
import random
from collections.abc import Iterator
from dataclasses import dataclass, replace

NODES = ("n1", "n2", "n3")
TARGETS = ("agent", "leader", "apiserver", "etcd")
ACTIONS = ("kill", "pause", "partition")
KINDS = (*itertools.product(TARGETS, ACTIONS), ("virt-handler", "kill"), ("virt-api", "pause"))
# The targets of each lane, and the seconds between its faults.
LANES = ((("agent",), 40), (("leader",), 85), (("apiserver", "etcd"), 100), (("virt-handler", "virt-api"), 100))
# In seconds. They fall on both sides of the Lease's 15 s and of the 25 s after which an agent counts as gone.
# virt-handler must stay away for longer than a guest can wait for its power button.
LENGTHS = {"agent": (1, 35), "leader": (1, 35), "apiserver": (1, 20), "etcd": (1, 20), "virt-handler": (40, 60),
           "virt-api": (1, 20)}
ROUNDS = 2  # each ends with a quiet spell
MIN_SECONDS = 90
# Leaks show only in processes that live long. So the last node's agent is never killed, and leaders only early.
LEADER_KILLS_UNTIL = 0.4


@dataclass(frozen=True)
class Fault:
    at: float  # seconds from the start
    seconds: float
    target: str
    action: str
    node: str = ""  # of an agent or a virt-handler
    reset: bool = False  # a partition ends by closing its connections, not by delivering their bytes
    api_only: bool = False  # a partitioned leader still reaches its agents

    def __str__(self) -> str:
        words = [self.action, self.target, self.node, "from the API server" * self.api_only,
                 f"for {self.seconds:.0f} s", "with reset" * self.reset]
        return " ".join(filter(None, words))


def shuffled_rounds(kinds: list[tuple[str, str]], rng: random.Random) -> Iterator[tuple[str, str]]:
    while True:
        yield from rng.sample(kinds, len(kinds))


def lane(targets: tuple[str, ...], period: int, seconds: float, rng: random.Random) -> Iterator[Fault]:
    """One fault in each of the equal slots. Every kind comes once before any comes again."""
    kinds = [kind for kind in KINDS if kind[0] in targets]
    slots = max(len(kinds), round(seconds / period))
    width = seconds / slots
    chosen = list(itertools.islice(shuffled_rounds(kinds, rng), slots))
    if targets == ("leader",):
        chosen.insert(0, chosen.pop(chosen.index(("leader", "kill"))))
    for slot, (target, action) in enumerate(chosen):
        length = min(rng.uniform(*LENGTHS[target]), 0.6 * width)
        at = slot * width + rng.uniform(0, width - length)
        if (target, action) == ("leader", "kill") and at > LEADER_KILLS_UNTIL * seconds:
            action = rng.choice(("pause", "partition"))
        nodes = NODES[:-1] if (target, action) == ("agent", "kill") else NODES
        node = rng.choice(nodes) if target in ("agent", "virt-handler") else ""
        cut = action == "partition"
        yield Fault(at, length, target, action, node, reset=cut and rng.random() < 0.5,
                    api_only=cut and target == "leader" and rng.random() < 0.5)


def make_lanes(seed: int, seconds: float) -> list[list[Fault]]:
    """The faults of one lane follow each other. Those of different lanes overlap at random."""
    rng = random.Random(seed)
    return [list(lane(targets, period, seconds, rng)) for targets, period in LANES]


def make_rounds(seed: int, seconds: float) -> list[list[list[Fault]]]:
    """Cuts the lanes into rounds of equal length. In these, a fault's time counts from the start of its round."""
    length = seconds / ROUNDS
    return [[[replace(fault, at=fault.at % length) for fault in faults if fault.at // length == number]
             for faults in make_lanes(seed, seconds)] for number in range(ROUNDS)]
