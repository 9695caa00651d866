# SPDX-License-Identifier: Apache-2.0
"""The faults of a run. The seed and the length fix them."""

import itertools
import random
from collections.abc import Iterator
from dataclasses import dataclass

NODES = ("n1", "n2", "n3")
TARGETS = ("agent", "leader", "apiserver", "etcd")
ACTIONS = ("kill", "pause", "partition")
KINDS = tuple(itertools.product(TARGETS, ACTIONS))
MIN_SECONDS = 90
# Leaks show only in processes that live long. So the last node's agent is never killed, and leaders only early.
LEADER_KILLS_UNTIL = 0.4


@dataclass(frozen=True)
class Fault:
    at: float  # seconds from the start
    seconds: float
    target: str
    action: str
    node: str = ""  # of an agent
    reset: bool = False  # a partition ends by closing its connections, not by delivering their bytes
    api_only: bool = False  # a partitioned leader still reaches its agents

    def __str__(self) -> str:
        words = [self.action, self.target, self.node, "from the API server" * self.api_only,
                 f"for {self.seconds:.0f} s", "with reset" * self.reset]
        return " ".join(filter(None, words))


def shuffled_rounds(kinds: list[tuple[str, str]], rng: random.Random) -> Iterator[tuple[str, str]]:
    while True:
        yield from rng.sample(kinds, len(kinds))


def lane(targets: tuple[str, ...], slots: int, seconds: float, rng: random.Random) -> Iterator[Fault]:
    """One fault in each of the equal slots. Every kind comes once before any comes again."""
    width = seconds / slots
    kinds = shuffled_rounds([kind for kind in KINDS if kind[0] in targets], rng)
    chosen = list(itertools.islice(kinds, slots))
    if targets == ("leader",):
        chosen.insert(0, chosen.pop(chosen.index(("leader", "kill"))))
    for slot, (target, action) in enumerate(chosen):
        # The lengths fall on both sides of the Lease's 15 s and of the 25 s after which an agent counts as gone.
        length = min(rng.uniform(1, 20 if target in ("apiserver", "etcd") else 35), 0.6 * width)
        at = slot * width + rng.uniform(0, width - length)
        if (target, action) == ("leader", "kill") and at > LEADER_KILLS_UNTIL * seconds:
            action = rng.choice(("pause", "partition"))
        node = rng.choice(NODES[:-1] if action == "kill" else NODES) if target == "agent" else ""
        cut = action == "partition"
        yield Fault(at, length, target, action, node, reset=cut and rng.random() < 0.5,
                    api_only=cut and target == "leader" and rng.random() < 0.5)


def make_lanes(seed: int, seconds: float) -> list[list[Fault]]:
    """The faults of one lane follow each other. Those of different lanes overlap at random."""
    rng = random.Random(seed)
    return [list(lane(targets, max(len(targets) * len(ACTIONS), round(seconds / period)), seconds, rng))
            for targets, period in ((("agent",), 40), (("leader",), 85), (("apiserver", "etcd"), 100))]
