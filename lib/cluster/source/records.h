// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/source/dump.h"
#include "cluster/source/live.h"
#include "kube/config/access.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/records.h"

namespace scout::cluster {

/// A kubevirt.io/v1 VirtualMachine.
struct VmRecord {
    kube::ObjectMeta meta;
    std::optional<WallTime> creation;
    bool kept_running = false;  ///< it says Running, or starts its VMI whenever that ends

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
};

struct RecordDump {
    Records records;
    std::vector<LeftOut> left_out;
    std::size_t files = 0;  ///< that were read
    /// Of a dump the latest moment that its objects speak of, else that of reading.
    WallTime moment;
    KindNames kinds = {};  ///< as in Dump
};

/// As read_dump(), of the same files.
[[nodiscard]] Result<RecordDump> read_records(const std::vector<std::filesystem::path>& paths,
                                              const DumpProgress& progress = {},
                                              const DumpLimits& limits = {});

/// As read_cluster(): nodes, KubeVirt objects, VMs, VMIs, their migrations, pods of virt-launcher
/// and virt-handler, and Events.
[[nodiscard]] Result<RecordDump> read_live_records(const kube::ClusterAccess& access,
                                                   const Clock& clock,
                                                   std::chrono::milliseconds limit,
                                                   const LiveProgress& progress = {});

}  // namespace scout::cluster
