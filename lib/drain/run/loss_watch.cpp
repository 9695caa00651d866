// SPDX-License-Identifier: Apache-2.0
#include "drain/run/loss_watch.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/model/find_vmi.h"
#include "drain/gates.h"
#include "drain/lookup.h"
#include "drain/node_status.h"
#include "drain/vm_status.h"
#include "migration/diagnosis/action_commands.h"

namespace scout::drain {
namespace {

constexpr std::chrono::seconds arrival_watch{5};

std::string_view loss_text(std::string_view cause) {
    static const std::map<std::string_view, std::string_view> texts{
        {"failed", "has failed"},
        {by_pod_stop, "was shut down with its launcher pod"},
        {"paused", "is paused on an error"},
        {"rebooted", "was hit by the reboot"},
        {"unknown", "has ended for an unknown reason"},
        {"not-recovered", "has not recovered since an earlier run lost it"}};
    return texts.at(cause);
}

}  // namespace

void LossWatch::observe(const std::vector<kube::Vmi>& changes) {
    for (const auto& vmi : changes) {
        const auto entry = entries_.find(vmi.meta.uid);
        if (entry != entries_.end() && !ends_.contains(vmi.meta.uid)) {
            auto& known = entry->second;
            if (!vmi.node.empty() && vmi.node != known.node) {
                known.target = vmi.node.str();
            }
            if (!is_paused_on_error(vmi)) {
                known.has_resumed = true;
            } else if (known.has_resumed || !known.vm.paused) {
                known.has_paused = true;
            }
        }
        if (const auto cause = end_of(vmi); !cause.empty()) {
            ends_.try_emplace(vmi.meta.uid, cause);
        }
    }
}

void LossWatch::add(const std::string& node, const WatchedVm& vm) {
    const auto* vmi = find_named(run_->objects().vmis, vm.vm);
    const auto place = vmi != nullptr && vmi->meta.uid == vm.uid ? vmi->node.str() : "";
    const Entry entry{
        .vm = vm, .source = node, .node = place, .is_untouched = place == node && !vm.restarted};
    if (ended_.contains(vm.uid)) {
        run_->fates.try_emplace(vm.vm, Fate::ended);
    } else if (!lost_.contains(vm.uid)) {
        auto& known = entries_.try_emplace(vm.uid, entry).first->second;
        known.is_untouched = known.is_untouched && entry.is_untouched;
        known.source = run_->record(node).is_open() ? node : known.source;
        // A VM that has started on the node after its command is not waiting for a migration.
        if (entry.is_untouched && run_->record(node).attempt) {
            return;
        }
        const bool has_left = place != node || run_->record(node).phase > Phase::drained;
        auto& fate = run_->fates.try_emplace(vm.vm, Fate::left).first->second;
        if (fate != Fate::lost && fate != Fate::restarted) {
            fate = vm.restarted ? Fate::restarted : has_left ? Fate::moved : Fate::left;
        }
    } else if (!has_recovered(*run_->cluster, vm.vm)) {
        report(entry, "not-recovered");
    } else {
        run_->note(
            {},
            fmt::format("an earlier run lost {}, which has recovered or was stopped since", vm.vm));
        run_->fates.try_emplace(vm.vm, Fate::recovered);
        // A guest that was only paused is watched again.
        if (!place.empty()) {
            lost_.erase(vm.uid);
            entries_.try_emplace(vm.uid, entry);
        }
    }
}

void LossWatch::load() {
    for (const auto& [node, record] : run_->progress.records) {
        ended_.insert(record.ended.begin(), record.ended.end());
        lost_.insert(record.lost.begin(), record.lost.end());
    }
    for (const auto& [node, record] : run_->progress.records) {
        for (const auto& vm : record.watched) {
            add(node, vm);
        }
        // A record of 0.8.0 has only the names.
        for (const auto& name : record.moved) {
            const auto* vmi = find_named(run_->objects().vmis, name);
            if (record.watched.empty() && vmi != nullptr && cluster::is_running(*vmi)) {
                add(node, {.vm = name, .uid = vmi->meta.uid, .paused = is_paused_on_error(*vmi)});
            }
        }
        if (record.phase == Phase::draining && !record.moved.empty()) {
            arrived_at_ = run_->now;
        }
    }
}

void LossWatch::watch(const std::string& node, const kube::Vmi& vmi, bool restarted) {
    auto& watched = run_->record(node).watched;
    const auto& uid = vmi.meta.uid;
    const bool is_recorded = std::ranges::count(watched, uid, &WatchedVm::uid) > 0;
    if (lost_.contains(uid) || ended_.contains(uid) || (is_recorded && !restarted)) {
        return;
    }
    std::erase_if(watched, [&uid](const WatchedVm& each) { return each.uid == uid; });
    const bool was_paused = !restarted && is_paused_on_error(vmi) &&
                            (!entries_.contains(uid) || entries_[uid].vm.paused);
    watched.push_back({.vm = cluster::full_name(vmi.meta),
                       .uid = uid,
                       .restarted = restarted,
                       .paused = was_paused});
    add(node, watched.back());
    entries_[uid].source = vmi.node.str();
}

void LossWatch::expect_end(const std::string& uid) {
    entries_.erase(uid);
    ended_.insert(uid);
}

void LossWatch::follow(Entry& entry, const kube::Vmi& vmi) {
    const auto& name = entry.vm.vm;
    const auto& state = vmi.migration;
    entry.vm.paused = entry.vm.paused && is_paused_on_error(vmi);
    entry.target = state && state->is_under_way() ? state->target_node.str() : "";
    if (vmi.node.empty() || vmi.node == entry.node) {
        return;
    }
    const auto from = std::exchange(entry.node, vmi.node.str());
    entry.is_before_reboot = entry.is_untouched = false;
    if (auto& fate = run_->fates[name]; fate == Fate::left) {
        fate = Fate::moved;
    }
    if (from == entry.source) {
        arrived_at_ = run_->now;
        run_->emit({.event = "migrated",
                    .node = from,
                    .vmi = name,
                    .target = entry.node,
                    .text = fmt::format("{} has migrated to {}", name, entry.node)});
    }
}

/// A dead guest's VMI stays Running until its node's virt-handler is back.
bool LossWatch::is_hit_by_reboot(Entry& entry) const {
    const auto found = run_->progress.records.find(entry.node);
    if (found == run_->progress.records.end() || found->second.returned) {
        entry.is_before_reboot = false;
        return false;
    }
    const auto& attempt = found->second.attempt;
    const auto* node = find_named(run_->objects().nodes, entry.node);
    if (attempt && (node == nullptr || has_rebooted(*node, *attempt))) {
        return entry.is_before_reboot;
    }
    entry.is_before_reboot = attempt.has_value();
    return false;
}

void LossWatch::report(const Entry& entry, std::string_view cause) {
    const auto& name = entry.vm.vm;
    auto& fate = run_->fates[name];
    // A node that shuts down powers its guests off.
    cause = (cause == by_poweroff || cause == by_pod_stop) && entry.is_before_reboot ? "rebooted"
                                                                                     : cause;
    // Somebody may run `kubectl drain` beside this run.
    const bool is_evicted_at_home =
        cause == by_pod_stop && entry.is_untouched && entry.target.empty();
    if (cause == by_owner || cause == by_poweroff || is_evicted_at_home) {
        ended_.insert(entry.vm.uid);
        fate = fate == Fate::lost ? fate : Fate::ended;
        run_->emit({.event = "ended",
                    .node = entry.node,
                    .vmi = name,
                    .text = name + " was stopped, but not by this run"});
        return;
    }
    report_loss(entry, cause);
}

void LossWatch::report_loss(const Entry& entry, std::string_view cause) {
    const auto& name = entry.vm.vm;
    lost_.insert(entry.vm.uid);
    run_->fates[name] = Fate::lost;
    const auto target =
        entry.target.empty() && entry.node != entry.source ? entry.node : entry.target;
    const auto place = !target.empty()      ? fmt::format("in or after its migration from {} to {}",
                                                          entry.source, target)
                       : entry.node.empty() ? "since the drain of node " + entry.source
                                            : "on node " + entry.node;
    const auto why = migration::remedy::command_of(
        migration::remedy::Inspect{.arguments = "why " + shell_word(name)},
        run_->task.request.commands);
    run_->emit({.event = "lost",
                .node = entry.source,
                .vmi = name,
                .target = target,
                .text = fmt::format("{} {} {}. For the cause, run: {}", name, loss_text(cause),
                                    place, why),
                .more = {{"cause", cause}}});
    if (!run_->task.settings.waived.contains(loss_gate)) {
        run_->end(Ending::stopped, fmt::format("the run has stopped, because {} was lost; find the "
                                               "cause before you run the same command again",
                                               name));
    }
}

/// A VM can start on a node and die in its reboot while no run watches. Only an Event is left.
void LossWatch::add_unseen_crashes() {
    for (const auto& event : run_->cluster->records.events) {
        if (run_->task.mode != Mode::upgrade || !event.warning || event.reason != "Stopped" ||
            event.kind != "VirtualMachineInstance") {
            continue;
        }
        const WatchedVm vm{.vm = event.space.str() + "/" + event.name.str(),
                           .uid = event.uid.str()};
        const auto found = run_->progress.records.find(event.host.view());
        if (found == run_->progress.records.end() || !found->second.is_open() ||
            found->second.returned || entries_.contains(vm.uid) || lost_.contains(vm.uid) ||
            ended_.contains(vm.uid) || run_->task.request.skip.contains(vm.vm)) {
            continue;
        }
        if (found->second.attempt) {
            found->second.watched.push_back(vm);
            add(found->first, vm);
        } else {
            ended_.insert(vm.uid);
        }
    }
}

Next LossWatch::check() {
    add_unseen_crashes();
    for (auto each = entries_.begin(); each != entries_.end();) {
        auto& [uid, entry] = *each;
        const auto* vmi = find_named(run_->objects().vmis, entry.vm.vm);
        std::string_view cause;
        if (const auto seen = ends_.find(uid); seen != ends_.end()) {
            cause = seen->second;
        } else if (vmi != nullptr && vmi->meta.uid == uid) {
            follow(entry, *vmi);
            cause = is_paused_on_error(*vmi) && !entry.vm.paused ? "paused" : end_of(*vmi);
            cause = is_hit_by_reboot(entry) ? "rebooted" : cause;
        } else {
            cause = "unknown";
        }
        if (entry.has_paused && cause != "failed" && cause != "rebooted") {
            cause = "paused";
        }
        if (cause == "unknown" || cause == by_poweroff) {
            if (auto sync = run_->ending
                                ? Next{}
                                : run_->sync(uid, {.vmis = {entry.vm.vm}, .events = true})) {
                return sync;
            }
            cause = end_by_events(*run_->cluster, entry.vm, cause == by_poweroff);
        }
        if (!cause.empty()) {
            report(entry, cause);
        }
        each = cause.empty() ? std::next(each) : entries_.erase(each);
    }
    return std::nullopt;
}

void LossWatch::store(Record& record, bool with_losses) const {
    record.ended.assign(ended_.begin(), ended_.end());
    std::erase_if(record.lost, [this](const std::string& uid) { return !lost_.contains(uid); });
    if (with_losses) {
        record.lost.assign(lost_.begin(), lost_.end());
    }
}

std::string LossWatch::doubt() const {
    if (arrived_at_ && run_->now - *arrived_at_ < arrival_watch) {
        return "the last VM arrived less than 5 s ago";
    }
    for (const auto& [uid, entry] : entries_) {
        if (const auto* node = find_named(run_->objects().nodes, entry.node);
            node == nullptr || !is_ready(*node)) {
            if (entry.node != entry.source || entry.vm.restarted) {
                return fmt::format("{} is on node {}, which is not ready", entry.vm.vm, entry.node);
            }
        }
    }
    return {};
}

}  // namespace scout::drain
