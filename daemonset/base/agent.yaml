# SPDX-License-Identifier: Apache-2.0
# One for each node that runs VMs: it tells the aggregator what the node's hypervisor can run, and the VMs there.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: virt-scout-agent
  namespace: virt-scout
  labels:
    app.kubernetes.io/name: virt-scout-agent
spec:
  # The new agent starts beside the old one and takes over when that stops, so the node always has an agent.
  # maxSurge needs agent-backoff.yaml.
  updateStrategy:
    rollingUpdate:
      maxSurge: 10%
      maxUnavailable: 0
  selector:
    matchLabels:
      app.kubernetes.io/name: virt-scout-agent
  template:
    metadata:
      labels:
        app.kubernetes.io/name: virt-scout-agent
        virt-scout.io/backoff: agent
      annotations:
        kubectl.kubernetes.io/default-container: agent
    spec:
      serviceAccountName: virt-scout-agent
      automountServiceAccountToken: false
      priorityClassName: virt-scout
      terminationGracePeriodSeconds: 10
      tolerations:
        - operator: Exists
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              # virt-handler has been there, whatever it says of the node now.
              - matchExpressions:
                  - key: kubevirt.io/schedulable
                    operator: Exists
                  # The image has no programs for other architectures.
                  - key: kubernetes.io/arch
                    operator: In
                    values: [amd64, arm64]
      containers:
        - name: agent
          image: virt-scout:0.9.0
          imagePullPolicy: IfNotPresent
          # --confine unmounts other pods' volumes and drops root before the agent does anything else.
          command: [virt-scout-agent, --confine]
          args:
            - --node-name=$(NODE_NAME)
            - --listen-http=[::]:9291
            - --listen-https=[::]:9292
            - --aggregator-address=virt-scout-aggregator.$(POD_NAMESPACE).svc:9286
            - --tls-ca=/etc/virt-scout/ca/ca.crt
            - --token-file=/var/run/secrets/virt-scout/token
            - --pods-dir=/pods
            - --hook-socket=/var/run/kubevirt/plugins/virt-scout.sock
            - --events-socket=/run/virt-scout-events/events.sock
            - --kubelet-root=/pods
            - --kubelet-address=$(NODE_IP)
            - --kubelet-token-file=/var/run/secrets/kubelet/token
            # Many kubelets sign their own certificate. Where the cluster's CA signs it, overlays add --kubelet-ca.
            - --kubelet-insecure-tls
            - --images-dir=/images
            - --cgroup-root=/host-cgroup
            - --system-bus=/host-dbus/system_bus_socket
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            - name: NODE_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            # libvirt's embedded driver writes below these, and the root file system is read-only.
            - name: XDG_RUNTIME_DIR
              value: /tmp
            - name: XDG_CACHE_HOME
              value: /tmp
            - name: XDG_CONFIG_HOME
              value: /tmp
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
          ports:
            - name: http
              containerPort: 9291
            # The same with TLS, by a certificate for the node's name of the authority in virt-scout-ca.
            - name: https
              containerPort: 9292
          # A restart interrupts evacuations, and a rollout deletes an unready agent at once. Allow for a starved node.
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
            timeoutSeconds: 10
            failureThreshold: 6
          # The kubelet first evicts pods that exceed their requests, so these cover the agent's memory and its logs.
          # QEMU is probed in a child that takes most of the memory.
          resources:
            requests:
              # It sets the CPU weight on a saturated node. By default KubeVirt requests as much for each vCPU.
              cpu: 100m
              ephemeral-storage: 128Mi
              memory: 256Mi
            limits:
              memory: 256Mi
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
              # DAC_OVERRIDE opens the launchers' sockets and FIFOs. --confine uses the others once and drops them.
              add: [DAC_OVERRIDE, SETGID, SETUID, SYS_ADMIN]
            # Each launcher has an SELinux level of its own.
            seLinuxOptions:
              type: spc_t
            # Under the runtime's default profile the host's D-Bus refuses the agent, which then misses node shutdowns.
            appArmorProfile:
              type: Unconfined
            seccompProfile:
              type: RuntimeDefault
            readOnlyRootFilesystem: true
          volumeMounts:
            # Which host this is; /proc and /sys of a container tell the host's own.
            - name: machine-id
              mountPath: /etc/machine-id
              readOnly: true
            - name: labeller
              mountPath: /var/lib/kubevirt-node-labeller
              readOnly: true
            # Launchers listen below it. A short path, as virt-handler has it; connecting needs no right to write here.
            - name: pods
              mountPath: /pods
              readOnly: true
            # Where virt-handler looks for the socket at which it asks before it stops a VM.
            - name: plugins
              mountPath: /var/run/kubevirt/plugins
            # An empty folder, which shows how full the disk with images is.
            - name: images
              mountPath: /images
              readOnly: true
            # A container sees its own cgroup as the root of all.
            - name: cgroup
              mountPath: /host-cgroup
              readOnly: true
              recursiveReadOnly: IfPossible
            # Of the host's D-Bus, where logind tells of shutdowns.
            - name: dbus
              mountPath: /host-dbus
              readOnly: true
            - name: state
              mountPath: /var/lib/virt-scout
            - name: scratch
              mountPath: /tmp
            - name: ca
              mountPath: /etc/virt-scout/ca
              readOnly: true
            - name: token
              mountPath: /var/run/secrets/virt-scout
              readOnly: true
            - name: kubelet-token
              mountPath: /var/run/secrets/kubelet
              readOnly: true
            - name: events
              mountPath: /run/virt-scout-events
        # Receives libvirt's domain events from sockets that tenants control. The agent passes it each socket, because
        # a mount of the pods' folder would bring every pod's tokens and disks. A probe could make the agent unready.
        - name: listener
          image: virt-scout:0.9.0
          imagePullPolicy: IfNotPresent
          command: [virt-scout-listener]
          args:
            - --agent-socket=/run/virt-scout-events/events.sock
          resources:
            requests:
              cpu: 5m
              memory: 24Mi
            limits:
              memory: 128Mi
          securityContext:
            # The sockets belong to this user, and libvirt accepts only users and groups of the launcher's image.
            runAsUser: 107
            runAsGroup: 0
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
            seLinuxOptions:
              type: spc_t
            seccompProfile:
              type: RuntimeDefault
            readOnlyRootFilesystem: true
          volumeMounts:
            - name: events
              mountPath: /run/virt-scout-events
              readOnly: true
      volumes:
        - name: machine-id
          hostPath:
            path: /etc/machine-id
            type: File
        - name: labeller
          hostPath:
            path: /var/lib/kubevirt-node-labeller
            type: DirectoryOrCreate
        # Below the kubelet's --root-dir; daemonset/overlays/kubelet-root has it elsewhere.
        - name: pods
          hostPath:
            path: /var/lib/kubelet/pods
            type: Directory
        - name: plugins
          hostPath:
            path: /var/run/kubevirt/plugins
            type: DirectoryOrCreate
        # Inside the container runtime's folder; the overlays of other distributions move it.
        - name: images
          hostPath:
            path: /var/lib/containerd/virt-scout
            type: DirectoryOrCreate
        - name: cgroup
          hostPath:
            path: /sys/fs/cgroup
            type: Directory
        - name: dbus
          hostPath:
            path: /run/dbus
            type: DirectoryOrCreate
        - name: state
          hostPath:
            path: /var/lib/virt-scout
            type: DirectoryOrCreate
        - name: scratch
          emptyDir: {}
        - name: events
          emptyDir:
            medium: Memory
        # The leader creates it. It is not optional, because the kubelet would take over a minute to fill the volume later.
        - name: ca
          configMap:
            name: virt-scout-ca
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  audience: virt-scout
                  expirationSeconds: 3600
                  path: token
        - name: kubelet-token
          projected:
            sources:
              - serviceAccountToken:
                  expirationSeconds: 600
                  path: token
              - configMap:
                  name: kube-root-ca.crt
