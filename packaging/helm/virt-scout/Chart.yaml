# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: virt-scout
description: Protects KubeVirt VMs from node pressure and shutdown, and shows where they can migrate
type: application
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.30.0-0"
keywords: [kubevirt, live-migration]
