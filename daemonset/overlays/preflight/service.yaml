# SPDX-License-Identifier: Apache-2.0
# For other clusters: expose it as you do KubeVirt's synchronization controller, without ending TLS on the way.
apiVersion: v1
kind: Service
metadata:
  name: virt-scout-peers
  namespace: virt-scout
spec:
  selector:
    app.kubernetes.io/name: virt-scout-aggregator
  ports:
    - name: peers
      port: 9287
      targetPort: peers
