# SPDX-License-Identifier: Apache-2.0
# Settings of virt-scout in a cluster. What is not set here is as the aggregator's flags have it.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: scoutconfigs.virt-scout.io
spec:
  group: virt-scout.io
  scope: Cluster
  names:
    kind: ScoutConfig
    listKind: ScoutConfigList
    plural: scoutconfigs
    singular: scoutconfig
    shortNames: [scout]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - name: In force
          type: string
          jsonPath: .status.conditions[?(@.type=="InForce")].status
        - name: Layer
          type: string
          jsonPath: .status.inForce.layer
        - name: Required
          type: integer
          jsonPath: .status.inForce.requiredLevel
        - name: Preferred
          type: integer
          jsonPath: .status.inForce.preferredLevel
        - name: Evacuation
          type: string
          jsonPath: .status.inForce.evacuation.mode
        - name: Protecting
          type: string
          jsonPath: .status.conditions[?(@.type=="Protecting")].reason
        - name: Reason
          type: string
          priority: 1
          jsonPath: .status.conditions[?(@.type=="InForce")].message
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          x-kubernetes-validations:
            - rule: self.metadata.name == 'default'
              message: the ScoutConfig must be named 'default'; no other is used
          properties:
            spec:
              type: object
              properties:
                peers:
                  description: Peer clusters for pre-flight checks, written by 'scoutctl trust import'. virt-scout connects to no other cluster.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, caBundle]
                    properties:
                      name: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'}
                      caBundle: {description: CA certificates of the peer's virt-scout in PEM form., type: string, maxLength: 16384}
                      hosts:
                        description: Hosts (with or without a port) or networks of the connection URLs that lead to this peer.
                        type: array
                        maxItems: 32
                        items: {type: string, maxLength: 270}
                      address:
                        description: host:port of the peer's aggregators. Defaults to the URL's host and port 9287.
                        type: string
                        maxLength: 270
                      namespaces:
                        description: Namespaces of this cluster that the peer may query; '*' means all. If empty, the peer is denied access.
                        type: array
                        maxItems: 256
                        items: {type: string, maxLength: 63}
                      nodeNames: {description: Allow the peer to see the names and labels and taints of nodes., type: boolean}
                      throughput: {description: Allow the peer to saturate the network path to a node to measure throughput., type: boolean}
                preflight:
                  description: Checks of migrations to other clusters (docs/reference/preflight.md). A value beyond a threshold causes a warning.
                  type: object
                  properties:
                    maxRttMs: {description: Default 10., type: integer, minimum: 0, maximum: 60000}
                    minBandwidthMbps: {description: Default 1000., type: integer, minimum: 1, maximum: 10000000}
                    maxClockSkewMs: {description: Default 5000., type: integer, minimum: 0, maximum: 86400000}
                    minCertificateMinutes: {description: Default 60., type: integer, minimum: 0, maximum: 5256000}
                    allowLocalAddresses: {description: Allow connections to loopback and link-local and metadata addresses., type: boolean}
                    allowOtherNamespaces:
                      description: Allow a MigrationPreflight to check a target namespace other than its own.
                      type: boolean
                    automatic: {description: Check every migration that has sendTo., type: boolean}
                    prometheusURL:
                      description: Prometheus server to query for the free capacity of storage classes that have no CSIStorageCapacity.
                      type: string
                      maxLength: 512
                      pattern: ^https?://
                    poolQuery: {description: PromQL for the free bytes of the storage class $class., type: string, maxLength: 1024}
                levels:
                  description: The label kubevirt/host-model-migratability-level.
                  type: object
                  properties:
                    layer:
                      description: >-
                        What the labels show: stock is the label check (what KubeVirt allows), truth adds
                        the CPU check (what the hypervisors support).
                      type: string
                      enum: [stock, truth]
                    machineType:
                      description: Machine type that levels are evaluated for, instead of the cluster's default.
                      type: string
                      maxLength: 63
                      pattern: ^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$
                    cordonedFor:
                      description: A cordoned node still counts toward levels for this long.
                      type: string
                      maxLength: 8
                      pattern: ^[0-9]+(s|m|h)$
                      x-kubernetes-validations:
                        - rule: duration(self) <= duration('24h')
                          message: expected 24h at most
                    notReadyFor:
                      description: A node that is not Ready still counts toward levels for this long.
                      type: string
                      maxLength: 8
                      pattern: ^[0-9]+(s|m|h)$
                      x-kubernetes-validations:
                        - rule: duration(self) <= duration('24h')
                          message: expected 24h at most
                placement:
                  description: >-
                    Level constraints for the node on which a host-model VM starts. The same fields of
                    the KubeVirt object take precedence if it has them.
                  type: object
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.preferedHostModelMigratabilityLevel) ||
                        !has(self.preferredHostModelMigratabilityLevel)
                      message: prefered… and preferred… are two spellings of one field; set one of them
                  properties:
                    requireHostModelMigratabilityLevel:
                      description: Require a node of at least this level; 0 means no requirement.
                      type: integer
                      minimum: 0
                      maximum: 100
                    preferedHostModelMigratabilityLevel:
                      description: Prefer nodes of at least this level.
                      type: object
                      required: [level]
                      properties:
                        level:
                          type: integer
                          minimum: 0
                          maximum: 100
                        weight:
                          description: Scheduler weight of the preference. Defaults to 1.
                          type: integer
                          minimum: 1
                          maximum: 100
                    preferredHostModelMigratabilityLevel:
                      description: Another spelling of preferedHostModelMigratabilityLevel.
                      type: object
                      required: [level]
                      properties:
                        level:
                          type: integer
                          minimum: 0
                          maximum: 100
                        weight:
                          type: integer
                          minimum: 1
                          maximum: 100
                evacuation:
                  description: >-
                    Migrates VMs whose launcher pods are being stopped without having been deleted, before the node kills
                    them.
                  type: object
                  properties:
                    mode:
                      description: >-
                        off: do nothing; observe: report what would be done; act: delay the stop and migrate
                        the VM. Defaults to act if the KubeVirt object lists the feature gate
                        NodePressureEvictionLiveMigration, otherwise to observe.
                      type: string
                      enum: ["off", observe, act]
                    reserveSeconds:
                      description: >-
                        Seconds that are reserved for the shutdown of a guest that was not migrated. If it is not set, each
                        guest keeps its terminationGracePeriodSeconds, and at least 10. A lower value leaves more time to
                        migrate, but a guest that needs longer is killed. The VMI's annotation
                        virt-scout.io/reserve-seconds overrides it.
                      type: integer
                      minimum: 0
                      maximum: 3600
                    patienceSeconds:
                      description: >-
                        How long a stop is delayed while no virt-scout leader is reachable. Defaults to 60.
                      type: integer
                      minimum: 20
                      maximum: 600
                    escalation:
                      description: >-
                        What a migration may use beyond its migration policy if it would otherwise not finish in time.
                        auto-converge: slow down the guest; pause: pause the guest while the remaining memory is copied;
                        post-copy: switch to the target early, and lose the VM if the migration then fails. Defaults to none.
                      type: string
                      enum: [none, auto-converge, post-copy, pause]
                    plugin:
                      description: >-
                        Whether KubeVirt's Plugin also delays stops, which needs the feature gate Plugins. It protects VMs
                        that have no preStop hook, but can block a guest's shutdown while the node's agent is down. In
                        simulated faults, 11 of 1,872 guests were killed that stock KubeVirt shuts down cleanly.
                        auto: only if the webhook prestop.virt-scout.io is not installed; always: as up to 0.9.0;
                        never: not at all. Defaults to auto.
                      type: string
                      enum: [auto, always, never]
                pressure:
                  description: Handling of nodes that are expected to run low on memory, disk space or process IDs.
                  type: object
                  properties:
                    mode:
                      description: >-
                        observe: only report; act: proactively migrate the VMs that the kubelet would evict first.
                        Defaults to observe.
                      type: string
                      enum: [observe, act]
                    movesPerMinute:
                      description: Maximum number of proactive migrations started per minute in the whole cluster. Defaults to 2.
                      type: integer
                      minimum: 1
                      maximum: 60
                policies:
                  description: Checks of MigrationPolicies when they are created or updated.
                  type: object
                  properties:
                    lint:
                      description: >-
                        warn: return problems as warnings; refuse: reject policies that would not work as
                        written; off: do not check. Defaults to warn.
                      type: string
                      enum: ["off", warn, refuse]
                history:
                  description: History of launcher pods and migrations, used by 'scoutctl why' after their objects are deleted.
                  type: object
                  properties:
                    keep:
                      description: How long the history is kept. Defaults to 24h; 0s keeps nothing.
                      type: string
                      maxLength: 8
                      pattern: ^[0-9]+(s|m|h)$
                      x-kubernetes-validations:
                        - rule: duration(self) <= duration('168h')
                          message: expected 168h at most
            status:
              type: object
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, message, lastTransitionTime]
                    properties:
                      type:
                        type: string
                      status:
                        type: string
                        enum: ["True", "False", Unknown]
                      reason:
                        type: string
                      message:
                        type: string
                      lastTransitionTime:
                        type: string
                        format: date-time
                nodesWithoutAgent:
                  description: In evacuation mode act, the KubeVirt nodes on which no agent delays VM stops. At most 200.
                  type: array
                  items:
                    type: string
                oldAgents:
                  description: In evacuation mode act, the number of agents that are too old to answer the preStop hook.
                  type: integer
                nodesWithOldAgent:
                  description: The nodes of those agents. At most 200.
                  type: array
                  items:
                    type: string
                inForce:
                  description: The settings that the aggregator uses, from all sources.
                  type: object
                  properties:
                    layer:
                      type: string
                    machineType:
                      type: string
                    cordonedFor:
                      type: string
                    notReadyFor:
                      type: string
                    requiredLevel:
                      type: integer
                    preferredLevel:
                      type: integer
                    requiredBy:
                      type: string
                    preferredWeight:
                      type: integer
                    preferredBy:
                      type: string
                    evacuation:
                      type: object
                      properties:
                        mode:
                          type: string
                        modeBy:
                          description: Source of the setting, which is ScoutConfig, KubeVirt (its feature gate) or default.
                          type: string
                        reserveSeconds:
                          description: With wholeGrace, this is only the minimum.
                          type: integer
                        wholeGrace:
                          description: The spec has no reserveSeconds, so each guest keeps its grace period.
                          type: boolean
                        plugin:
                          type: string
                        hookWebhook:
                          description: Whether the webhook prestop.virt-scout.io is installed. Set only if plugin is auto.
                          type: boolean
                        patienceSeconds:
                          type: integer
                        escalation:
                          type: string
                    pressure:
                      type: object
                      properties:
                        mode:
                          type: string
                        movesPerMinute:
                          type: integer
                    policies:
                      type: object
                      properties:
                        lint:
                          type: string
                    historyKeep:
                      type: string
