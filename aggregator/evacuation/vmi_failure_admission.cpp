// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/vmi_failure_admission.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "aggregator/evacuation/last_migration.h"
#include "aggregator/runtime/pod_admission.h"
#include "base/async/task.h"
#include "base/logging.h"
#include "base/result.h"
#include "cluster/model/evacuation_rules.h"
#include "daemon/server/http_server.h"
#include "kube/auth/admission_review.h"
#include "kube/client/decode_text.h"
#include "kube/json/padded_text.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"

namespace scout::aggregator {
namespace {

/// Longer than virt-handler's longest back-off, so that a late retry starts no second delay.
constexpr std::chrono::minutes refusal_memory{20};
// Callers are not authenticated, so the memory has limits.
constexpr std::size_t most_refusals = 1024;
constexpr std::size_t longest_migration_uid = 64;

/// Whether the VMI was handed off for a migration whose start is not recorded.
bool has_unreported_migration(const kube::Vmi& vmi) {
    return vmi.migration && vmi.migration->is_under_way() && !vmi.migration->start &&
           vmi.migration->source_node == vmi.node;
}

/// Whether virt-controller reports a missing pod although it lists one on the target. Its patch
/// does not test the node, so it can arrive after the migration has completed.
bool misses_source_pod(const kube::Vmi& vmi) {
    const auto* ready = kube::find_condition(vmi.conditions, "Ready");
    return ready != nullptr && ready->reason == "PodNotExists" && vmi.migration &&
           std::ranges::count(vmi.active_pods, vmi.migration->target_node, &kube::ActivePod::node) >
               0;
}

bool may_have_moved(const kube::Vmi& before, const kube::Vmi& after) {
    return before.phase == "Running" && !before.deletion &&
           (has_unreported_migration(before) || misses_source_pod(after));
}

}  // namespace

Task<daemon::HttpAnswer> VmiFailureAdmission::serve(daemon::HttpRequest request) {
    const auto judge = [this](kube::AdmissionRequest& review, kube::AdmissionAnswer& answer) {
        if (auto refusal = refusal_of(review)) {
            answer.refusal = *std::move(refusal);
        } else {
            answer.warnings.push_back("the update was not checked: " + refusal.error().message);
        }
    };
    co_return answer_about(std::move(request.body), judge, counters_);
}

Result<std::string> VmiFailureAdmission::refusal_of(kube::AdmissionRequest& request) {
    if (request.group != "kubevirt.io" || request.kind != "VirtualMachineInstance" ||
        request.operation != "UPDATE") {
        return fail(Errc::invalid,
                    fmt::format("expected a VMI that is updated, found {} and {}",
                                log_value(request.kind), log_value(request.operation)));
    }
    if (!settings_.synced()) {
        return fail(Errc::unavailable, "the ScoutConfig has not been read yet");
    }
    const auto before = kube::decode_text(request.old_object, &kube::decode_vmi);
    const auto after = kube::decode_text(request.object, &kube::decode_vmi);
    if (!before || !after) {
        return fail(before ? after.error() : before.error());
    }
    const auto& migration = after->migration;
    if (settings_.current().evacuation.mode != cluster::EvacuationMode::act ||
        !may_have_moved(*before, *after) || after->phase != "Failed" || !migration ||
        migration->failed || !last_migration(objects_, *before).target_runs ||
        !is_within_delay(migration->uid)) {
        return std::string{};
    }
    spdlog::info("delaying the failure of a VMI that may have migrated vmi={}/{} target={}",
                 log_value(before->meta.space.view()), log_value(before->meta.name),
                 log_value(migration->target_node.view()));
    return fmt::format(
        "the guest may have migrated; the VMI can fail if the target has not reported it within "
        "{} s",
        vmi_failure_delay.count());
}

bool VmiFailureAdmission::is_within_delay(const std::string& migration_uid) {
    const auto now = clock_.steady();
    std::erase_if(first_refusals_,
                  [now](const auto& entry) { return now - entry.second > refusal_memory; });
    if (first_refusals_.size() < most_refusals && migration_uid.size() <= longest_migration_uid) {
        first_refusals_.try_emplace(migration_uid, now);
    }
    const auto found = first_refusals_.find(migration_uid);
    return found != first_refusals_.end() && now - found->second < vmi_failure_delay;
}

}  // namespace scout::aggregator
