# One entry for each form of finding, subject and time.
accept:
  - finding: drain-blocked/rwo-disk
    subjects: [vm/story-2/pinned]
    reason: Its disk is local.
    until: 2199-06-30
  - finding: drain-deletes-pod
    subjects: ["pod/virt-scout/*"]
    reason: The agents start again.
    until: 2199-06-30T12:00:00Z
  - finding: not-checked/pressure
    subjects: [node/n1, node/n2]
    reason: These nodes have no kubelet.
  - finding: not-checked/drain
    subjects: [cluster]
    reason: The drain is tested elsewhere.
  - finding: drain-shuts-down
    subjects: [vmi/story-2/unwanted]
    reason: This entry has expired.
    until: 2020-01-31
  - finding: drain-blocked/pinned
    subjects: [vm/story-2/deleted]
    reason: This entry matches nothing.
