# SPDX-License-Identifier: Apache-2.0
nameReference:
  - kind: ImageName
    fieldSpecs:
      - kind: DaemonSet
        path: spec/template/spec/containers/image
      - kind: Deployment
        path: spec/template/spec/containers/image
