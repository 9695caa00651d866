// SPDX-License-Identifier: Apache-2.0
#include "assess/vm_facts.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/evacuation/vm_protection.h"
#include "cluster/guard/by_name.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/objects.h"
#include "cluster/placement/launcher_upgrade.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

std::optional<WallTime> latest_of(const std::vector<kube::Condition>& conditions) {
    std::optional<WallTime> latest;
    for (const auto& each : conditions) {
        latest = std::max(latest, time_of(each));
    }
    return latest;
}

std::optional<WallTime> latest_of(const kube::MoveRecord& migration) {
    auto latest = migration.creation;
    for (const auto& each : migration.phases) {
        latest = std::max(latest, std::optional{each.at});
    }
    return latest;
}

}  // namespace

const kube::PodRecord* VmFacts::launcher() const {
    const auto rank = [this](const kube::PodRecord* pod) {
        const bool is_own =
            pod->vmi_uid == vmi->meta.uid && (vmi->node.empty() || pod->node == vmi->node);
        return std::tuple{is_own, !pod->is_final(), pod->creation};
    };
    if (vmi == nullptr || launchers.empty()) {
        return nullptr;
    }
    const auto* best = std::ranges::max(launchers, {}, rank);
    return std::get<0>(rank(best)) ? best : nullptr;
}

const kube::Condition* VmFacts::condition(std::string_view type) const {
    const auto* found = vmi == nullptr ? nullptr : kube::find_condition(vmi->conditions, type);
    return found != nullptr || vm == nullptr ? found : kube::find_condition(vm->conditions, type);
}

std::optional<WallTime> VmFacts::phase_time() const {
    const auto found = std::ranges::find(vmi->phases, vmi->phase, &kube::PhaseTime::phase);
    return found == vmi->phases.end() ? vmi->creation : std::optional{found->at};
}

std::optional<WallTime> VmFacts::last_change() const {
    std::optional<WallTime> latest;
    if (vm != nullptr) {
        latest = std::max(vm->creation, latest_of(vm->conditions));
    }
    if (vmi != nullptr) {
        latest = std::max({latest, phase_time(), latest_of(vmi->conditions)});
    }
    for (const auto* migration : migrations) {
        latest = std::max(latest, latest_of(*migration));
    }
    // A repeated Event is no progress, so its first time counts.
    const kube::ObjectMeta any_uid{.space = meta().space, .name = meta().name};
    for (const auto* kind : {"VirtualMachine", "VirtualMachineInstance"}) {
        for (const auto* event : all->events_of(kind, any_uid)) {
            latest = std::max(latest, std::optional{event->warning ? event->first : event->at});
        }
    }
    return latest;
}

bool VmFacts::is_migrating() const {
    return (vmi != nullptr && vmi->move && vmi->move->is_under_way()) ||
           !std::ranges::all_of(migrations, &kube::MoveRecord::is_final);
}

bool VmFacts::should_run() const {
    if (vm == nullptr) {
        return false;
    }
    const auto& strategy = vm->run_strategy;
    const bool on_request = strategy == "Halted" || strategy == "Manual" ||
                            strategy == "WaitAsReceiver" || strategy.empty();
    const bool is_requested = std::ranges::any_of(
        vm->requests, [](const cluster::StateChange& each) { return each.action == "Start"; });
    // Such a VM stays stopped after its guest has shut down.
    const bool has_finished = strategy == "RerunOnFailure" && vm->status == "Stopped";
    return is_requested || !(on_request || has_finished);
}

std::vector<std::string> VmFacts::evidence(std::optional<WallTime> since) const {
    std::vector<std::string> out;
    if (const auto* failure = condition("Failure"); kube::is_true(failure)) {
        out.push_back(quote("the VM", *failure));
    }
    if (const auto* synced = condition("Synchronized");
        synced != nullptr && !kube::is_true(synced)) {
        out.push_back(quote("the VMI", *synced));
    }
    const auto* scheduled = condition("PodScheduled");
    if (const auto* pod = launcher()) {
        std::ranges::move(all->evidence_of(*pod), std::back_inserter(out));
    } else if (scheduled != nullptr && !kube::is_true(scheduled)) {
        out.push_back(quote("the VMI", *scheduled));
    } else if (!launchers.empty() && vmi == nullptr) {
        const auto* last = std::ranges::max(launchers, {}, &kube::PodRecord::creation);
        std::ranges::move(all->evidence_of(*last), std::back_inserter(out));
    }
    const kube::ObjectMeta any_uid{.space = meta().space, .name = meta().name};
    all->add_warnings("VirtualMachineInstance", any_uid, since, out);
    all->add_warnings("VirtualMachine", any_uid, since, out);
    return out;
}

remedy::Inspect VmFacts::query(std::string_view command) const {
    return remedy::scoutctl(fmt::format("{} {}", command, shell_word(name())));
}

std::string VmFacts::name() const {
    return cluster::full_name(meta());
}

remedy::Alternative VmFacts::then_start() const {
    if (vm == nullptr) {
        return {.text = ", then start the VM again", .actions = {remedy::Manual{}}};
    }
    return {.text = ", then start the VM again", .actions = {remedy::Restart{.vm = name()}}};
}

VmIndex::VmIndex(const Facts& facts) : facts_(&facts) {
    const auto& records = facts.records();
    for (const auto& vm : records.vms) {
        vms_[{vm.meta.space.view(), vm.meta.name}].first = &vm;
    }
    for (const auto& vmi : records.vmis) {
        vms_[{vmi.meta.space.view(), vmi.meta.name}].second = &vmi;
    }
    std::map<std::string_view, std::string_view> names;  // of VMIs, by UID
    for (const auto& vmi : records.vmis) {
        names.emplace(vmi.meta.uid, vmi.meta.name);
    }
    for (const auto& pod : records.launchers) {
        const auto vmi = names.find(pod.vmi_uid);
        if (pod.role != "hotplug-disk") {
            launchers_.emplace(
                Name{pod.meta.space.view(),
                     vmi == names.end() ? std::string_view{pod.vmi_name} : vmi->second},
                &pod);
        }
    }
    for (const auto& move : records.moves) {
        migrations_.emplace(Name{move.meta.space.view(), move.vmi_name.view()}, &move);
        if (move.workload_update && move.phase != "Failed") {
            last_update_step_ =
                std::max(last_update_step_, move.is_final() ? latest_of(move) : facts.now());
        }
    }
    index_importers();
    index_launcher_events();
    index_launcher_conflicts();
    if (const auto* used = cluster::kubevirt_in_force(records.kubevirts)) {
        kubevirt_ = cluster::guarding::named(records.kubevirt_statuses, used->meta.space.view(),
                                             used->meta.name);
        last_update_step_ = std::max(last_update_step_, used->deployed);
    }
}

void VmIndex::index_importers() {
    for (const auto& pod : facts_->records().system_pods) {
        for (const auto& volume : pod.volumes) {
            if (!pod.cdi_role.empty()) {
                importers_.emplace(Name{pod.meta.space.view(), volume.claim.view()}, &pod);
            }
        }
    }
}

void VmIndex::index_launcher_conflicts() {
    const auto& objects = facts_->dump().objects;
    if (std::ranges::none_of(objects.vmis, cluster::has_outdated_launcher)) {
        return;
    }
    cluster::VmNeighbours neighbours;
    for (const auto& pod : objects.launchers) {
        neighbours.add(pod);
    }
    for (const auto& vmi : objects.vmis) {
        auto conflict =
            cluster::present_conflict({.vmi = &vmi,
                                       .launcher = neighbours.of(vmi).launcher,
                                       .kubevirt = cluster::kubevirt_in_force(objects.kubevirts)});
        if (conflict && conflict->certainty == cluster::LauncherConflict::Certainty::fails) {
            launcher_conflicts_.emplace(Name{vmi.meta.space.view(), vmi.meta.name},
                                        std::move(conflict->text));
        }
    }
}

const std::string* VmIndex::launcher_conflict(const VmFacts& vm) const {
    const auto found = launcher_conflicts_.find({vm.meta().space.view(), vm.meta().name});
    return found == launcher_conflicts_.end() ? nullptr : &found->second;
}

void VmIndex::index_launcher_events() {
    constexpr std::string_view prefix = "virt-launcher-";
    for (const auto& event : facts_->records().events) {
        const auto pod = event.name.view();
        if (event.kind == "Pod" && pod.starts_with(prefix)) {
            const auto name = pod.substr(prefix.size());
            launcher_events_.emplace(Name{event.space.view(), name.substr(0, name.rfind('-'))},
                                     &event);
        }
    }
}

std::vector<const kube::SeenEvent*> VmIndex::launcher_events(const VmFacts& vm) const {
    std::vector<const kube::SeenEvent*> out;
    for (auto [each, end] = launcher_events_.equal_range({vm.meta().space.view(), vm.meta().name});
         each != end; ++each) {
        out.push_back(each->second);
    }
    std::ranges::stable_sort(out, std::greater{}, &kube::SeenEvent::at);
    return out;
}

const kube::SeenEvent* VmIndex::eviction(const VmFacts& vm) const {
    for (const auto* event : launcher_events(vm)) {
        const auto& reason = event->reason;
        if (reason == "Evicted" || reason == "Preempted" || reason == "TaintManagerEviction") {
            return event;
        }
    }
    return nullptr;
}

VmFacts VmIndex::facts_of(const Name& name, const Objects& objects, const Roots& roots) const {
    VmFacts out{
        .all = facts_, .roots = &roots, .index = this, .vm = objects.first, .vmi = objects.second};
    for (auto [each, end] = launchers_.equal_range(name); each != end; ++each) {
        out.launchers.push_back(each->second);
    }
    for (auto [each, end] = migrations_.equal_range(name); each != end; ++each) {
        out.migrations.push_back(each->second);
    }
    return out;
}

const kube::StatusRecord* VmIndex::claim(const VmFacts& vm, std::string_view name) const {
    return cluster::guarding::named(facts_->records().claims, vm.meta().space.view(), name);
}

const kube::StatusRecord* VmIndex::data_volume(const VmFacts& vm, std::string_view name) const {
    return cluster::guarding::named(facts_->records().data_volumes, vm.meta().space.view(), name);
}

const kube::PodRecord* VmIndex::system_pod(const VmFacts& vm, std::string_view name) const {
    return cluster::guarding::named(facts_->records().system_pods, vm.meta().space.view(), name);
}

const kube::PodRecord* VmIndex::importer(const VmFacts& vm, std::string_view claim) const {
    if (const auto found = importers_.find({vm.meta().space.view(), claim});
        found != importers_.end()) {
        return found->second;
    }
    // With volume populators, CDI fills a temporary claim that is named after the claim's UID.
    if (const auto* target = this->claim(vm, claim)) {
        for (const auto* prefix : {"importer-prime-", "cdi-upload-prime-", "cdi-upload-tmp-pvc-"}) {
            if (const auto* pod = system_pod(vm, prefix + target->meta.uid)) {
                return pod;
            }
        }
    }
    return system_pod(vm, fmt::format("importer-{}", claim));
}

void set_state(Subject& subject, State state, std::string_view status) {
    subject.status = status;
    if (subject.problems.empty()) {
        subject.state = state;
    }
}

}  // namespace scout::assess
