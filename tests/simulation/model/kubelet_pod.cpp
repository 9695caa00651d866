// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/kubelet_pod.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/text/number.h"
#include "simulation/api/server.h"
#include "simulation/model/fields.h"
#include "simulation/model/manifests.h"

namespace scout::simulation {

namespace {

/// From SIGTERM to SIGKILL, whatever the hook has spent.
constexpr Duration min_kill_delay{2'000};
constexpr Duration min_pod_grace{1'000};
/// The kubelet repeats failed writes at this interval.
constexpr Duration kubelet_retry{10'000};
constexpr unsigned event_attempts = 12;

const boost::json::object& compute_container(const ApiObject& pod) {
    return pod.json.at("spec").at("containers").at(0).as_object();
}

std::chrono::seconds seconds_at(const ApiObject& pod, JsonKeys keys) {
    const auto* const value = value_at(pod.json, keys);
    return std::chrono::seconds{value != nullptr ? value->to_number<std::int64_t>() : 0};
}

}  // namespace

KubeletPod::KubeletPod(NodeModel& node, VmModel& vm, ApiObjectPtr pod,
                       std::function<void()> launcher_changed)
    : Reconciler(node.context, vm, ApiUser::kubelet, node.context.spec.kubelet_lag),
      node_(node),
      pod_(std::move(pod)),
      launcher_(node, vm, pod_->uid,
                {.changed = std::move(launcher_changed),
                 .guest_arrived = [this] { on_arrival(); },
                 .exited = [this] { on_exit(); }}) {
    if (phase_of(*pod_) == "Running") {
        start();
        launcher_.boot_guest();
    } else {
        context().scheduler.after(vm.spec.target_start_time, [this] { start(); });
    }
}

void KubeletPod::start() {
    if (launcher_.state() == LauncherProcess::State::waiting) {
        launcher_.start();
        node_.pod_folders.emplace(pod_->uid, this);
        node_.folder_changes.tell(pod_->uid);
        wake();
    }
}

void KubeletPod::on_change(const ApiChange& change) {
    pod_ = change.object;
    removed_ = change.removed;
    if (removed_) {
        launcher_.record(Happened::pod_removed);
    }
    if (removed_ || pod_->deleting) {
        const Duration grace = seconds_at(*pod_, {"metadata", "deletionGracePeriodSeconds"});
        context().scheduler.after(context().spec.kubelet_lag,
                                  [this, grace] { stop(grace, "deleted"); });
        wake();
    }
}

void KubeletPod::evict() {
    if (stop_ != Stop::none || !launcher_.runs()) {
        return;
    }
    evicted_ = true;
    ++node_.running_evictions;
    post_event(eviction_event_manifest(*pod_, context().timestamp()), event_attempts);
    const auto own = seconds_at(*pod_, {"spec", "terminationGracePeriodSeconds"});
    stop(node_.soft_grace(own).value_or(own), "evicted");
}

void KubeletPod::post_event(boost::json::object event, unsigned attempts) {
    ApiRequest request{.verb = ApiVerb::create,
                       .kind = ApiKind::events,
                       .user = ApiUser::kubelet,
                       .ns = vm_namespace,
                       .body = event};
    context().api.call(
        std::move(request), [this, event = std::move(event), attempts](const ApiReply& reply) {
            // client-go drops an Event that the server has rejected.
            if (reply.status == 0 && attempts > 1) {
                context().scheduler.after(
                    kubelet_retry, [this, event, attempts] { post_event(event, attempts - 1); });
            }
        });
}

/// A second stop changes nothing, even with a shorter grace period.
void KubeletPod::stop(Duration grace, std::string_view cause) {
    if (!launcher_.runs()) {
        launcher_.exit("kubelet");
        return;
    }
    if (stop_ != Stop::none) {
        return;
    }
    grace = std::max(grace, min_pod_grace);
    grace_ends_ = context().scheduler.now() + grace;
    if (launcher_.has_guest()) {
        launcher_.record(Happened::stop_began, cause, grace);
    }
    if (!compute_container(*pod_).contains("lifecycle")) {
        signal();
        return;
    }
    stop_ = Stop::in_hook;
    hook_.emplace(context().scheduler, launcher_, hook_version(pod_->json), [this] {
        signal();
        node_.folder_changes.tell(pod_->uid);
    });
    context().scheduler.at(grace_ends_, [this] { hook_->kill(Happened::hook_lapsed, "grace"); });
    node_.folder_changes.tell(pod_->uid);
}

void KubeletPod::signal() {
    stop_ = Stop::signalled;
    if (!launcher_.runs()) {
        return;
    }
    const auto& flag = compute_container(*pod_).at("command").as_array().back().as_string();
    launcher_.sigterm(std::chrono::seconds{whole_number(flag).value_or(0)});
    context().scheduler.at(std::max(grace_ends_, context().scheduler.now() + min_kill_delay),
                           [this] {
                               if (launcher_.runs()) {
                                   stop_ = Stop::killed;
                                   launcher_.exit("kubelet");
                               }
                           });
}

void KubeletPod::on_arrival() {
    if (stop_ != Stop::none) {
        launcher_.record(Happened::stop_began, "before arrival",
                         std::chrono::floor<Duration>(grace_ends_ - context().scheduler.now()));
    }
}

void KubeletPod::on_exit() {
    if (hook_) {
        hook_->kill(Happened::hook_released, "exit");
    }
    node_.running_evictions -= evicted_ ? 1 : 0;
    finished_at_ = context().timestamp();
    delete_at_ = context().scheduler.now() + vm().spec.final_deletion_time;
    context().scheduler.after(context().spec.folder_removal_time, [this] {
        node_.pod_folders.erase(pod_->uid);
        node_.folder_changes.tell(pod_->uid);
    });
    wake();
}

Duration KubeletPod::back_off(unsigned /*earlier_failures*/) const {
    return kubelet_retry;
}

void KubeletPod::reconcile() {
    if (removed_ || launcher_.state() == LauncherProcess::State::waiting) {
        return;
    }
    if (launcher_.runs()) {
        if (phase_of(*pod_) == "Pending") {
            patch(ApiKind::pods, *pod_,
                  [](auto& pod) { object_at(pod, {"status"})["phase"] = "Running"; });
        }
    } else if (!is_final(*pod_)) {
        report_end();
    } else if (pod_->deleting && has_reached(delete_at_)) {
        delete_at_ = context().scheduler.now() + kubelet_retry;
        auto request = request_for(ApiVerb::remove, ApiKind::pods, *pod_);
        request.grace_seconds = 0;
        call(std::move(request));
    }
}

void KubeletPod::report_end() {
    patch(ApiKind::pods, *pod_, [this](boost::json::object& pod) {
        const bool killed = stop_ == Stop::killed;
        boost::json::object compute{{"name", "compute"}};
        object_at(compute, {"state", "terminated"}) = {{"exitCode", killed ? 137 : 0},
                                                       {"finishedAt", rfc3339(finished_at_)}};
        auto& status = object_at(pod, {"status"});
        status["phase"] = evicted_ || killed ? "Failed" : "Succeeded";
        status["containerStatuses"].emplace_array().emplace_back(std::move(compute));
        if (evicted_) {
            status["reason"] = "Evicted";
            status["message"] = eviction_message;
            set_condition(pod, "DisruptionTarget",
                          {{"status", "True"}, {"reason", "TerminationByKubelet"}});
        }
    });
}

}  // namespace scout::simulation
