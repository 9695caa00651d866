# SPDX-License-Identifier: Apache-2.0
# Findings of samples/fleet that do not fail the check: scoutctl check --from samples/fleet --accept samples/accept.yaml
accept:
  - finding: drain-blocked/pinned
    subjects: [vm/erp/fax, vm/erp/license]
    reason: Their licences are bound to the host. They are stopped during an upgrade.
