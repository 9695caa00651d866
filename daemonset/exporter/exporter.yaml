# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: ServiceAccount
metadata:
  name: virt-scout-exporter
  namespace: virt-scout
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-exporter
rules:
  # lib/cluster/source/kinds.cpp
  - apiGroups: [""]
    resources: [limitranges, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, resourcequotas]
    verbs: [list, watch]
  - apiGroups: [kubevirt.io]
    resources: [kubevirts, virtualmachineinstancemigrations, virtualmachineinstances, virtualmachines]
    verbs: [list, watch]
  - {apiGroups: [cdi.kubevirt.io], resources: [datavolumes, storageprofiles], verbs: [list, watch]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [list, watch]}
  - {apiGroups: [k8s.cni.cncf.io], resources: [network-attachment-definitions], verbs: [list, watch]}
  - {apiGroups: [longhorn.io], resources: [replicas, settings, volumes], verbs: [list, watch]}
  - {apiGroups: [machineconfiguration.openshift.io], resources: [machineconfigpools], verbs: [list, watch]}
  - {apiGroups: [migrations.kubevirt.io], resources: [migrationpolicies], verbs: [list, watch]}
  - {apiGroups: [plugin.kubevirt.io], resources: [plugins], verbs: [list, watch]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list, watch]}
  - {apiGroups: [storage.k8s.io], resources: [csinodes, csistoragecapacities, storageclasses, volumeattachments], verbs: [list, watch]}
  - {apiGroups: [virt-scout.io], resources: [cpuprofiles, scoutconfigs], verbs: [list, watch]}
  # cli/check/check_input.cpp: what the agents report, if they are installed
  - {apiGroups: [query.virt-scout.io], resources: [dirtyrates, pressure, protection, virtualmachineinstances], verbs: [list]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: virt-scout-exporter
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: virt-scout-exporter
subjects:
  - kind: ServiceAccount
    name: virt-scout-exporter
    namespace: virt-scout
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: virt-scout-exporter
  namespace: virt-scout
  labels:
    app.kubernetes.io/name: virt-scout-exporter
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: virt-scout-exporter
  template:
    metadata:
      labels:
        app.kubernetes.io/name: virt-scout-exporter
    spec:
      serviceAccountName: virt-scout-exporter
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              # The image has no programs for other architectures.
              - matchExpressions:
                  - key: kubernetes.io/arch
                    operator: In
                    values: [amd64, arm64]
      containers:
        - name: exporter
          image: virt-scout:0.9.0
          imagePullPolicy: IfNotPresent
          command: [scoutctl, exporter]
          args:
            - --listen-http=[::]:8080
          ports:
            - name: http
              containerPort: 8080
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            # A check of 2,000 nodes takes 1 GiB, and the watches keep a copy of the objects.
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
