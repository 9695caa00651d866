# SPDX-License-Identifier: Apache-2.0
# The types of scoutctl's JSON output. tools/json_schemas.py generates the other files of this folder from them.
#
#   Text, Time, Int, Number, Bool   the basic types; other capitalised names are under `shared` or `outputs`
#   yes|no                          one of these words
#   Text|null, !nullable [Text]     it may be null
#   [Text], !map Text               a list, and an object whose keys are data
#   a b (c): Int                    three keys of one type; c may be absent
#   with: A B                       also the keys of A and B

shared:
  Result: {schema: Int, (missing): Missing}
  Missing: [{kind: Text|null, cause: missing|unreadable|unknown-group, text: Text}]
  Verdict: can|cannot|unknown
  DrainVerdict: completes|blocks|unknown
  Layer: stock|truth
  Mode: PreCopy|PostCopy|Paused|null
  Basis: own|measured|cluster|assumed
  Health: healthy|changing|problem|unknown
  Platform: kubernetes|harvester|openshift|cluster-api
  Cost: none|downtime|loses-state|unknown|refused
  Range: {minSeconds: Int, maxSeconds: Int|null}
  Notes: {notes: [Text], noteCodes: [Text|null]}
  CpuInputs: {map: Text|null, assumed: Bool}
  Reason: {code text (rule): Text, layer: Layer, keys: [Text]}
  Action: {type: inspect|patch|json-patch|migrate|restart|stop|delete|tune|run|manual, object patch command: Text|null}
  Risk: {code object text wayOut: Text, cost: Cost}
  Fix: {commands: [Text], actions: [Action], cost: Cost, risks: [Risk]}
  Problem: {code cause text: Text, since: Time|null, evidence: [Text], fix: Text|null, with: Fix}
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
  Shutdown: {vmi node reason cause fix: Text, staysOff forced: Bool, step times: Int, evidence restarts: [Text], with: Fix}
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
    seconds surge: Int
    range: Range
    notConverging: [NotConverging]
    steps:
      - nodes pendingPods: [Text]
        verdict: DrainVerdict
        startSeconds seconds: Int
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
    seconds migrations diskBytes pods: Int
    steps:
      - nodes: [Text]
        seconds: Int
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
    (diskBytes) (done) (all) (secondsLeft) (exitCode): Int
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
