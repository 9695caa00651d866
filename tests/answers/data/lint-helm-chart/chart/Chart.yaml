# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: virt
version: 0.1.0
