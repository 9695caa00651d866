// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/migration_controller.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <limits>
#include <optional>
#include <string>

#include "base/text/number.h"
#include "kube/json/timestamps.h"
#include "simulation/api/server.h"
#include "simulation/model/fields.h"
#include "simulation/model/manifests.h"
#include "simulation/model/vmi_controllers.h"

namespace scout::simulation {

namespace {

/// The number of labels in one of the policy's selectors; none if the object lacks one of them.
std::optional<std::size_t> selected_labels(const ApiObject& policy, std::string_view selector,
                                           const ApiObject& subject) {
    const auto* const labels = value_at(policy.json, {"spec", "selectors", selector});
    if (labels == nullptr) {
        return 0;
    }
    for (const auto& label : labels->as_object()) {
        const auto* const value = value_at(subject.json, {"metadata", "labels", label.key()});
        if (value == nullptr || *value != label.value()) {
            return std::nullopt;
        }
    }
    return labels->as_object().size();
}

/// More labels win, then more labels of the VMI, then the first name.
ApiObjectPtr matching_policy(const ApiStore& store, const ApiObject& vmi) {
    const auto ns = store.get(ApiKind::namespaces, {}, vmi.ns);
    ApiObjectPtr best;
    std::pair<std::size_t, std::size_t> best_score;
    for (const auto& [key, policy] : store.all(ApiKind::policies)) {
        const auto of_vmi = selected_labels(*policy, "virtualMachineInstanceSelector", vmi);
        const auto of_ns = selected_labels(*policy, "namespaceSelector", *ns);
        if (!of_vmi || !of_ns) {
            continue;
        }
        if (const std::pair score{*of_vmi + *of_ns, *of_vmi}; !best || score > best_score) {
            best = policy;
            best_score = score;
        }
    }
    return best;
}

WallTime last_transition(const ApiObject& migration) {
    const auto& last =
        migration.json.at("status").at("phaseTransitionTimestamps").as_array().back();
    return kube::parse_time(string_at(last.as_object(), {"phaseTransitionTimestamp"}))
        .value_or(WallTime{});
}

}  // namespace

bool MigrationController::is_handed_off() const {
    return vm().vmi && string_at(migration_state(*vm().vmi), {"migrationUid"}) == migration_->uid;
}

void MigrationController::reconcile() {
    if (!migration_) {
        return;
    }
    if (is_final(*migration_)) {
        if (is_handed_off() && !vm().vmi->deleting &&
            !migration_state(*vm().vmi).contains("completed")) {
            fail_on_vmi();
        } else {
            remove_finalizers(ApiKind::migrations, *migration_);
        }
        return;
    }
    const auto target = target_pod(vm(), *migration_);
    if (migration_->deleting && !is_handed_off()) {
        if (target && !target->deleting) {
            call(request_for(ApiVerb::remove, ApiKind::pods, *target));
        } else {
            enter("Failed");
        }
    } else if (has_failed(target)) {
        enter("Failed");
    } else {
        advance(target);
    }
}

/// A target pod that is being deleted still counts, until it has ended.
bool MigrationController::has_failed(const ApiObjectPtr& target) const {
    const auto phase = phase_of(*migration_);
    const bool had_target = !phase.empty() && phase != "Pending";
    return !vm().vmi || is_final(*vm().vmi) || (target ? is_final(*target) : had_target) ||
           (is_handed_off() && migration_state(*vm().vmi).contains("failed")) ||
           (phase.empty() && unfinished_migration(vm())->uid != migration_->uid);
}

/// Between the hand-off and the start, a deletion has no effect.
void MigrationController::advance(const ApiObjectPtr& target) {
    const auto phase = phase_of(*migration_);
    const auto& state = migration_state(*vm().vmi);
    if (phase.empty()) {
        enter("Pending");
    } else if (!target) {
        request_target();
    } else if (phase == "Pending") {
        enter("Scheduling");
    } else if (phase == "Scheduling") {
        await_target(*target);
    } else if (!is_handed_off()) {
        hand_off(*target);
    } else if (phase == "Scheduled") {
        enter("PreparingTarget");
    } else if (phase == "PreparingTarget" && state.contains("targetNodeAddress")) {
        enter("TargetReady");
    } else if (phase == "TargetReady" && state.contains("startTimestamp")) {
        enter("Running");
    } else if (phase == "Running" && state.contains("completed")) {
        succeed(*target);
    } else if (phase == "Running" && migration_->deleting && !vm().vmi->deleting &&
               !state.contains("abortRequested")) {
        update(ApiKind::vmis, *vm().vmi, [](boost::json::object& vmi) {
            object_at(vmi, {"status", "migrationState"})["abortRequested"] = true;
        });
    }
}

void MigrationController::enter(std::string_view phase) {
    update(ApiKind::migrations, *migration_,
           [phase, now = context().timestamp()](auto& json) { set_phase(json, phase, now); });
}

void MigrationController::succeed(const ApiObject& target) {
    static constexpr std::string_view ready = "kubevirt.io/migration-target-ready-timestamp";
    if (value_at(target.json, {"metadata", "annotations", ready}) != nullptr) {
        enter("Succeeded");
        return;
    }
    patch(ApiKind::pods, target, [now = context().timestamp()](boost::json::object& pod) {
        object_at(pod, {"metadata", "annotations"})[ready] = rfc3339(now);
    });
}

void MigrationController::fail_on_vmi() {
    patch(ApiKind::vmis, *vm().vmi,
          [uid = migration_->uid, now = rfc3339(context().timestamp())](boost::json::object& vmi) {
              auto& state = object_at(vmi, {"status", "migrationState"});
              if (string_at(state, {"migrationUid"}) == uid) {
                  state.emplace("startTimestamp", now);
                  state.emplace("endTimestamp", now);
                  state["completed"] = true;
                  state["failed"] = true;
              }
          });
}

void MigrationController::request_target() {
    if (vm().vmi->deleting || !current_pod(vm())) {
        return;
    }
    if (const auto left = evacuation_back_off(); left > Duration{}) {
        wake_after(left);
    } else if (active_pods(vm()) > 1) {
        wake_after(std::chrono::seconds{1});
    } else if (!has_free_slot()) {
        wake_after(std::chrono::seconds{is_evacuation(*migration_) ? 1 : 5});
    } else {
        auto pod = launcher_manifest(vm(), choose_node());
        object_at(pod, {"metadata", "labels"})[migration_uid_label] = migration_->uid;
        target_created_ = context().scheduler.now();
        vm().creating_target = true;
        create(ApiKind::pods, std::move(pod),
               [this](const ApiReply&) { vm().creating_target = false; });
    }
}

/// What remains of 20 s after the last failed evacuation, doubled for each failure before it.
Duration MigrationController::evacuation_back_off() const {
    if (!is_evacuation(*migration_)) {
        return {};
    }
    Duration delay{};
    WallTime failed_at{};
    for (const auto& earlier : vm().migrations) {
        if (!is_evacuation(*earlier) || !is_final(*earlier) || earlier->deleting) {
            continue;
        }
        const bool failed = phase_of(*earlier) == "Failed";
        delay = failed ? std::clamp(2 * delay, Duration{20'000}, Duration{320'000}) : Duration{};
        failed_at = last_transition(*earlier);
    }
    return failed_at + delay - context().scheduler.wall();
}

bool MigrationController::has_free_slot() const {
    unsigned in_cluster = 0;
    unsigned on_node = 0;
    for (const auto& [name, other] : context().vms) {
        const auto migration = unfinished_migration(other);
        if (migration && other.vmi && (other.creating_target || target_pod(other, *migration))) {
            ++in_cluster;
            on_node += vmi_node(*other.vmi) == vmi_node(*vm().vmi) ? 1U : 0U;
        }
    }
    return in_cluster < context().spec.slots_per_cluster && on_node < context().spec.slots_per_node;
}

/// The scheduler's part: the other node with the fewest VMs. Empty if none fits.
std::string_view MigrationController::choose_node() const {
    const auto wanted =
        string_at(migration_->json, {"spec", "addedNodeSelector", "kubernetes.io/hostname"});
    std::string_view best;
    auto fewest = std::numeric_limits<std::ptrdiff_t>::max();
    for (const auto& node : context().spec.nodes) {
        const auto count = std::ranges::count_if(context().vms, [&node](const auto& entry) {
            return entry.second.vmi && vmi_node(*entry.second.vmi) == node;
        });
        if (vm().spec.schedulable && !context().tainted_nodes.contains(node) &&
            node != vmi_node(*vm().vmi) && (wanted.empty() || node == wanted) && count < fewest) {
            best = node;
            fewest = count;
        }
    }
    return best;
}

void MigrationController::await_target(const ApiObject& target) {
    if (phase_of(target) == "Running" && !target.deleting) {
        enter("Scheduled");
    } else if (pod_node(target).empty()) {
        const std::string own{string_at(
            migration_->json,
            {"metadata", "annotations", "kubevirt.io/migrationUnschedulablePodTimeoutSeconds"})};
        if (has_reached(target_created_ + std::chrono::seconds{whole_number(own).value_or(300)})) {
            call(request_for(ApiVerb::remove, ApiKind::pods, target));
        }
    }
}

void MigrationController::hand_off(const ApiObject& target) {
    const auto source = current_pod(vm());
    if (!source || vm().vmi->deleting || target.deleting) {
        return;
    }
    boost::json::object state{{"migrationUid", migration_->uid},
                              {"sourceNode", pod_node(*source)},
                              {"sourcePod", source->name},
                              {"targetNode", pod_node(target)},
                              {"targetPod", target.name}};
    auto settings = cluster_migration_settings(context().spec);
    if (const auto policy = matching_policy(context().api.store(), *vm().vmi)) {
        state["migrationPolicyName"] = policy->name;
        for (const auto& field : policy->json.at("spec").as_object()) {
            settings[field.key()] = field.value();
        }
        settings.erase("selectors");
    }
    state["migrationConfiguration"] = std::move(settings);
    patch(ApiKind::vmis, *vm().vmi, [state = std::move(state)](boost::json::object& vmi) {
        object_at(vmi, {"status"})["migrationState"] = state;
    });
}

}  // namespace scout::simulation
