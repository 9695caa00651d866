#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Many VMs of one node are told to stop: each is asked to be moved, and none is lost among the others.

bench/evacuation_numbers.py measures the latencies of the same scenarios.

usage: crowd_test.py BIN LAUNCHERS BED [unittest options]
environment: SCOUT_BED, if given, is the bed
"""

import re
from collections import Counter

from cluster import moves
from stories import TAKES, WITH_PLUGIN, StoryTest, run_stories, seconds_between

MOST_CALLS_EACH = 9 + 1  # one read of the pod's Events rules out a failed liveness probe


class CrowdStories(StoryTest):
    """Setup that the tests share with the benchmark."""

    # The guest's own time is as by default: with so many at once virt-handler's questions come late too.
    config = {"evacuation": WITH_PLUGIN}

    def crowd(self, count, **options):
        """Creates that many VMs and waits until the agent has polled all of them. Returns their names."""
        names = [self.vm(f"vm-{number}", wait_for_agent=False, **options) for number in range(count)]
        for name in names:
            self.event(name, "launcher-polled")
        return names

    def mark_at_once(self, names):
        """Marks all VMs without waiting in between. Returns the final event of each."""
        for name in names:
            self.standin.tell(f"mark {self.space}/{name}")
        return {name: self.end_of(name) for name in names}

    def eviction_requests(self, names):
        """When the API server got the eviction of each VM's launcher that was no dry run: the second one. None before."""
        requests = {}
        for one in self.calls(self.space):
            if one["objectRef"].get("subresource") == "eviction":
                vm = one["objectRef"]["name"].removeprefix("virt-launcher-").rsplit("-", 1)[0]
                requests.setdefault(vm, []).append({"time": one["requestReceivedTimestamp"]})
        if any(len(requests.get(name, [])) < 2 for name in names):
            return None
        return {vm: sorted(times, key=lambda each: each["time"])[1] for vm, times in requests.items()}


class CrowdTest(CrowdStories):
    # Grace period and reserve are both 30 s above their defaults. A stop is held as long as by default, and a slow
    # machine has 30 s more to shut the guests down. DefaultTimesTest uses the defaults.
    grace = 60
    config = {"evacuation": {**WITH_PLUGIN, "reserveSeconds": 40}}

    def test_1_from_mark_to_eviction(self):
        names = self.crowd(120, strategy="External", node="n2", grace=self.grace)
        for name in names:
            self.tell("mark", name)
            self.event(name, "evacuation-marked")
        # The audit log has a call once it is answered; a VM is marked before that.
        self.until(lambda: self.eviction_requests(names))
        self.assertEqual(set(self.eviction_requests(names)), set(names))

    def test_2_two_hundred_marks_at_once(self):
        # How many VMs migrate within their grace period depends on the machine. These four always have time.
        patient = [self.vm(f"patient-{number}", node="n3", grace=600, **{TAKES: "0.5"}) for number in range(4)]
        others = self.crowd(200, node="n3", grace=self.grace, **{TAKES: "0.5"})
        names = patient + others
        # They are marked first because the agent releases any VM that finds the queue full.
        for name in patient:
            self.tell("mark", name)
        for name in patient:
            self.event(name, "evacuation-marked")
        ends = self.mark_at_once(others) | {name: self.end_of(name, seconds=300) for name in patient}
        moved = [name for name, end in ends.items() if end["event"] == "moved"]
        stopped = [name for name, end in ends.items() if end["event"] == "guest-stopped"]
        killed = [(name, [(one["event"], one.get("answer", ""), seconds_between(self.told(name, "mark")[0], one))
                          for one in self.told(name, "hook", "acpi", "guest-killed")])
                  for name, end in ends.items() if end["event"] == "guest-killed"]
        self.assertEqual(killed, [])
        self.assertLessEqual(set(patient), set(moved))
        for name in moved:
            # One that was given up while it was handed off may arrive all the same.
            given_up = bool(self.told(name, "evacuation-cancelled"))
            let_go = self.told(name, "acpi") or {one["answer"] for one in self.told(name, "hook")} != {"veto"}
            self.assertFalse(let_go and not given_up, name)
        asked = [name for name in stopped if self.told(name, "evacuation-created")]
        print(f"of {len(names)}: {len(moved)} moved, {len(stopped)} let go, {len(asked)} of them after they were begun")
        # The agent releases most VMs that do not fit in the queue; it does not hold them until their deadline.
        decisions = self.decisions("n3")
        reasons = [next((reason for state, reason in decisions.get(name, []) if state in ("given-up", "released")), "")
                   for name in stopped]
        print("reasons:", Counter(re.sub(r"[\d.]+ s", "N s", reason) for reason in reasons))
        self.assertIn("too many VMs on this node are waiting to migrate", reasons)
        at_deadline = [reason for reason in reasons if reason.startswith(("time ran out", "there is no time left"))]
        self.assertLess(len(at_deadline), len(stopped) / 2)
        for name in names:
            self.assertLessEqual(len(self.told(name, "evacuation-created")), 2, name)
        calls = self.our_calls()
        print(f"calls of ours for each: {len(calls) / len(names):.1f}:",
              {call: calls.count(call) for call in sorted(set(calls))})
        self.assertLessEqual(len(calls), MOST_CALLS_EACH * len(names))
        self.until(lambda: not [one for one in self.api.get(moves(self.space))["items"]
                                if one.get("status", {}).get("phase") not in ("Succeeded", "Failed")])


class DefaultTimesTest(CrowdTest):
    """The same with the default grace period and reserve. It needs the optimised build and an idle machine."""

    grace = 30
    config = CrowdStories.config


if __name__ == "__main__":
    run_stories(__doc__)
