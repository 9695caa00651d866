# SPDX-License-Identifier: Apache-2.0
# The types of scoutctl's JSON output. tools/json_schemas.py generates the other files of this folder from them.
#
#   Text, Time, Int, Number, Bool   the basic types; other capitalised names are under `shared` or `outputs`
#   yes|no                          one of these words
#   Text|null, !nullable [Text]     it may be null
#   [Text], !map Text               a list, and an object whose keys are data
#   a b (c): Int                    three keys of one type; c may be absent
#   with: A B                       also the keys of A and B
#
# The section `descriptions` at the end says what the keys mean.

shared:
  Result: {schema: Int, (missing): Missing}
  Missing: [{kind: Text|null, cause: missing|unreadable|unknown-group, text: Text}]
  Verdict: can|cannot|unknown
  DrainVerdict: completes|blocks|unknown
  Layer: stock|truth
  Mode: PreCopy|PostCopy|Paused|null
  Basis: own|measured|cluster|assumed
  Health: healthy|changing|problem|unknown
  Platform: kubernetes|harvester|openshift|cluster-api|talos
  Cost: none|downtime|loses-state|unknown|refused
  Range: {minSeconds: Int, maxSeconds: Int|null}
  Notes: {notes: [Text], noteCodes: [Text|null]}
  CpuInputs: {map: Text|null, assumed: Bool}
  Reason: {code text (rule): Text, layer: Layer, keys: [Text]}
  Action: {type: inspect|patch|json-patch|migrate|restart|stop|delete|tune|run|manual, object patch command: Text|null}
  Risk: {code object text wayOut: Text, cost: Cost}
  Fix: {commands: [Text], actions: [Action], cost: Cost, risks: [Risk]}
  Problem: {code cause text: Text, since: Time|null, evidence: [Text], fix: Text|null, with: Fix}
  FindingKey: {code cause subject: Text, severity: error|unknown|warning|info}
  RootedProblem: {with: Problem, root: Text|null}
  VmState:
    name: Text
    node status protection: Text|null
    health: Health|null
    problemCodes notAgainst: !nullable [Text]
    targets: Int|null
  GuestState: {uuid: Text|null, name state node: Text, since: Time|null, foundBy: event|resync|null}
  Guest:
    with: GuestState
    memoryKib: Int|null
    cpu:
      mode: custom|host-model|host-passthrough|null
      arch domain vendor model machine: Text|null
      require disable: [Text]
      tscHz vcpus: Int|null
      ties: !nullable [Text]
    cpuError: Text|null
  DiskState: {state text: Text, certain: Bool, claims: [{volume good named: Text|null}]}
  Diagnosis: {cause summary nextStep: Text|null, evidence: [Text]}
  PastMigration:
    name: Text
    phase source target failure: Text|null
    mode: Mode
    created ended: Time|null
    with: Diagnosis
    requested: {by why: Text, user: Text|null, certain: Bool}
  NodeReasons: {node: Text, verdict: Verdict, reasons: [Reason]}
  Logs:
    cause nextStep: Text|null
    pods:
      - {pod container: Text, state: read|absent|forbidden|failed, error: Text|null, lines: [{at: Time|null, text: Text}]}
  Blocker: {vmi node cause fix: Text, reasons: [Text], pod object: Text|null, step: Int, with: Fix}
  Shutdown: {vmi node reason cause fix: Text, staysOff forced planned: Bool, step times: Int, evidence restarts: [Text], with: Fix}
  NotConverging: {vmi reason fix: Text, basis: Basis, certain: Bool, with: Fix}
  Stats: {durationMs memoryBytes diskBytes iterations: Int, downtimeMs: Int|null}
  Job:
    totalBytes remainingBytes copiedBytesPerSecond dirtiedBytesPerSecond secondsLeft: Number|null
    (diskCopiedBytes) (diskTotalBytes): Int
    converges: Bool|null
  DiskMove:
    result text: Text
    reason node: Text|null
    guestEnded: Bool
    seconds: Int
    oldClaims unusedClaims commands: [Text]
    stats: Stats|null
  Migration: {migration vmi: Text, source target phase: Text|null, mode: Mode, created transferStart: Time|null}
  ActiveMigration:
    with: Migration
    queued: Bool
    request: {by: Text, user: Text|null, certain: Bool}
    state waitingFor: Text|null
    job: Job|null
  EndedMigration: {with: Migration, failure: Text|null, (stats): Stats}
  NodeDrain: {node: Text, signs: [scoutctl|cordoned|taint|evacuation], vmsLeft migrating queued: Int, exact: Bool}
  WatchEvent: {schema: Int, time: Time, text: Text}
  ViewEvent: {with: WatchEvent, event: current|stale|incomplete|drain-ended, (node): Text}
  ActiveMigrationEvent: {with: WatchEvent ActiveMigration, event: migration}
  EndedMigrationEvent: {with: WatchEvent EndedMigration, event: ended|measured}
  NodeDrainEvent: {with: WatchEvent NodeDrain, event: drain}
  SettingValue: Bool|Number|Text|null
  Setting: {value: SettingValue, origin: policy|kubevirt|default}
  Selectors: {namespaceSelector virtualMachineInstanceSelector: !map Text}
  NodeSummary:
    node: Text
    freshness: fresh|stale|gone|unknown|null
    ageMs level: Int|null
    arch domain vendor hostModel digest reason notCounted: Text|null
    source: embedded|system|labeller|file|sample|labels|profile|null
    guests destinations: Int
    comparable: Bool
    schedulable: Bool|null
    notices: [Text]
  Document: {document: Text, usable: Bool, reason: Text|null}
  Features: !nullable [Text]
  RestartRisk: {vmi: Text, with: Fix}

# DrainPlanNode becomes drain-plan-node.json.
outputs:
  UnreadableVm: {schema: Int, missing: Missing}

  Check:
    schema: Int
    platform: Text
    findings:
      - code text fix cause summary: Text
        severity: error|unknown|warning|info
        subjects affected: [Text]
        with: Fix
        details: [{subject text fix: Text, since: Time|null, evidence: [Text], with: Fix}]
    time: Time|null
    accepted: [{with: FindingKey, text reason: Text, source: annotation|file, until: Text|null}]
    unusedAccepts: [{state: expired|unmatched|invalid, finding subject text: Text, source: annotation|file}]
    (comparison): {since: Time|null, added resolved unconfirmed: [{with: FindingKey, isAffected: Bool}], unchanged: Int}
    (kubevirtUpgrade):
      from: Text|null
      to: Text
      path: same|supported|skips-minor|downgrade|unknown
      methods: [Text]
      seconds: Int
      range: Range
      vms:
        - vmi node cause: Text
          outcome: current|migrates|restarts|stops|needs-restart|stays-outdated|unknown
          target: Text|null

  Guests: {with: Result, guests: [{with: VmState Guest}], errors: [Text], otherVms: !nullable [VmState]}

  GuestsWatch: {schema: Int, event: added|changed|removed, with: GuestState}

  Describe:
    with: Result
    subject: Text
    health: Health
    status lacks: Text|null
    problems: [RootedProblem]
    roots: [{subject: Text, problems: [RootedProblem]}]
    vms:
      - with: VmState
        targetNodes: !nullable [Text]
        protectionWhy protectionFix: Text|null
        policy: !nullable {name: Text|null, uncertain: Bool}
    history: [{time: Time|null, object reason text: Text, warning: Bool}]
    notes: [Text]

  Why:
    with: Result
    vmi (guestEnd): Text
    vmiPhase mark pod podPhase node status cause resource nextStep: Text|null
    ended: Time|null
    outcome: survived|restarted|down|null
    health: Health|null
    disks: DiskState|null
    problems: !nullable [{subject: Text, with: Problem}]
    evidence: [Text]
    certain: Bool
    migrations: [PastMigration]
    notStarted: Diagnosis|null
    logs: Logs|null
    nodes: [NodeReasons]
    virtScout: [{at: Time|null, reason text: Text}]
    (guestEvents): [{time: Time, pod kind text: Text, detail disk: Text|null}]

  WhyMigration: {with: Result PastMigration, vmi: Text|null, logs: Logs|null, nodes: [NodeReasons]}

  Stuck:
    - vmi node mark migration phase failure cause: Text|null
      state waitingFor advice: Text
      since nextTry: Time|null
      failed: Int
      cancel: {possible: Bool, reason command: Text|null}
      with: Fix
      (missing): Missing

  Where:
    with: Result Notes
    subject summary: Text
    source: Text|null
    nodes: [{with: NodeReasons CpuInputs, stock truth: Verdict, gap: Bool}]

  WhereAll:
    with: Result Notes
    vms: [{vmi node: Text, verdict: Verdict, can unknown gaps: Int, cannot: [{code: Text, nodes: Int}]}]
    summary: Text

  DrainPlanNode:
    with: Result Notes
    node summary: Text
    platform: Platform
    verdict: DrainVerdict
    vms:
      - vmi: Text
        verdict: Verdict
        target why: Text|null
        candidates: Int
        beginsAfterSeconds seconds diskBytes: Int|null
        range: Range|null
        basis: Basis|null
        drain: moved|unknown|awaited|shut-down
        shutDown: Bool
    blockers: [Blocker]
    shutdowns: [Shutdown]
    targetedMigrations: [{vmi target: Text}]
    atOnce seconds: Int
    range: Range
    notConverging: [NotConverging]

  DrainPlanNodes:
    with: Result
    verdict: DrainVerdict
    platform: Platform
    seconds totalSeconds surge: Int
    drainDeadlineSeconds: Int|null
    window: !nullable {seconds steps nodes slowSteps slowNodes: Int, windows slowWindows: Int|null}
    range: Range
    notConverging: [NotConverging]
    steps:
      - nodes pendingPods: [Text]
        verdict: DrainVerdict
        startSeconds seconds nodeSeconds: Int
        exceedsDeadline: Bool
        range: Range
        migrations: [{vmi source target: Text, startSeconds: Int, seconds diskBytes: Int|null, range: Range, basis: Basis}]
    blockers: [Blocker]
    shutdowns: [Shutdown]
    warnings: [{code text: Text, subjects: [Text]}]
    unknowns: [Text]
    proposedOrder: !nullable {nodes: [Text], verdict: DrainVerdict, migrations seconds diskBytes: Int}

  DrainPlanFail:
    with: Result
    verdict: DrainVerdict
    steps: [{node: Text, verdict: DrainVerdict, restarts: [{vmi target: Text, automatic: Bool}], stayDown: [Text]}]
    blockers: [Blocker]
    unknowns: [Text]

  DrainDryRun:
    with: Result
    verdict: DrainVerdict
    seconds migrations diskBytes pods measuredSteps: Int
    totalSeconds: Int|null
    window: !nullable {seconds steps nodes: Int, windows: Int|null}
    steps:
      - nodes: [Text]
        seconds: Int
        nodeSeconds endSeconds: Int|null
        vms:
          - vmi node diskIssue cause fix: Text
            action: migrate|wait|stop|skip|unmovable|evict
            target: Text|null
            seconds diskBytes: Int|null
            movesDisks: Bool
            reasons: [Text]
            with: Fix
            stopCost: Cost|null
            stopRisks: [Risk]
    gates: [{name summary: Text, waived: Bool}]
    warnings: [{code text: Text, effect: warns|unknown|waits|blocks, subjects: [Text]}]
    evictsPods: Bool
    unknowns notes: [Text]

  Drain:
    schema: Int
    time: Time
    event text (reason) (pod) (phase) (end) (gate) (cause): Text
    node vmi target: Text|null
    (plan): DrainDryRun
    (diskBytes) (done) (all) (seconds) (secondsLeft) (exitCode): Int
    (nodes) (upgraded) (pending): [Text]
    (migrations): [{vmi phase: Text, target: Text|null, percent secondsLeft: Int|null}]
    (moved) (restarted) (ended) (skipped) (left) (stopped) (lost) (recovered) (oldClaims) (unusedClaims): [Text]
    (measured): [{vmi: Text, stats: Stats}]

  MigrateDryRun:
    with: Result Notes
    vmi source: Text|null
    verdict: ok|refused|pending
    uncertain: Bool
    candidates ignoredKeys: [Text]
    giveUpSeconds: Int|null
    reasons: [{code text: Text}]

  Migrate:
    with: MigrateDryRun
    (migration): Text
    (end): !nullable
      phase node trouble: Text|null
      moved followed: Bool
      mode: Mode
      seconds: Int
      job: Job|null
      (stats): Stats

  MigrateCancel:
    with: Result
    vmi: Text
    migrations: [Text]
    mark (volumesPending): Bool
    targetPod: null
    waitingTargetPod: Text|null
    (diskMove): DiskMove

  MigrateMoveDisks:
    with: MigrateDryRun
    target openPhase: Text|null
    disks:
      - volume claim: Text
        newClaim persistentVolume storageClass accessMode volumeMode: Text|null
        requestBytes bytes: Int|null
    bytes seconds: Int|null
    basis: Basis|null
    (migrations): [Text]
    (diskMove): DiskMove

  Migrations:
    with: Result
    time: Time
    migrations: [ActiveMigration]
    drains: [NodeDrain]
    (diskMoves): [{vmi: Text, disks: DiskState}]
    (measured): [EndedMigration]

  MigrationsWatch: ViewEvent|ActiveMigrationEvent|EndedMigrationEvent|NodeDrainEvent

  Protection:
    with: Result
    vms:
      - vmi strategy verdict why: Text
        node advice: Text|null
        strategyOf: vmi|cluster
        with: Fix
        budgetSeconds: Int
        budgetLimit: launcher|pod|kubelet
        forecast: !nullable
          optimisticSeconds expectedSeconds pessimisticSeconds: Number|null
          overheadSeconds: Number
          overheadSamples: Int
        neededSeconds memoryBytes: Int|null
        withOthers: Bool|null
        mechanism: prestop|plugin|none|unknown
        needsHook kubevirtChecked kubeletChecked: Bool
        olderHook: Bool|null
        reserveSeconds: Int|null
        notAgainst: [disk|taint|memory|shutdown]
    notes: [Text]

  Pressure:
    with: Result
    nodes:
      - node: Text
        freshness: fresh|stale|gone|null
        ageMs: Int|null
        thresholds: !nullable
          - signal: Text
            kind: hard|soft
            threshold: Number
            softGraceSeconds available capacity reachedInSeconds confidence passedSeconds evictsInSeconds: Number|null
            warned: Bool
        evictionOrder: !nullable
          - signal: memory.available|pid.available|nodefs.available|nodefs.inodesFree|imagefs.available|imagefs.inodesFree
            first: [{vmi: Text|null, podUid: Text, usage processes request priority vmGraceSeconds: Int|null}]
            others: Int
            caveat: Text|null
        kubelet: !nullable
          softGraceSeconds shutdownGraceSeconds: Int|null
          movesAtShutdown: Bool|null
          logindWarning: Text|null
          shortVms longestWantedSeconds: Int
        trouble: Text|null
        conditions: [{type status: Text, since: Time|null}]
        taints: [Text]
    notes: [Text]

  Policy:
    with: Result
    vmi why: Text
    stock proposal recorded: Text|null
    stockEnds: Time|null
    effective:
      allowAutoConverge allowPostCopy allowWorkloadDisruption bandwidthMiBps disableTLS network: Setting
      completionTimeoutPerGiB completionTimeoutSeconds maxDowntimeMs progressTimeoutSeconds: Setting
      parallelMigrationsPerCluster parallelOutboundMigrationsPerNode: Setting
    matching notes: [Text]

  PolicyLint: [{file policy: Text|null, line: Int|null, code text: Text, severity: refused|warn, (missing): Missing}]

  PolicyTune:
    with: Result
    policy: Text
    expires: Time
    made rehearsed: Bool
    selectors: Selectors
    sets:
      (allowAutoConverge) (allowPostCopy) (allowWorkloadDisruption): Bool
      (bandwidthPerMigration): Text
      (completionTimeoutPerGiB): Int
    copies: Text|null
    chosen: Int
    vms notes: [Text]
    displaced: [{policy: Text|null, vms: Int, changes: [{number: Text, before meanwhile: SettingValue}]}]
    outrankedBy: [{policy why: Text, vms: [Text]}]

  PolicyTuneEnd: {with: Result, ended: Text}

  PolicyTuneList: [{policy: Text, expires: Time|null, over: Bool, selectors: Selectors|null}]

  Nodes: {with: Result, map: Text|null, nodes: [{with: NodeSummary}]}

  Node:
    with: Result NodeSummary
    yardstick: Text|null
    profile: Profile|null
    facts: {tscHz numaCells: Int|null, tscScalable: Bool|null, microcode kernel bios libvirt hypervisor: Text|null}
    labels: !map Text
    guestList: [Guest]

  Matrix:
    with: Result
    map: Text|null
    classes: Int
    rows: [{node: Text, level destinations: Int, class: Int|null, cells: Text|null}]
    classRows: [{class nodes: Int, cells: Text}]
    leftOut: [Document]

  MatrixFrom:
    with: Result
    map: Text|null
    layer: Layer
    nodes:
      - name: Text
        schedulable: Bool
        level: Int|null
        notCounted stillCounted: Text|null
        truthNotKnown: Int
        out unknown: [Text]
    refused: [{from to: Text, layer: Layer, reasons: [{code text: Text, labels: [Text]}]}]
    refusedNotListed: Int
    leftOut: [Document]

  Baseline:
    with: Result CpuInputs
    model vendor reason patch: Text|null
    common: [Text]
    losses: !map Features
    lossesNotKnown: !map Text
    custom: !nullable {model: Text, features: [{name: Text, policy: require}]}
    nodesWithoutModel vmsToRestart: !nullable [Text]
    restartRisks: [RestartRisk]

  UpgradeImpact:
    with: Result CpuInputs
    hostModel: {before after: Text|null, changed: Bool}
    namedModelUsable: {before after: yes|no|unknown|absent}
    comparable: Bool
    missingAfter missingBefore notes: [Text]
    machinesMissingAfter machinesMissingBefore: !nullable [Text]
    advice: Text

  Compare:
    schema: Int
    source target: Text
    verdict: Verdict
    gate: pass|fail|unknown
    missing: [Text]
    reasons: [Reason]
    with: CpuInputs

  CompareAll: {schema: Int, documents: [Document], pairs: [Compare]}

  Profile:
    schema: Int
    arch domain vendor reason map: Text|null
    hostModel: !nullable {name: Text, require disable: [Text], maxphysaddr: !nullable {mode: Text, bits limit: Int|null}}
    models: [{name: Text, usable: yes|no|unknown|null, blockers: [Text]}]
    supported machines: [Text]
    supportedFrom: listed|expanded|by-map|assumed|not-known
    comparable: Bool

  Labels: {schema: Int, document: Text, labels: !map Text, leftOut: [Text], with: CpuInputs}

  LabelsCheck:
    with: Result
    map: Text|null
    nodes: [{node: Text, findings: [{severity: error|warning|note, code text: Text, labels: [Text]}]}]
    leftOut: [Document]

  Doctor:
    schema: Int
    status: error|unknown|warning|ok
    installed: Bool|null
    installedNamespace: Text|null
    distribution: kubeadm|k3s|rke2|harvester|openshift|talos|k0s|gke|eks|other
    findings:
      - check code message: Text
        status: error|unknown|warning|ok
        nodes objects details: [Text]
        fix: !nullable {text: Text, with: Fix, cost: Cost|null, config: Text|null}

  Cleanup: {schema: Int, dryRun: Bool, deleted nodes errors: [Text]}

  DebugWatch:
    schema objects: Int
    event: add|update|delete|synced
    kind: Text
    namespace name uid resourceVersion: Text|null
    foundBy: watch|list|null

  Version: {schema: Int, client: {version commit: Text}, aggregator kubevirt: !nullable {version error: Text|null}}

# What a name does not tell. An entry describes a type or one of its keys, also where `with` includes that key.
descriptions:
  Result.missing: Present if the input is incomplete.
  Missing.kind: Null for a file that could hold any kind.
  Layer: "`stock` is the label check, and `truth` is the CPU check."
  Basis: The evidence for a forecast. See docs/reference/policies.md.
  Range: The bounds of a forecast.
  Range.maxSeconds: Null if there is no upper bound.
  Notes.noteCodes: "`noteCodes[i]` is the code of `notes[i]`. A note has no code if that entry is null or absent."
  CpuInputs.map: The path of the cpu_map that was needed, or null if none was.
  CpuInputs.assumed: True if a hypervisor is known only from a bare `<cpu>` element, whose features are then taken as the supported ones.
  Reason: >-
    In a list, obstacles of the VM come first. Then the CPU check comes before the label check, except in `where` and `why-not` when only
    the label check refuses. Within each, refusals come before unknowns, and the most serious comes first.
  Reason.keys: The features, models, label keys or paths that the reason is about.
  Reason.rule: >-
    The placement rule that gave the reason. For the VM: not-migratable, backup, disk-too-small, other-launcher, target-pod, missing-network,
    launcher-upgrade, several-kubevirts, source-node, kubevirt-down, limit-zero, quota. For a node: cpu, node-closed, node-handler, selectors,
    scheduler, next-pod, capacity-known, attach-error, node-pressure, unchecked, past-failure, last-migration, repeated-failures, refusal-event,
    will-not-converge.
  Action.type: "`patch` is a merge patch."
  Action.command: Null for a manual step, and for the changes that must wait for it.
  Risk.code: A rule of docs/reference/costs.md. `owner` means that another object or a tool sets the changed field.
  Fix.commands: They carry the fix out, or show more. A refused fix has none.
  Fix.actions: The steps of the fix, in order. Read its text before you run them, because it can name a condition. A refused fix has none.
  Fix.cost: The cost of the actions. It says nothing about a step that only the text describes.
  Fix.risks: They also cover the alternatives in the text, such as "or restart it". A refused alternative is left out of the text.
  RootedProblem.root: The subject that causes the problem.
  VmState.health: Null if an aggregator answers alone, as are `targets` and `protection`.
  VmState.targets: The number of nodes that the VM can migrate to.
  Guest.cpu.ties: What else ties the guest to its host. See docs/reference/cpu.md.
  DiskState: The state of a disk move. See docs/reference/disk-states.md.
  DiskState.claims: The claim `good` has the guest's data if `certain` is true. The VM has the claim `named` in its place.
  PastMigration.cause: Null unless the migration failed or is stuck. See docs/reference/causes.md.
  PastMigration.failure: KubeVirt's `failureReason`, or else the summary with the deciding evidence.
  PastMigration.requested.by: The migration's cause. See docs/reference/protection.md.
  PastMigration.requested.user: It can be a client's name, such as `kubectl-create`.
  Logs.pods.lines: The last 20 errors, oldest first.
  Blocker: A VM, another `pod`, or an `object` that the platform waits for or refuses.
  Blocker.cause: The main cause. See docs/guide/blockers.md.
  Blocker.step: An index in `steps`.
  Shutdown.planned: The option `--stop`, `--stop-unmovable` or `--skip` asks for it.
  Shutdown.staysOff: The run strategy does not start the VM again.
  Shutdown.forced: The platform stops the VM because its migration fails. The exit code is then 1.
  Shutdown.times: How often the VM is shut down.
  Shutdown.restarts: Where the VM starts again.
  NotConverging: A migration that is expected to time out.
  NotConverging.certain: False if an assumption or an old timeout is involved.
  DiskMove.result: See docs/reference/disk-moves.md.
  DiskMove.commands: They delete the old and unused claims, or are the ways to end an open move.
  ActiveMigration.state: As in `stuck`, like `waitingFor`. Null if nothing holds the migration up.
  EndedMigration.phase: Null if the migration was deleted before its end was seen.
  NodeDrain.vmsLeft: It includes the migrating and queued VMs.
  NodeDrain.exact: If false, the counts are lower bounds.
  ViewEvent.event: >-
    `stale` means that changes cannot be followed until the next `current`. `incomplete` means that some objects cannot be read.
  EndedMigrationEvent.event: "`measured` brings `stats` that arrived after `ended`."
  NodeSummary.source: In a dump, `profile` if the node's CPUProfile is used, and otherwise `labels`.
  NodeSummary.reason: Why the node cannot be compared. For a comparable node, the error of a later probe.
  NodeSummary.notCounted: Why the node has no level.

  UnreadableVm: The result of a command whose VM cannot be read.

  Check.platform: Empty if no upgrade was rehearsed.
  Check.findings: Sorted by harm. Each pair of code and cause occurs once. See docs/reference/check.md.
  Check.findings.affected: Subjects whose problems are effects of this finding. Those problems are not listed.
  Check.findings.cost: The cost of the actions. With several subjects, it is `refused` only if all of them are.
  Check.time: The time of reading, or the latest time in a dump. Null if the dump shows none.
  Check.accepted: One entry for each accepted finding and subject. These are not in `findings`.
  Check.comparison: Present with `--compare`. `findings` still has all findings.
  Check.comparison.unconfirmed: No longer reported, but missing input or another finding may hide them.
  Check.kubevirtUpgrade: Present with `--kubevirt`. Its times cover all namespaces, and `--code` and `--cause` do not filter its VMs.
  Check.kubevirtUpgrade.vms.outcome: "`restarts` and `stops` are the outcomes of an eviction that shuts the VM down."

  Guests.otherVms: The VMs without a guest. Null if an aggregator answers alone.
  Guests.errors: The nodes whose guests are unknown.
  GuestsWatch.event: >-
    The existing guests are first reported as `added`. A `removed` guest has its last known `state`, and `since` is when its removal was detected.

  Describe.lacks: Why the health is unknown.
  Describe.roots: The nearest comes first.
  Describe.history: The newest comes first.

  Why: The aggregator alone gives no `mark`, `health`, `status`, `problems` or `virtScout`.
  Why.cause: >-
    See docs/reference/causes.md. Null if nothing is ending the launcher, if its VM migrated away, or if nothing shows that the VM ever ran.
  Why.resource: "What the node ran short of, or what the limit applies to: `memory`, `ephemeral-storage`, `pids`, `inodes` or `emptyDir NAME`."
  Why.evidence: The first sentence is the deciding one.
  Why.certain: 'False if the cause is inferred, or if a sentence of the evidence begins with "contradiction: ".'
  Why.vmiPhase: Null if the VMI is gone.
  Why.mark: The VMI's `status.evacuationNodeName` while no migration runs.
  Why.problems: What is wrong now, with the codes of `check`.
  Why.migrations: The newest 5, or 50 from the aggregator.
  Why.nodes: The reasons by node, if the cause is `no-node-fits`.
  Why.virtScout: The newest 20 of virt-scout's Events.
  Why.guestEvents: The newest 20 domain events. See docs/reference/domain-events.md.
  Why.logs: Null unless `why` looked for logs.

  Stuck.vmi: Null for a held drain.
  Stuck.since: When the VM was marked, or else when it entered this phase.
  Stuck.failed: The number of KubeVirt's consecutive failed attempts.
  Stuck.nextTry: It may be in the past.
  Stuck.cancel: How to clear the evacuation mark.
  Stuck.missing: Incomplete input adds one entry with this key. Its `vmi` is null, and its `state` is `unknown`.

  Where.nodes.verdict: >-
    `can` if `stock` and `truth` both allow the migration, and `cannot` if either refuses it. For an arm64 VM, it can be `can` while `truth`
    is `unknown`.
  Where.nodes.stock: The label check and the scheduler's other filters.
  Where.nodes.truth: The CPU check.
  Where.nodes.gap: KubeVirt may choose this node, but the migration fails there.
  WhereAll.vms: The other nodes are counted for each running VM. The VMs with the fewest targets come first.
  WhereAll.vms.cannot: A node counts once, under its deciding reason.

  DrainPlanNode.verdict: It also covers the node's other pods.
  DrainPlanNode.vms: >-
    The VMs that are already migrating come first, with the duration of their whole migration. Those that a drain migrates, shuts down and
    leaves follow in that order.
  DrainPlanNode.vms.seconds: Null if it is unknown, or if the migration would not finish.
  DrainPlanNode.vms.candidates: The number of nodes that the VM could go to if it went first.
  DrainPlanNode.vms.drain: What the eviction strategy leads to. `awaited` means that someone else must migrate the VM.
  DrainPlanNode.seconds: The time until the last migration with a known duration ends.
  DrainPlanNode.atOnce: The number of parallel migrations from the node. With 0, KubeVirt starts none.
  DrainPlanNode.targetedMigrations: Migrations that work in this order, if the drain would leave a VM without a target.

  DrainPlanNodes.steps: Times count from the first step. Steps after a blocked one are simulated with the blockers left on their nodes.
  DrainPlanNodes.steps.pendingPods: Evicted pods that fit no node before the uncordon.
  DrainPlanNodes.steps.nodeSeconds: The upgrade of the step's nodes, after its migrations. It is 0 without `--node-time`.
  DrainPlanNodes.steps.exceedsDeadline: The step's migrations are expected to outlast the drain deadline, or one has no expected duration.
  DrainPlanNodes.totalSeconds: The migrations and the upgrades of the nodes. `seconds` and `range` count only the migrations.
  DrainPlanNodes.window: The leading steps and nodes that fit `--window`. The keys with `slow` use the slow end of each range.
  DrainPlanNodes.window.windows: How many windows all steps need. Null if a step is longer than the window, or has no expected duration.
  DrainPlanNodes.surge: If it is not 0, the target `NODE-new` is the node that replaces `NODE`.
  DrainPlanNodes.proposedOrder: Null unless a heuristic found an order that completes, copies less or has fewer migrations.
  DrainPlanFail.steps.stayDown: The VMs that KubeVirt does not start again.

  DrainDryRun.seconds: The forecast for the migrations alone.
  DrainDryRun.totalSeconds: It includes the nodes' own upgrades. Null without `--node-time` or a measured step.
  DrainDryRun.measuredSteps: The earlier steps of this upgrade that correct `totalSeconds`, `nodeSeconds` and `endSeconds`.
  DrainDryRun.window: Null without `--window`. Its `steps` and `nodes` fit into this window.
  DrainDryRun.window.windows: The number of windows for all steps. Null if a step is longer than the window.
  DrainDryRun.steps.endSeconds: When the step's nodes are back in service, from the start of the run.
  DrainDryRun.steps.vms.action: "`wait` means that the VM is migrating, starting or stopping."
  DrainDryRun.steps.vms.cause: Why the VM cannot move.
  DrainDryRun.steps.vms.diskIssue: Why its disks cannot move.
  DrainDryRun.steps.vms.movesDisks: True if the drain begins the copy.

  MigrateDryRun.uncertain: The outcome is unknown, so `pending` is not a prediction. The exit code is 3.
  MigrateDryRun.candidates: Nodes that can certainly take the VM.
  MigrateDryRun.ignoredKeys: Keys of `addedNodeSelector` for which the VM's own value wins.
  MigrateDryRun.giveUpSeconds: >-
    When KubeVirt gives up on an unschedulable target pod or on utility volumes. Null if it never does, or if that is uncertain.
  MigrateDryRun.reasons: All obstacles, or remarks if the verdict is `ok`. docs/reference/json.md lists the codes.
  Migrate.end: Null without `--wait`.
  Migrate.end.followed: False if the migration was not watched to its end.
  Migrate.end.trouble: Why the migration failed, or could not be watched.
  Migrate.end.job: Null if the migration has ended, or if no agent reported it.
  MigrateCancel.mark: An evacuation mark was cleared.
  MigrateCancel.waitingTargetPod: The pod of a migration that is handed off. That migration ends only once the pod starts.
  MigrateCancel.volumesPending: A volume migration was not taken back.
  MigrateMoveDisks.disks.persistentVolume: The static volume that the copy overwrites.
  MigrateMoveDisks.bytes: The most that is copied.
  MigrateMoveDisks.openPhase: The phase of a move that is continued.
  MigrateMoveDisks.diskMove: The result of a run.

  Protection.vms: Only running VMIs are listed.
  Protection.vms.verdict: >-
    See docs/reference/protection.md. `too-big` already takes `spec.evacuation.escalation` into account. If a dump lacks a kind that the
    verdict depends on, it is `unknown`, and `advice` names the kind.
  Protection.vms.budgetSeconds: The time from the start of the stop to the end of the guest.
  Protection.vms.budgetLimit: What kills the guest after `budgetSeconds`.
  Protection.vms.neededSeconds: The budget that the migration needs. Null if no budget is enough.
  Protection.vms.forecast: Null if the memory size is unknown. A null time means that the migration does not finish.
  Protection.vms.forecast.overheadSeconds: The time to start and finish. It is learned from `overheadSamples` migrations, or else is the default.
  Protection.vms.withOthers: The VM is still protected if all VMs of its node stop at once.
  Protection.vms.needsHook: One migration or restart gives the VM the preStop hook.
  Protection.vms.olderHook: The preStop hook is from 0.9.0 or earlier. Null if the pod was not read, or if an aggregator of such a release answers.
  Protection.vms.reserveSeconds: The part of `budgetSeconds` that is kept for the guest's shutdown. Null from an aggregator of 0.9.0 or earlier.
  Protection.vms.notAgainst: Causes under which even a protected VM would not migrate. It may be incomplete unless `kubevirtChecked` is true.
  Protection.vms.kubeletChecked: If false, `verdict` and `notAgainst` ignore the kubelet's settings, which are unknown.

  Pressure.nodes: >-
    With `--from` and `--live`, only `conditions` and `taints` are known. Amounts are bytes, inodes or process IDs, depending on the signal.
  Pressure.nodes.thresholds.reachedInSeconds: Null if no approach is detected.
  Pressure.nodes.thresholds.confidence: The confidence of `reachedInSeconds`, from 0 to 1.
  Pressure.nodes.thresholds.passedSeconds: How long the threshold has been crossed.
  Pressure.nodes.thresholds.evictsInSeconds: It is 0 while the kubelet evicts.
  Pressure.nodes.evictionOrder.signal: "`memory.available` also covers `allocatableMemory.available`."
  Pressure.nodes.evictionOrder.first: The first 5 launchers, or 50 if a threshold is near.
  Pressure.nodes.evictionOrder.first.usage: For process IDs, it includes threads.
  Pressure.nodes.evictionOrder.first.request: >-
    That of the whole pod. It is null, and counts as 0, until the leader has sent it to the agent. As in the kubelet, the storage request in
    bytes is subtracted from the number of inodes too.
  Pressure.nodes.evictionOrder.first.priority: That of the pod. It is null, and counts as 0, until the leader has sent it to the agent.
  Pressure.nodes.kubelet.softGraceSeconds: The kubelet's `evictionMaxPodGracePeriod`.
  Pressure.nodes.kubelet.shutdownGraceSeconds: Null if the kubelet does not delay a shutdown.
  Pressure.nodes.kubelet.shortVms: The number of VMs that need more time than `shutdownGraceSeconds`.
  Pressure.nodes.kubelet.movesAtShutdown: False if virt-handler stops with the VMs.

  Policy.stock: The policy that KubeVirt applies to the VM's next migration.
  Policy.stockEnds: When that policy expires.
  Policy.proposal: The policy that the design proposal would choose.
  Policy.recorded: The policy of the last migration.
  Policy.effective.bandwidthMiBps: What libvirt receives, or null for no limit.
  Policy.effective.network: Null for the pod network.
  PolicyLint.severity: "`refused` means that kubectl or the API server rejects the policy."
  PolicyLint.missing: Incomplete input adds one entry with this key, and with the code `unreadable`.
  PolicyTune.sets: The settings that you gave.
  PolicyTune.copies: The policy that gave the other settings.
  PolicyTune.chosen: The number of VMs that the selectors match.
  PolicyTune.vms: The VMs to which the policy applies.
  PolicyTune.rehearsed: The API server accepted a dry run.
  PolicyTuneList.over: The policy has expired, and still exists.
  PolicyTuneList.expires: Null if the time is unreadable. The policy then never expires.

  Matrix.rows.cells: >-
    One character for each entry of `rows`: `y` (can), `n` (cannot), `!` (gap), `?` (cannot be compared) or `.` (itself). Null above
    10,000 nodes.
  Matrix.rows.class: All nodes of a class have the same results.
  Matrix.classRows.cells: One character for each entry of `classRows`, as in `rows`.
  MatrixFrom.layer: The layer `truth` applies both checks.
  MatrixFrom.nodes.out: The counted nodes that this node's host-model guests can go to, even if cordoned. See docs/reference/levels.md.
  MatrixFrom.nodes.unknown: The counted nodes that cannot be compared.
  MatrixFrom.nodes.truthNotKnown: The number of counted nodes whose CPU check is unknown, in either layer.
  MatrixFrom.refused: The first 200,000 pairs. A pair that both checks refuse appears twice.

  Baseline.patch: The command that sets the default model. It needs a model and a KubeVirt object.
  Baseline.vmsToRestart: It leaves out the VMs whose restart is refused. It needs a model and a KubeVirt object.
  Baseline.custom: >-
    A `cpu` stanza with the model and every further feature that all hosts support, except `invtsc`, which ties a guest to its host. Null if
    any features are unknown.

  UpgradeImpact.missingAfter: Features that the host has lost.
  UpgradeImpact.missingBefore: Features that the host has gained.
  UpgradeImpact.machinesMissingAfter: Null if the machine types cannot be compared.
  UpgradeImpact.machinesMissingBefore: Null if the machine types cannot be compared.
  UpgradeImpact.notes: >-
    If it is empty and `comparable` is true, machine types, TSC and physical address width are known and equal. On s390x, only machine types
    are checked. Notes that begin with "VMIs: " name up to 20 VMIs that lose targets.

  Compare.verdict: The CPU check. An unusable document makes it and `gate` unknown, with exit code 2.
  Compare.gate: The label check.
  Compare.missing: All features that the target lacks, even if the vendor differs.
  CompareAll.pairs: Every ordered pair of usable documents, each on its own line. A live domain XML is never a target.
  Profile.comparable: Also false if only the host-model's own features are unknown. Such a host can be a target, but not a source.
  Labels.leftOut: The labeller's keys that the documents do not determine, such as Hyper-V and realtime on x86. A trailing `/` marks a prefix.
  LabelsCheck.nodes: Every node is listed.
  LabelsCheck.nodes.findings.labels: A trailing `/` marks a prefix.

  Doctor.installed: If it is not true, there is exactly one finding.
  Doctor.findings: The most serious comes first, and gives the `status`. docs/reference/json.md lists the codes.
  Doctor.findings.fix.commands: They are for the first node or object.
  Doctor.findings.fix.cost: Null if the fix is not reviewed, as for a kubelet.
  Doctor.findings.fix.actions: They can lack commands that change an installation.

  Cleanup.nodes: The nodes whose label or annotations were removed.
  Cleanup.errors: Any error gives exit code 2.

  DebugWatch.event: "`synced` follows the initial objects. A `delete` has the object's last known state."
  DebugWatch.foundBy: "`list` for the initial objects, and for a change that the watch missed."
