// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/stop_hook_patch.h"

#include <string>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "cluster/evacuation/launcher_grace.h"
#include "kube/kubevirt/new_pod.h"
#include "kube/kubevirt/stop_hook.h"
#include "migration/evacuation/eviction.h"

namespace scout::cluster {
namespace {

boost::json::object hook_operation(const kube::GuestContainer& container) {
    boost::json::array command{"/bin/bash", "-c", stop_hook_script(container), "virt-scout"};
    for (const auto& word : container.hook_command) {
        command.emplace_back(word);
    }
    boost::json::object hook;
    hook["exec"].emplace_object()["command"] = std::move(command);
    auto path = "/spec/containers/" + std::to_string(container.index) + "/lifecycle";
    boost::json::object operation;
    operation["op"] = "add";
    if (container.has_lifecycle) {
        operation["path"] = path + "/preStop";
        operation["value"] = std::move(hook);
    } else {
        operation["path"] = path;
        operation["value"].emplace_object()["preStop"] = std::move(hook);
    }
    return operation;
}

}  // namespace

std::chrono::seconds reserve_of(const kube::NewPod& pod, const EvacuationRules& rules,
                                const kube::Vmi* vmi) {
    // The pod's period is too long if a webhook has raised it. That only gives more time.
    auto grace = pod.grace.value_or(migration::pod_patience) - migration::pod_patience;
    if (vmi != nullptr) {
        grace = vmi->grace.value_or(grace);
    }
    return wanted_reserve(pod.wanted_reserve)
        .value_or(rules.whole_grace ? migration::whole_reserve(grace) : rules.reserve);
}

StopHookPatch add_stop_hooks(const kube::NewPod& pod, std::chrono::seconds reserve) {
    StopHookPatch result;
    if (pod.role != "virt-launcher") {
        return result;
    }
    if (!pod.wanted_reserve.empty() && !wanted_reserve(pod.wanted_reserve)) {
        result.warnings.push_back(std::string{kube::reserve_key} + " is ignored: expected 1 to " +
                                  std::to_string(most_grace_seconds) + " seconds");
    }
    const auto added = migration::added_grace(reserve);
    boost::json::array patch;
    for (const auto& container : pod.guest_containers) {
        if (container.hook == kube::StopHook::other) {
            result.warnings.push_back("container " + std::to_string(container.index) +
                                      " keeps its preStop hook and does not get virt-scout's, "
                                      "because only exec hooks can be combined");
        } else if (container.hook != kube::StopHook::ours) {
            patch.emplace_back(hook_operation(container));
            // Only together with the hook, because the API server may call the webhook twice.
            if (container.is_compute && pod.grace && added.count() > 0) {
                patch.emplace_back(
                    boost::json::object{{"op", "add"},
                                        {"path", "/spec/terminationGracePeriodSeconds"},
                                        {"value", (*pod.grace + added).count()}});
            }
        }
    }
    if (!patch.empty()) {
        result.patch = boost::json::serialize(patch);
    }
    return result;
}

}  // namespace scout::cluster
