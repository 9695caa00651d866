# SPDX-License-Identifier: Apache-2.0
apiVersion: apps/v1
kind: Deployment
metadata:
  name: virt-scout-aggregator
  namespace: virt-scout
  labels:
    app.kubernetes.io/name: virt-scout-aggregator
spec:
  replicas: 2
  # In a full cluster a new replica needs the room of an old one.
  strategy:
    rollingUpdate:
      maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: virt-scout-aggregator
  template:
    metadata:
      labels:
        app.kubernetes.io/name: virt-scout-aggregator
    spec:
      serviceAccountName: virt-scout-aggregator
      priorityClassName: virt-scout
      terminationGracePeriodSeconds: 13
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      # A NoExecute taint is not tolerated, because a toleration would also attract new replicas to that node.
      # The replica on another node takes over instead.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              # The image has no programs for other architectures.
              - matchExpressions:
                  - key: kubernetes.io/arch
                    operator: In
                    values: [amd64, arm64]
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: virt-scout-aggregator
                # Otherwise both new replicas of a rollout may avoid the old ones by sharing a node.
                matchLabelKeys: [pod-template-hash]
      containers:
        - name: aggregator
          image: virt-scout:0.9.0
          imagePullPolicy: IfNotPresent
          command: [virt-scout-aggregator]
          args:
            - --cluster
            - --cluster-namespace=$(POD_NAMESPACE)
            - --listen-http=[::]:8080
            - --listen-https=[::]:8443
            - --listen-grpc=[::]:9286
            - --query-socket=
            - --snapshot-file=
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: http
              containerPort: 8080
            - name: https
              containerPort: 8443
            - name: agents
              containerPort: 9286
          # Serve webhooks until the Service has dropped this pod. Otherwise a new launcher pod could miss its preStop hook.
          lifecycle:
            preStop:
              sleep:
                seconds: 3
          livenessProbe:
            httpGet:
              path: /healthz
              port: http
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          # The API server waits as long for a webhook.
          readinessProbe:
            httpGet:
              path: /readyz
              port: http
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            requests:
              cpu: 100m
              ephemeral-storage: 128Mi
              memory: 256Mi
            # 5,000 agents that all report at once take 540 MiB (docs/design/performance.md).
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: state
              mountPath: /var/lib/virt-scout
      volumes:
        - name: state
          emptyDir:
            medium: Memory
            sizeLimit: 16Mi
---
apiVersion: v1
kind: Service
metadata:
  name: virt-scout-aggregator
  namespace: virt-scout
spec:
  selector:
    app.kubernetes.io/name: virt-scout-aggregator
  ports:
    - name: https
      port: 8443
      targetPort: https
    - name: agents
      port: 9286
      targetPort: agents
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: virt-scout-aggregator
  namespace: virt-scout
spec:
  minAvailable: 1
  # Otherwise two replicas that are not ready would block the drains of their nodes.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: virt-scout-aggregator
