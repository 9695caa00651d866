// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/virt_handler.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "cluster/evacuation/hook_plugin.h"
#include "simulation/api/server.h"
#include "simulation/model/fields.h"
#include "simulation/model/manifests.h"

namespace scout::simulation {

namespace {

constexpr Duration plugin_dial_timeout{2'000};
constexpr Duration plugin_call_timeout{5'000};
constexpr Duration power_button_interval{5'000};

CopyOptions copy_options(const VmModel& vm) {
    const auto& state = migration_state(*vm.cached_vmi);
    const auto& settings = state.at("migrationConfiguration").as_object();
    const auto allows = [&settings](std::string_view key, bool otherwise) {
        return settings.contains(key) ? settings.at(key).as_bool() : otherwise;
    };
    const std::chrono::seconds timeout{
        settings.at("completionTimeoutPerGiB").to_number<std::int64_t>()};
    CopyOptions options{.uid = std::string{string_at(state, {"migrationUid"})},
                        .timeout = timeout * timeout_factor(vm.spec),
                        .auto_converge = allows("allowAutoConverge", false),
                        .post_copy = allows("allowPostCopy", false)};
    options.pause = allows("allowWorkloadDisruption", options.post_copy);
    for (const auto& migration : vm.migrations) {
        if (migration->uid == options.uid) {
            options.name = migration->name;
        }
    }
    return options;
}

}  // namespace

void HandlerLifecycle::reconcile() {
    if (!node_.handler_runs || launcher_->hangs()) {
        return;
    }
    const auto* const domain = launcher_->domain();
    const auto vmi = vm().cached_vmi;
    if (domain != nullptr && launcher::has_moved_away(*domain)) {
        launcher_->undefine();
        return;
    }
    if (!vmi || vmi_node(*vmi) != node_.name) {
        return;
    }
    if (!vmi->deleting &&
        (is_migrating(*vmi) || (domain != nullptr && launcher::migration_in_progress(*domain)))) {
        return;
    }
    if (domain == nullptr) {
        report(*vmi, "Failed");
    } else if (!launcher::is_alive(*domain)) {
        launcher_->undefine();
        report(*vmi, domain->reason == "Shutdown" ? "Succeeded" : "Failed");
    } else if (is_final(*vmi) && !vmi->deleting) {
        launcher_->kill_guest("virt-handler");
    } else if (domain->marked && plugin_applies()) {
        call_plugin();
    } else {
        if (domain->marked || vmi->deleting) {
            shut_down();
        }
        report(*vmi, "Running");
    }
}

bool HandlerLifecycle::plugin_applies() const {
    const auto plugin = context().api.store().get(ApiKind::plugins, {}, cluster::hook_plugin_name);
    if (!plugin || !context().spec.plugins || vm().cached_vmi->deleting) {
        return false;
    }
    const auto& hook = plugin->json.at("spec").at("nodeHooks").at(0).as_object();
    const auto& points = hook.at("permittedHooks").as_array();
    // The model evaluates no CEL. It takes only the excluded nodes from the condition.
    return std::ranges::count(points, boost::json::value("PreVMStop")) > 0 &&
           string_at(hook, {"failureStrategy"}) != "Ignore" &&
           !cluster::left_out_by(string_at(hook, {"condition"})).contains(node_.name);
}

void HandlerLifecycle::call_plugin() {
    const auto finish_call = [this, vmi = vm().cached_vmi, resume = suspend()](
                                 bool allowed, const std::string& message) {
        resume([this, &vmi, allowed, &message] {
            if (allowed) {
                shut_down();
                report(*vmi, "Running");
                return true;
            }
            if (message.empty()) {
                context().trace.note(node_.name,
                                     "no agent responds to the Plugin call for " + vmi->name);
            } else {
                launcher_->record(Happened::veto);
            }
            report(*vmi, "Running",
                   "node hook PreVMStop from plugin virt-scout failed: " + message);
            return false;
        });
    };
    context().scheduler.after(node_.plugin_socket ? plugin_call_timeout : plugin_dial_timeout,
                              [finish_call] { finish_call(false, {}); });
    if (node_.plugin_socket) {
        node_.plugin_socket(vm().cached_vmi->text(), finish_call);
    }
}

void HandlerLifecycle::shut_down() {
    const auto* const domain = launcher_->domain();
    if (domain == nullptr) {
        return;
    }
    const auto now = context().scheduler.wall();
    const Duration left = domain->first_shutdown_request.value_or(now) + vm().spec.grace - now;
    if (left <= Duration{}) {
        launcher_->kill_guest("virt-handler");
        return;
    }
    launcher_->press_power_button("virt-handler");
    wake_after(std::min(left, power_button_interval));
}

/// The condition Synchronized keeps the time and the text of the first error.
void HandlerLifecycle::report(const ApiObject& vmi, std::string_view phase,
                              const std::string& error) {
    const bool ends = phase != "Running";
    if (is_final(vmi) ||
        (!ends && error.empty() == (condition_of(vmi, "Synchronized") == nullptr))) {
        return;
    }
    update(ApiKind::vmis, vmi, [phase, ends, error, now = context().timestamp()](auto& json) {
        boost::json::object condition;
        if (!error.empty()) {
            condition = {
                {"status", "False"}, {"message", error}, {"lastTransitionTime", rfc3339(now)}};
        }
        set_condition(json, "Synchronized", std::move(condition));
        if (ends) {
            set_phase(json, phase, now);
        }
    });
}

void HandlerMigration::reconcile() {
    if (!node_.handler_runs || !vm().cached_vmi || vm().cached_vmi->deleting ||
        is_final(*vm().cached_vmi)) {
        return;
    }
    const auto& state = migration_state(*vm().cached_vmi);
    const auto source = vm().launchers.find(string_at(state, {"sourcePod"}));
    const auto target = vm().launchers.find(string_at(state, {"targetPod"}));
    if (source == vm().launchers.end() || target == vm().launchers.end()) {
        return;
    }
    if (&target->second->node() == &node_) {
        run_target(*target->second);
    } else if (&source->second->node() == &node_ && !state.contains("completed")) {
        run_source(*source->second, *target->second);
    }
}

/// A start that is not reported before the domain disappears is never reported.
void HandlerMigration::run_source(LauncherProcess& source, LauncherProcess& target) {
    const auto& state = migration_state(*vm().cached_vmi);
    const auto* const domain = source.domain();
    if (domain == nullptr) {
        return;
    }
    if (const auto& copy = domain->migration;
        copy && copy->uid == string_at(state, {"migrationUid"})) {
        if (state.contains("abortRequested") && !source.hangs()) {
            source.abort_copy("virt-handler");
        }
        if (copy->failed || copy->mode != string_at(state, {"mode"})) {
            report_progress(*copy, source.was_aborted());
        }
    } else if (state.contains("targetNodeAddress") && source.has_guest() && !source.is_copying() &&
               !source.hangs()) {
        source.start_copy(target, copy_options(vm()));
    }
}

void HandlerMigration::report_progress(const launcher::MigrationMetadata& copy, bool aborted) {
    update(ApiKind::vmis, *vm().cached_vmi, [copy, aborted](boost::json::object& vmi) {
        auto& state = object_at(vmi, {"status", "migrationState"});
        state["startTimestamp"] = rfc3339(copy.start.value_or(WallTime{}));
        state["mode"] = copy.mode;
        if (copy.failed) {
            state["endTimestamp"] = rfc3339(copy.end.value_or(WallTime{}));
            state["completed"] = true;
            state["failed"] = true;
            if (aborted) {
                state["abortStatus"] = "Succeeded";
            }
        }
    });
}

void HandlerMigration::run_target(LauncherProcess& target) {
    const auto& state = migration_state(*vm().cached_vmi);
    if (!target.runs()) {
        return;
    }
    if (state.contains("failed")) {
        target.clean_up_target();
    } else if (!state.contains("targetNodeAddress")) {
        const auto ready = context().scheduler.now() + vm().spec.prepare_time;
        if (has_reached(prepared_at_.try_emplace(target.pod_uid(), ready).first->second)) {
            update(ApiKind::vmis, *vm().cached_vmi, [this](boost::json::object& vmi) {
                object_at(vmi, {"status", "migrationState"})["targetNodeAddress"] = node_.name;
            });
        }
    } else if (const auto arrived = target.arrived_at();
               arrived && target.has_guest() && !state.contains("completed") &&
               has_reached(*arrived + vm().spec.report_time)) {
        report_arrival();
    }
}

void HandlerMigration::report_arrival() {
    update(ApiKind::vmis, *vm().cached_vmi,
           [this, now = rfc3339(context().timestamp())](boost::json::object& vmi) {
               object_at(vmi, {"metadata", "labels"})["kubevirt.io/nodeName"] = node_.name;
               auto& status = object_at(vmi, {"status"});
               status["nodeName"] = node_.name;
               status.erase("evacuationNodeName");
               auto& state = object_at(status, {"migrationState"});
               state.emplace("startTimestamp", now);
               state["endTimestamp"] = now;
               state["completed"] = true;
           });
}

}  // namespace scout::simulation
