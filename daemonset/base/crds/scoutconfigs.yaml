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
              message: only the ScoutConfig 'default' is in force, name it so
          properties:
            spec:
              type: object
              properties:
                peers:
                  description: Other clusters, for pre-flight; 'scoutctl trust import' writes them. No other is dialled.
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name, caBundle]
                    properties:
                      name: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'}
                      caBundle: {description: Authorities of its virt-scout in PEM form., type: string, maxLength: 16384}
                      hosts:
                        description: Of the connection URLs that lead to it, with or without a port, or their networks.
                        type: array
                        maxItems: 32
                        items: {type: string, maxLength: 270}
                      address:
                        description: host:port of its aggregators; else the URL's host and port 9287.
                        type: string
                        maxLength: 270
                      namespaces:
                        description: Of this cluster, about which it may ask; '*' is all. Without any it is not let in.
                        type: array
                        maxItems: 256
                        items: {type: string, maxLength: 63}
                      nodeNames: {description: It is told the names and labels and taints of nodes., type: boolean}
                      throughput: {description: It may fill the path to a node to measure it., type: boolean}
                preflight:
                  description: Checks of moves to other clusters (docs/preflight.md). Beyond a threshold is a warning.
                  type: object
                  properties:
                    maxRttMs: {description: Default 10., type: integer, minimum: 0, maximum: 60000}
                    minBandwidthMbps: {description: Default 1000., type: integer, minimum: 1, maximum: 10000000}
                    maxClockSkewMs: {description: Default 5000., type: integer, minimum: 0, maximum: 86400000}
                    minCertificateMinutes: {description: Default 60., type: integer, minimum: 0, maximum: 5256000}
                    allowLocalAddresses: {description: Loopback and link-local and metadata addresses are dialled., type: boolean}
                    allowOtherNamespaces:
                      description: A MigrationPreflight is told about other namespaces of the target than its own.
                      type: boolean
                    automatic: {description: Each migration with sendTo is checked., type: boolean}
                    prometheusURL:
                      description: Is asked for the room of storage classes that have no CSIStorageCapacity.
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
                        What the labels show: stock is what KubeVirt will allow, truth what the
                        hypervisors can do as well.
                      type: string
                      enum: [stock, truth]
                    machineType:
                      description: Machine type that levels are judged for, instead of the cluster's default.
                      type: string
                      maxLength: 63
                      pattern: ^[A-Za-z0-9]([A-Za-z0-9._-]*[A-Za-z0-9])?$
                    cordonedFor:
                      description: A node counts until it has been cordoned for so long.
                      type: string
                      maxLength: 8
                      pattern: ^[0-9]+(s|m|h)$
                      x-kubernetes-validations:
                        - rule: duration(self) <= duration('24h')
                          message: expected 24h at most
                    notReadyFor:
                      description: A node counts until it has not been Ready for so long.
                      type: string
                      maxLength: 8
                      pattern: ^[0-9]+(s|m|h)$
                      x-kubernetes-validations:
                        - rule: duration(self) <= duration('24h')
                          message: expected 24h at most
                placement:
                  description: >-
                    What is asked of the level of the first node of host-model VMs. The same fields of
                    the KubeVirt object come first, where it has them.
                  type: object
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.preferedHostModelMigratabilityLevel) ||
                        !has(self.preferredHostModelMigratabilityLevel)
                      message: prefered… and preferred… are two spellings of one field, set one of them
                  properties:
                    requireHostModelMigratabilityLevel:
                      description: Only nodes of at least this level; 0 asks for nothing.
                      type: integer
                      minimum: 0
                      maximum: 100
                    preferedHostModelMigratabilityLevel:
                      description: Rather nodes of at least this level.
                      type: object
                      required: [level]
                      properties:
                        level:
                          type: integer
                          minimum: 0
                          maximum: 100
                        weight:
                          description: The scheduler's, 1 if not set.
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
                    Moving VMs whose launchers were told to stop though nobody deleted them, before their nodes kill
                    them.
                  type: object
                  properties:
                    mode:
                      description: >-
                        off: nothing; observe: it is told what would be done; act: their stop is held and they are
                        moved. Not set: act if the KubeVirt object lists the feature gate
                        NodePressureEvictionLiveMigration, else observe.
                      type: string
                      enum: ["off", observe, act]
                    reserveSeconds:
                      description: Of a VM's time those that its guest keeps for its own shutdown, 10 if not set.
                      type: integer
                      minimum: 0
                      maximum: 3600
                    patienceSeconds:
                      description: >-
                        How long a stop is held while no leader of virt-scout is heard, 60 if not set.
                      type: integer
                      minimum: 20
                      maximum: 600
                    escalation:
                      description: >-
                        What a move may use beyond its migration policy where it would not end in time without.
                        auto-converge: its guest is slowed down; pause: it is stopped while the rest is copied;
                        post-copy: it is switched over, and lost if that breaks. Not set: none.
                      type: string
                      enum: [none, auto-converge, post-copy, pause]
                pressure:
                  description: Nodes that are expected to run short of memory, disk or process numbers.
                  type: object
                  properties:
                    mode:
                      description: >-
                        observe: it is told; act: VMs that the kubelet would evict first are moved away before it does.
                        Not set: observe.
                      type: string
                      enum: [observe, act]
                    movesPerMinute:
                      description: So many are begun in a minute at most, in the whole cluster; 2 if not set.
                      type: integer
                      minimum: 1
                      maximum: 60
                policies:
                  description: MigrationPolicies that are made or changed.
                  type: object
                  properties:
                    lint:
                      description: >-
                        warn: whoever does it is told what is wrong with them; refuse: those that do not do what they
                        say are not made; off: nothing. Not set: warn.
                      type: string
                      enum: ["off", warn, refuse]
                history:
                  description: What became of launchers and migrations, for 'scoutctl why' after their objects are gone.
                  type: object
                  properties:
                    keep:
                      description: How long it is kept, 24h if not set; 0s keeps nothing.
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
                  description: KubeVirt nodes on which no agent holds stops, in evacuation mode act. At most 200.
                  type: array
                  items:
                    type: string
                inForce:
                  description: What the aggregator works by, wherever it was set.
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
                          description: Who chose it; ScoutConfig, KubeVirt by its feature gate, or default.
                          type: string
                        reserveSeconds:
                          type: integer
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
