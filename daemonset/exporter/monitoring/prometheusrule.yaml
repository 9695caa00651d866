# SPDX-License-Identifier: Apache-2.0
# Everything below `spec:` is also a plain Prometheus rule file (docs/guide/monitor.md).
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: virt-scout-exporter
  namespace: virt-scout
spec:
  groups:
    - name: virt-scout-check
      rules:
        # The second term stands for the subjects that the metrics do not name.
        - record: virt_scout:drain_blockers
          expr: |
            max by (namespace, code, cause, subject) (virt_scout_check_subject_info{
              code=~"drain-blocked|drain-held|platform-stops-vm|will-not-converge|migration-failing|migration-stuck"
            })
            or max by (namespace, code) (virt_scout_check_omitted_subjects{
              code=~"drain-blocked|drain-held|platform-stops-vm|will-not-converge|migration-failing|migration-stuck"
            }) > 0

        # A drain can lack a target while a node reboots, so no new alert begins then.
        # The second term keeps a firing alert through that, and through a restart of the exporter.
        - alert: VirtScoutDrainWouldBlock
          expr: |
            (virt_scout:drain_blockers unless on (namespace) virt_scout_check_restarting > 0)
            or (
              max_over_time(virt_scout:drain_blockers[5m]) and on (namespace, code, cause, subject)
              ALERTS{alertname="VirtScoutDrainWouldBlock", alertstate="firing"}
            )
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: >-
              A drain would hang or stop a VM because of {{ or $labels.subject "further subjects" }}
              ({{ $labels.code }}{{ with $labels.cause }}/{{ . }}{{ end }}).
            runbook: docs/guide/monitor.md#virtscoutdrainwouldblock

        # max_over_time bridges a restart of the exporter, and the short runs of a VM that keeps crashing.
        - alert: VirtScoutVMDown
          expr: |
            max by (namespace, subject) (max_over_time(virt_scout_check_subject_info{code="vm-down"}[3m]))
            or max by (namespace) (max_over_time(virt_scout_check_omitted_subjects{code="vm-down"}[3m])) > 0
          for: 5m
          labels:
            severity: critical
          annotations:
            summary: '{{ or $labels.subject "Further VMs" }} should be running.'
            runbook: docs/guide/monitor.md#virtscoutvmdown

        # Also fires if no exporter is running or scraped. A node that reboots cannot be checked, which is expected.
        - alert: VirtScoutCheckStale
          expr: |
            absent(
              time() - virt_scout_check_timestamp_seconds < 900
              and (
                virt_scout_check_complete == 1
                or virt_scout_check_restarting > 0
                unless ignoring (code, severity) virt_scout_check_subjects{code="missing-input"} > 0
              )
            )
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: There is no recent and complete check of the cluster, so other alerts may be missing.
            runbook: docs/guide/monitor.md#virtscoutcheckstale
