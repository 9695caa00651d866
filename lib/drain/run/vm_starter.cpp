// SPDX-License-Identifier: Apache-2.0
#include "drain/run/vm_starter.h"

#include <chrono>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "drain/lookup.h"
#include "drain/plan_review.h"

namespace scout::drain {

VmStarter::Need VmStarter::need_of(const StoppedVm& vm, const Start& start) const {
    const auto* object = find_named(run_->cluster->records.vms, vm.vm);
    if (object == nullptr || object->meta.uid != vm.uid) {
        return run_->cluster->kinds.contains("VirtualMachine") ? Need::none_gone : Need::time;
    }
    const bool stops = is_asked_to_stop(*object);
    if (has_request(*object, "Start")) {
        return Need::time;
    }
    if (stops && start.is_requested) {
        return Need::none_gone;
    }
    const auto* vmi = find_named(run_->objects().vmis, vm.vm);
    if (vmi != nullptr && !kube::is_final_phase(vmi->phase.view())) {
        return cluster::is_running(*vmi) && !stops ? Need::none_running : Need::time;
    }
    // KubeVirt refuses a start while it has a request to stop.
    const bool is_early = has_request(*object, "Stop") || run_->now < start.retry_at;
    return is_early || start.is_requested || object->run_strategy == "Always" ? Need::time
                                                                              : Need::start;
}

Decision VmStarter::request(const std::string& vm, Start& start) {
    return {.operation = op::StartVm{.vm = vm}, .then = [this, vm, &start](const Outcome& outcome) {
                constexpr int max_conflicts = 10;
                run_->synced.erase(vm);
                start.is_requested = outcome.is_ok();
                start.retry_at = run_->now + std::chrono::seconds{1};
                start.conflicts += outcome.code == Outcome::Code::conflict ? 1 : 0;
                if (outcome.is_ok()) {
                    run_->emit({.event = "starting",
                                .node = start.node,
                                .vmi = vm,
                                .text = fmt::format("starting {}, and waiting until it runs", vm)});
                } else if (outcome.code == Outcome::Code::rejected ||
                           start.conflicts >= max_conflicts) {
                    start.error = outcome.message;
                }
            }};
}

void VmStarter::finish(const std::string& node, const std::string& vm, bool runs) {
    std::erase_if(run_->record(node).stopped,
                  [&vm](const StoppedVm& each) { return each.vm == vm; });
    starts_.erase(vm);
    if (auto& fate = run_->fates[vm]; fate != Fate::lost) {
        fate = runs ? Fate::restarted : Fate::ended;
    }
    if (runs) {
        losses_->watch(node, *find_named(run_->objects().vmis, vm), true);
    }
    run_->emit({.event = "vm-started",
                .node = node,
                .vmi = vm,
                .text = vm + (runs ? " is running" : " was deleted or stopped by somebody else")});
}

Next VmStarter::next(const std::string& node) {
    bool waits = false;
    for (const auto& vm : std::vector{run_->record(node).stopped}) {
        auto& start = starts_.try_emplace(vm.vm, Start{.node = node}).first->second;
        const auto need = need_of(vm, start);
        if (need == Need::time || !start.error.empty()) {
            waits = waits || start.error.empty();
            run_->awaited = fmt::format("waiting until {} runs", vm.vm);
            continue;
        }
        if (auto sync = run_->sync(vm.vm, {.vmis = {vm.vm}, .vms = {vm.vm}})) {
            return sync;
        }
        if (need == Need::start) {
            return request(vm.vm, start);
        }
        finish(node, vm.vm, need == Need::none_running);
    }
    return waits ? Decision{} : Next{};
}

void VmStarter::report_left() {
    Names names;
    for (const auto& [vm, start] : starts_) {
        names.insert(vm);
    }
    auto stuck = stuck_vms(*run_->cluster, names);
    for (const auto& [vm, start] : starts_) {
        const auto& why = start.error.empty() ? stuck[vm] : start.error;
        run_->emit(
            {.event = "left",
             .node = start.node,
             .vmi = vm,
             .text = fmt::format("{} does not run yet{}{}", vm, why.empty() ? "" : ": ", why),
             .more = {{"cause", "not-running"}}});
    }
}

}  // namespace scout::drain
