# SPDX-License-Identifier: Apache-2.0
# Everything below `spec:` is also a plain Prometheus rule file (docs/guide/monitor.md).
#
# Only the leader reports most cluster figures. max_over_time keeps their alerts active during a leader change.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: virt-scout
  namespace: virt-scout
spec:
  groups:
    - name: virt-scout-vms
      rules:
        - alert: VirtScoutVMMayRunTwice
          expr: max by (namespace) (max_over_time(virt_scout_vms_may_run_twice[5m])) > 0
          labels:
            severity: critical
          annotations:
            summary: A VM may be running both here and in another cluster.
            runbook: docs/guide/monitor.md#virtscoutvmmayruntwice

        - alert: VirtScoutCrossClusterMigrationStuck
          expr: max by (namespace) (max_over_time(virt_scout_cross_cluster_migrations_stuck[3m])) > 0
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: A cross-cluster migration is stuck.
            runbook: docs/guide/monitor.md#virtscoutcrossclustermigrationstuck

        - alert: VirtScoutCrossClusterMigrationsUnwatched
          expr: |
            sum by (namespace) (virt_scout_migrations_total{cause="cross-cluster"}) > 0
            unless on (namespace) virt_scout_vms_may_run_twice
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: This cluster has cross-cluster migrations, but virt-scout does not check for VMs that run twice.
            runbook: docs/guide/monitor.md#virtscoutcrossclustermigrationsunwatched

        # The agent's counter names the node. The leader's counter covers a node that went down before its next scrape.
        # increase() misses a counter whose first sample is above 0, so each has a second term for new series.
        - alert: VirtScoutEvacuationGivenUp
          expr: |
            (
              sum by (namespace, node, reason) (
                increase(virt_scout_agent_evacuations_ended_total{outcome="released",
                  reason=~"too-late|too-many|leaderless|failed|slow-abort"}[30m]) > 0
                or (
                  max_over_time(virt_scout_agent_evacuations_ended_total{outcome="released",
                    reason=~"too-late|too-many|leaderless|failed|slow-abort"}[30m]) > 0
                  unless max_over_time(virt_scout_agent_evacuations_ended_total[1h] offset 30m)
                )
              )
              unless on (namespace) max by (namespace) (
                max_over_time(virt_scout_evacuation_mode{mode="act"}[30m])
              ) == 0
            )
            or on (namespace) sum by (namespace) (
              increase(virt_scout_evacuations_given_up_total[30m]) > 0
              or (
                max_over_time(virt_scout_evacuations_given_up_total[30m]) > 0
                unless max_over_time(virt_scout_evacuations_given_up_total[1h] offset 30m)
              )
            )
          labels:
            severity: critical
          annotations:
            summary: A VM{{ with $labels.node }} on {{ . }}{{ end }} was stopped because its evacuation was given up.
            runbook: docs/guide/monitor.md#virtscoutevacuationgivenup

        - alert: VirtScoutVMsUnprotected
          expr: |
            max by (namespace, reason) (
              max_over_time(virt_scout_unprotected_vms{reason!~"not-migratable|strategy"}[5m])
            ) > 0
            and on (namespace) max_over_time(virt_scout_evacuation_mode{mode="act"}[5m]) == 1
          for: 30m
          labels:
            severity: warning
          annotations:
            summary: "VMs that are not protected ({{ $labels.reason }}): {{ $value }}."
            runbook: docs/guide/monitor.md#virtscoutvmsunprotected

        - alert: VirtScoutVMsNotEvacuable
          expr: |
            max by (namespace, reason) (
              max_over_time(virt_scout_unprotected_vms{reason=~"not-migratable|strategy"}[5m])
            ) > 0
            and on (namespace) max_over_time(virt_scout_evacuation_mode{mode="act"}[5m]) == 1
          for: 30m
          labels:
            severity: info
          annotations:
            summary: "VMs whose specification rules out an evacuation ({{ $labels.reason }}): {{ $value }}."
            runbook: docs/guide/monitor.md#virtscoutvmsnotevacuable

        # No `for`: the warning comes at most ten minutes ahead.
        - alert: VirtScoutNodePressureExpected
          expr: max by (namespace, node, signal) (max_over_time(virt_scout_pressure_warning[5m])) == 1
          labels:
            severity: warning
          annotations:
            summary: Node {{ $labels.node }} is at or near its eviction threshold for {{ $labels.signal }}.
            runbook: docs/guide/monitor.md#virtscoutnodepressureexpected

        - alert: VirtScoutLauncherNearLimit
          expr: min by (namespace, node, vm) (virt_scout_launcher_memory_headroom_bytes) < 32 * 1024 * 1024
          for: 2m
          labels:
            severity: warning
          annotations:
            summary: The launcher of VM {{ $labels.vm }} is within 32 MiB of its memory limit.
            runbook: docs/guide/monitor.md#virtscoutlaunchernearlimit

    - name: virt-scout-components
      rules:
        # Also fires if no aggregator is running or scraped.
        - alert: VirtScoutNoLeader
          expr: absent(virt_scout_leader == 1)
          for: 3m
          labels:
            severity: critical
          annotations:
            summary: No virt-scout aggregator reports that it is the leader.
            runbook: docs/guide/monitor.md#virtscoutnoleader

        # The leader compares agents with Node objects, so this includes an agent that never started.
        - alert: VirtScoutAgentMissing
          expr: max by (namespace, node) (max_over_time(virt_scout_node_agent_missing[3m])) == 1
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: Node {{ $labels.node }} has no working virt-scout agent.
            runbook: docs/guide/monitor.md#virtscoutagentmissing

        - alert: VirtScoutAgentCannotReadNode
          expr: |
            max by (namespace, node) (
              virt_scout_agent_hypervisor_connected == 0
              or (virt_scout_agent_guests unless on (namespace, node) virt_scout_pressure_available)
            )
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The agent on {{ $labels.node }} cannot read the node's VMs or its pressure signals.
            runbook: docs/guide/monitor.md#virtscoutagentcannotreadnode

        - alert: VirtScoutClusterStateUnknown
          expr: |
            max by (namespace) (
              virt_scout_leader == 1
              unless on (instance) (
                virt_scout_protected_vms
                and on (instance) virt_scout_nodes_without_agent
                unless on (instance) virt_scout_cluster_kind_followed == 0
              )
            )
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The leader cannot read the cluster's objects, so other alerts may be missing.
            runbook: docs/guide/monitor.md#virtscoutclusterstateunknown

        - alert: VirtScoutScrapeFailing
          expr: |
            max by (namespace, job, pod) (
              up{job=~"virt-scout-(agent|aggregator)"} == 0
              unless on (namespace, node) max_over_time(virt_scout_node_agent_missing[3m])
            )
            or (
              max by (namespace) (virt_scout_agent_streams) > 0
              unless on (namespace) up{job="virt-scout-agent"}
            )
          for: 15m
          labels:
            severity: warning
          annotations:
            summary: Prometheus cannot scrape {{ or $labels.pod "any virt-scout agent" }}.
            runbook: docs/guide/monitor.md#virtscoutscrapefailing

        - alert: VirtScoutRestarting
          expr: |
            max by (namespace, job, pod) (
              changes(process_start_time_seconds{job=~"virt-scout-(agent|aggregator)"}[30m])
            ) >= 3
          labels:
            severity: warning
          annotations:
            summary: Pod {{ $labels.pod }} restarted {{ $value }} times in 30 minutes.
            runbook: docs/guide/monitor.md#virtscoutrestarting

    - name: virt-scout-certificates
      rules:
        # virt-scout's own certificates last a day, and are renewed with 8 hours left.
        # The last term gives earlier notice for a user's long-lived certificate: one that was served a week ago too.
        - alert: VirtScoutCertificateExpiring
          expr: |
            min by (namespace, job, pod) (virt_scout_serving_certificate_expires_seconds) - time() < 4 * 3600
            or min by (namespace, job, pod) (virt_scout_agent_serving_certificate_expires_seconds) - time() < 4 * 3600
            or on (namespace, job) (
              min by (namespace, job) (virt_scout_serving_certificate_expires_seconds)
              == min by (namespace, job) (virt_scout_serving_certificate_expires_seconds offset 7d)
            ) - time() < 7 * 86400
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The serving certificate of {{ or $labels.pod $labels.job }} has expired or expires soon.
            runbook: docs/guide/monitor.md#virtscoutcertificateexpiring

        # The CA is renewed with four months left.
        - alert: VirtScoutCAExpiring
          expr: min by (namespace) (virt_scout_authority_expires_seconds) - time() < 30 * 86400
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: virt-scout's CA was not renewed, and has less than 30 days left.
            runbook: docs/guide/monitor.md#virtscoutcaexpiring

        - alert: VirtScoutPeerTrustExpiring
          expr: min by (namespace, peer) (virt_scout_peer_trust_expires_seconds) - time() < 30 * 86400
          for: 10m
          labels:
            severity: warning
          annotations:
            summary: The imported CA of the peer {{ $labels.peer }} is out of date, or will be within 30 days.
            runbook: docs/guide/monitor.md#virtscoutpeertrustexpiring
