// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/records.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "kube/json/json.h"
#include "kube/kubevirt/read_pod.h"
#include "kube/objects/read_meta.h"

namespace scout::cluster {
namespace {

/// The latest of the times that it is shown.
class Moment {
public:
    void see(const std::optional<WallTime>& time) {
        latest_ = std::max(latest_, time.value_or(WallTime{}));
    }
    void see(const std::vector<kube::Condition>& conditions) {
        for (const auto& condition : conditions) {
            see(condition.since);
        }
    }
    void see(const std::vector<kube::PhaseTime>& phases) {
        for (const auto& phase : phases) {
            see(phase.at);
        }
    }
    [[nodiscard]] WallTime latest() const noexcept { return latest_; }

private:
    WallTime latest_;
};

void see_times(Moment& moment, const Records& records) {
    for (const auto& node : records.nodes) {
        moment.see(node.heartbeat);
        moment.see(node.conditions);
        for (const auto& taint : node.taints) {
            moment.see(taint.added);
        }
    }
    for (const auto& vmi : records.vmis) {
        moment.see(vmi.creation);
        moment.see(vmi.conditions);
        moment.see(vmi.phases);
    }
    for (const auto& move : records.moves) {
        moment.see(move.creation);
        moment.see(move.phases);
    }
    for (const auto& pod : records.launchers) {
        moment.see(pod.creation);
        moment.see(pod.conditions);
        for (const auto& container : pod.containers) {
            moment.see(container.finished);
        }
    }
    for (const auto& event : records.events) {
        moment.see(event.at);
    }
}

}  // namespace

[[nodiscard]] static Status read_json(kube::JsonValue value, StateChange& target) {
    return kube::read_members(value, kube::Field{"action", target.action});
}

Result<VmRecord> decode_vm_record(kube::JsonObject& object) {
    VmRecord vm;
    std::optional<bool> running;
    auto status = object.read(
        metadata(vm.meta, kube::Field{"creationTimestamp", vm.creation},
                 kube::Field{"deletionTimestamp", vm.deletion},
                 kube::Field{"finalizers", vm.finalizers}),
        kube::Nested{
            "spec", kube::Field{"running", running}, kube::Field{"runStrategy", vm.run_strategy},
            kube::Nested{"template", kube::Nested{"spec", kube::Field{"volumes", vm.volumes}}}},
        kube::Nested{
            "status", kube::Field{"printableStatus", vm.status},
            kube::Field{"conditions", vm.conditions},
            kube::Field{"stateChangeRequests", vm.requests},
            kube::Field{"snapshotInProgress", vm.snapshot},
            kube::Field{"restoreInProgress", vm.restore},
            kube::Nested{"startFailure", kube::Field{"consecutiveFailCount", vm.start_failures},
                         kube::Field{"retryAfterTimestamp", vm.retry_after}}});
    if (running && (*running || vm.run_strategy.empty())) {
        vm.run_strategy = kube::SharedText{*running ? "Always" : "Halted"};
    }
    vm.kept_running = vm.run_strategy == "Always" || vm.status == "Running";
    std::erase_if(vm.volumes, [](const kube::VolumeRecord& each) { return each.claim.empty(); });
    vm.volumes.shrink_to_fit();
    if (!vm.deletion) {
        vm.finalizers = std::vector<kube::SharedText>{};
    }
    return kube::decoded(std::move(vm), std::move(status));
}

WallTime latest_time(const Records& records) {
    Moment moment;
    see_times(moment, records);
    return moment.latest();
}

}  // namespace scout::cluster
