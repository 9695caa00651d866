// SPDX-License-Identifier: Apache-2.0
#include "cluster/platform/longhorn_objects.h"

#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "kube/client/resource.h"
#include "kube/json/json.h"
#include "kube/json/timestamps.h"
#include "kube/objects/read_meta.h"

namespace scout::cluster {
namespace {

struct VolumeWorkload {
    std::string pod;
};

Status read_json(kube::JsonValue value, VolumeWorkload& target) {
    return kube::read_members(value, kube::Field{"podName", target.pod});
}

/// A Volume's status.kubernetesStatus. Longhorn keeps the names of a claim and of pods that are
/// gone, and records when they went.
struct VolumeUse {
    std::string ns;
    std::string claim;
    std::string claim_gone_at;
    std::string pods_gone_at;
    std::vector<VolumeWorkload> workloads;
};

Status read_json(kube::JsonValue value, VolumeUse& target) {
    using kube::Field;
    return kube::read_members(value, Field{"namespace", target.ns}, Field{"pvcName", target.claim},
                              Field{"lastPVCRefAt", target.claim_gone_at},
                              Field{"lastPodRefAt", target.pods_gone_at},
                              Field{"workloadsStatus", target.workloads});
}

/// Longhorn may write an empty lastTransitionTime, which kube::Condition's reader rejects.
struct LonghornCondition {
    kube::Condition condition;
};

Status read_json(kube::JsonValue value, LonghornCondition& target) {
    using kube::Field;
    auto& out = target.condition;
    std::string since;
    auto status = kube::read_members(value, Field{"type", out.type}, Field{"status", out.status},
                                     Field{"reason", out.reason}, Field{"message", out.message},
                                     Field{"lastTransitionTime", since});
    out.since = kube::parse_time(since).value_or(WallTime{});
    return status;
}

struct VolumeConditions {
    std::vector<LonghornCondition> all;
};

/// v1beta1 has a map instead of the list, which is ignored.
Status read_json(kube::JsonValue value, VolumeConditions& target) {
    static_cast<void>(kube::read_json(value, target.all));
    return {};
}

/// The volume's engine does not run, although its status may still name nodes.
void mark_detached(const kube::SharedText& migration_node, LonghornVolume& volume) {
    volume.node = {};
    if (!migration_node.empty()) {
        auto& condition = volume.conditions.emplace_back();
        condition.type = kube::SharedText{leftover_migration};
        condition.message = migration_node;
    }
}

}  // namespace

std::string volume_title(const LonghornVolume& volume) {
    return volume.meta.name + (volume.claim.empty() ? "" : " (claim " + volume.claim + ")");
}

kube::Resource longhorn_resource(std::string plural, std::string kind) {
    return {.group = "longhorn.io",
            .version = "v1beta2",
            .plural = std::move(plural),
            .kind = std::move(kind)};
}

Result<LonghornVolume> decode_longhorn_volume(kube::JsonObject& object) {
    using kube::Field;
    LonghornVolume out;
    VolumeUse use;
    std::string locality;
    std::string access;
    std::string state;
    kube::SharedText migration_node;
    VolumeConditions conditions;
    bool is_migratable = false;
    auto status = object.read(
        metadata(out.meta),
        kube::Nested{"spec", Field{"dataLocality", locality}, Field{"accessMode", access},
                     Field{"migratable", is_migratable}, Field{"numberOfReplicas", out.replicas}},
        kube::Nested{"status", Field{"currentNodeID", out.node},
                     Field{"robustness", out.robustness}, Field{"conditions", conditions},
                     Field{"state", state}, Field{"currentMigrationNodeID", migration_node},
                     Field{"kubernetesStatus", use}});
    if (!use.claim.empty() && use.claim_gone_at.empty()) {
        out.claim = use.ns + "/" + use.claim;
    }
    for (auto& each : conditions.all) {
        out.conditions.push_back(std::move(each.condition));
    }
    if (state == "detaching" || state == "detached") {
        mark_detached(migration_node, out);
    }
    out.has_workload = !use.workloads.empty() && use.pods_gone_at.empty();
    out.is_degraded = out.robustness == "degraded";
    out.is_faulted = out.robustness == "faulted";
    out.is_strict_local = locality == "strict-local";
    out.is_exported = access == "rwx" && !is_migratable;
    return kube::decoded(std::move(out), std::move(status));
}

Result<LonghornReplica> decode_longhorn_replica(kube::JsonObject& object) {
    using kube::Field;
    LonghornReplica out;
    std::string healthy_at;
    std::string failed_at;
    std::string desired;
    std::string current;
    auto status =
        object.read(metadata(out.meta),
                    kube::Nested{"spec", Field{"volumeName", out.volume}, Field{"nodeID", out.node},
                                 Field{"healthyAt", healthy_at}, Field{"failedAt", failed_at},
                                 Field{"desireState", desired}},
                    kube::Nested{"status", Field{"currentState", current}});
    if (status && out.volume.empty()) {
        return fail(Errc::invalid, "expected spec.volumeName, found none");
    }
    out.is_healthy = !healthy_at.empty() && failed_at.empty();
    out.is_unused = healthy_at.empty() && failed_at.empty();
    out.is_stopped = desired == "stopped" && current == "stopped";
    return kube::decoded(std::move(out), std::move(status));
}

Result<LonghornSetting> decode_longhorn_setting(kube::JsonObject& object) {
    LonghornSetting out;
    auto status = object.read(metadata(out.meta), kube::Field{"value", out.value});
    return kube::decoded(std::move(out), std::move(status));
}

}  // namespace scout::cluster
