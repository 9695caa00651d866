# SPDX-License-Identifier: Apache-2.0
# Completes the short image name, which CRI-O 1.34 and later refuse.
#
# An `images` entry here would hide the name `virt-scout` from the `images` entries of overlays. So the image is
# declared a reference to an object that gets a prefix. Kustomize updates references last, after all overlays.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - names.yaml
configurations:
  - references.yaml
transformers:
  - |-
    apiVersion: builtin
    kind: PrefixSuffixTransformer
    metadata:
      name: registry
    prefix: docker.io/library/
    fieldSpecs:
      - kind: ImageName
        path: metadata/name
