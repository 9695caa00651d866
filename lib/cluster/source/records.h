// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/model/objects.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/records.h"

namespace scout::cluster {

struct StateChange {
    kube::SharedText action;  ///< Start or Stop

    bool operator==(const StateChange&) const = default;
};

/// A kubevirt.io/v1 VirtualMachine.
struct VmRecord {
    kube::ObjectMeta meta;
    std::optional<WallTime> creation;
    bool kept_running = false;     ///< it says Running, or starts its VMI whenever that ends
    kube::SharedText status = {};  ///< status.printableStatus
    std::vector<kube::Condition> conditions = {};
    std::int64_t start_failures = 0;  ///< in a row
    std::optional<WallTime> retry_after = {};
    kube::SharedText run_strategy = {};            ///< spec.running counts as Always or Halted
    std::vector<kube::VolumeRecord> volumes = {};  ///< those with a claim
    std::vector<StateChange> requests = {};        ///< status.stateChangeRequests
    std::optional<WallTime> deletion = {};
    std::vector<kube::SharedText> finalizers = {};  ///< kept only while it is being deleted
    kube::SharedText snapshot = {};                 ///< status.snapshotInProgress
    kube::SharedText restore = {};                  ///< status.restoreInProgress

    bool operator==(const VmRecord&) const = default;
};

/// Errors: invalid, with the path of what is wrong.
[[nodiscard]] Result<VmRecord> decode_vm_record(kube::JsonObject& object);

/// What is known of one cluster by who looks back: what became of VMs, what waits for what. In the
/// order of namespaces and names. What a source does not tell is absent, never assumed.
struct Records {
    std::vector<kube::NodeRecord> nodes;
    std::vector<kube::KubeVirt> kubevirts;
    std::vector<VmRecord> vms;
    std::vector<kube::VmiRecord> vmis;
    std::vector<kube::MoveRecord> moves;
    std::vector<kube::PodRecord> launchers;
    std::vector<kube::PodRecord> handlers;  ///< virt-handler's pods
    std::vector<kube::SeenEvent> events;

    // Part::health
    /// The pods of KubeVirt, CDI and virt-scout that are not in `launchers` or `handlers`.
    std::vector<kube::PodRecord> system_pods = {};
    std::vector<kube::StatusRecord> kubevirt_statuses = {};
    std::vector<kube::StatusRecord> data_volumes = {};
    std::vector<kube::StatusRecord> claims = {};
    std::vector<kube::StatusRecord> storage_volumes = {};  ///< Longhorn's Volumes
};

/// The latest time that the records mention.
[[nodiscard]] WallTime latest_time(const Records& records);

}  // namespace scout::cluster
