# SPDX-License-Identifier: Apache-2.0
# A pre-flight of VMs of its namespace, run once for each generation.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: migrationpreflights.virt-scout.io
spec:
  group: virt-scout.io
  scope: Namespaced
  names:
    kind: MigrationPreflight
    listKind: MigrationPreflightList
    plural: migrationpreflights
    singular: migrationpreflight
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Result, type: string, jsonPath: .status.overallResult}
        - {name: Message, type: string, jsonPath: .status.message}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            spec:
              type: object
              x-kubernetes-validations:
                - rule: '!(has(self.vmiNames) && has(self.selector))'
                  message: set either vmiNames or selector; omit both to check all running VMs
              properties:
                vmiNames:
                  type: array
                  minItems: 1
                  maxItems: 2000
                  items: {type: string, maxLength: 253, pattern: '^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$'}
                selector: {description: Label selector in kubectl syntax., type: string, maxLength: 512}
                connectionURL:
                  description: host:port of the target cluster. Defaults to sendTo.connectURL of the VM's migration.
                  type: string
                  maxLength: 270
                targetNamespace: {type: string, maxLength: 63}
                throughput: {description: Saturate the network path for a few seconds to measure its throughput., type: boolean}
                migrationName: {description: A migration of the single checked VM on which the result is also recorded., type: string, maxLength: 253}
                run: {description: Change this value to run the check again., type: integer}
            status:
              type: object
              properties:
                observedGeneration: {type: integer}
                overallResult: {type: string, enum: [Pass, Warning, Fail]}
                message: {type: string}
                expectedSeconds: {description: Estimated time to migrate all VMs that do not fail the check., type: integer}
                vms:
                  type: array
                  items:
                    type: object
                    properties:
                      vmi: {type: string}
                      node: {description: Target node of this VM in one possible placement of all VMs., type: string}
                      preFlightCheckResult:
                        type: object
                        properties:
                          checkedAt: {type: string, format: date-time}
                          overallResult: {type: string, enum: [Pass, Warning, Fail]}
                          targetConnectionURL: {type: string}
                          message: {type: string}
                          error: {type: string}
                          checks:
                            description: Empty if the checks of all VMs would not fit into one object.
                            type: array
                            items:
                              type: object
                              properties:
                                category: {type: string}
                                result: {type: string, enum: [Pass, Warning, Fail]}
                                message: {type: string}
                                details: {type: object, additionalProperties: {type: string}}
