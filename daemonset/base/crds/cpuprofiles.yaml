# SPDX-License-Identifier: Apache-2.0
# What one hypervisor can run, as agents told it by KubeVirt's own files: one object for each content,
# named by it, so that equal nodes share one. Nodes name theirs in the annotations
# virt-scout.io/cpu-profile and virt-scout.io/cpu-profile-before. Written by the aggregator alone; an
# object that is not named as its content is passed over.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cpuprofiles.virt-scout.io
spec:
  group: virt-scout.io
  scope: Cluster
  names:
    kind: CPUProfile
    listKind: CPUProfileList
    plural: cpuprofiles
    singular: cpuprofile
    shortNames: [cpup]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: Architecture
          type: string
          jsonPath: .spec.architecture
        - name: Vendor
          type: string
          jsonPath: .spec.vendor
        - name: Host model
          type: string
          jsonPath: .spec.hostModel.name
        - name: Unused since
          type: string
          priority: 1
          jsonPath: .metadata.annotations.virt-scout\.io/unused-since
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^cpu-[0-9a-f]{40}$')
              message: a CPUProfile must be named by its content; virt-scout creates these objects itself
          properties:
            spec:
              type: object
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: a CPUProfile never changes; different content requires a new object
              properties:
                architecture:
                  description: Architecture as libvirt names it, such as x86_64.
                  type: string
                  maxLength: 253
                domainType:
                  description: kvm, or qemu where CPUs are emulated.
                  type: string
                  maxLength: 253
                vendor:
                  type: string
                  maxLength: 253
                bareCpu:
                  description: The profile was read from a CPU element only, so models and support are assumed.
                  type: boolean
                hostModel:
                  description: The CPU that a host-model guest gets.
                  type: object
                  required: [name]
                  properties:
                    name:
                      type: string
                      maxLength: 253
                    require:
                      type: array
                      maxItems: 4096
                      items:
                        type: string
                        maxLength: 253
                    disable:
                      type: array
                      maxItems: 4096
                      items:
                        type: string
                        maxLength: 253
                    maxPhysAddr:
                      description: Width of physical addresses in bits.
                      type: object
                      properties:
                        mode:
                          type: string
                          maxLength: 253
                        bits:
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 4294967295
                        limit:
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 4294967295
                models:
                  description: Named models, by their names.
                  type: array
                  maxItems: 4096
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        maxLength: 253
                      usable:
                        type: string
                        enum: ["yes", "no", unknown]
                      vendor:
                        type: string
                        maxLength: 253
                      blockers:
                        description: Features that prevent the model from being usable.
                        type: array
                        maxItems: 4096
                        items:
                          type: string
                          maxLength: 253
                supported:
                  description: Features that the hypervisor can enable; absent if they were not listed.
                  type: array
                  maxItems: 4096
                  items:
                    type: string
                    maxLength: 253
                machines:
                  description: Machine types and their aliases.
                  type: array
                  maxItems: 4096
                  items:
                    type: string
                    maxLength: 253
                launchSecurity:
                  type: array
                  maxItems: 4096
                  items:
                    type: string
                    maxLength: 253
                askedMachine:
                  description: Machine type that libvirt was queried for.
                  type: string
                  maxLength: 253
                maxVcpus:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 4294967295
