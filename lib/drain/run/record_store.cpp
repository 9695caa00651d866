// SPDX-License-Identifier: Apache-2.0
#include "drain/run/record_store.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "drain/lookup.h"
#include "kube/client/resource_version.h"

namespace scout::drain {
namespace {

constexpr std::chrono::seconds renewal_interval{5};
/// Measured on this machine, so that the clocks of the runs need not agree.
constexpr std::chrono::seconds hold_duration{20};

op::PatchNode record_patch(const kube::Node& node, std::string value) {
    return {.node = node.meta.name,
            .version = node.meta.version,
            .annotation = std::string{record_annotation},
            .value = std::move(value)};
}

/// Returns whether the node should be unschedulable, and notes in the record whose cordon that is.
bool apply_cordon(const kube::Node& node, Record& record) {
    if (record.returned) {
        return !std::exchange(record.cordoned, false) && node.unschedulable;
    }
    record.cordoned = record.cordoned || (record.is_open() && !node.unschedulable);
    return node.unschedulable || record.is_open();
}

}  // namespace

const kube::Node* RecordStore::node(const std::string& name) const {
    const auto* seen = find_named(run_->objects().nodes, name);
    const auto written = written_.find(name);
    const bool lags = seen != nullptr && written != written_.end() &&
                      kube::compare_versions(seen->meta.version, written->second.meta.version) !=
                          kube::VersionOrder::newer;
    return lags ? &written->second : seen;
}

Decision RecordStore::patch(op::PatchNode operation, std::function<void()> done) {
    const bool is_ours = run_->progress.records.contains(operation.node);
    return {.operation = std::move(operation),
            .then = [this, is_ours, done = std::move(done)](const Outcome& outcome) {
                if (const auto& latest = outcome.node) {
                    written_.insert_or_assign(latest->meta.name, *latest);
                }
                if (!is_ours && outcome.code == Outcome::Code::unauthorized &&
                    std::exchange(may_patch_others_, false)) {
                    run_->note({},
                               "you may patch no other node, so the progress is lost if the "
                               "selected Nodes are deleted");
                } else if (outcome.code == Outcome::Code::rejected) {
                    run_->end(Ending::error, outcome.message);
                } else if (outcome.is_ok() && done) {
                    done();
                }
            }};
}

bool RecordStore::has_ended(const std::string& name, const Holder& other) {
    const auto& self = run_->host.holder;
    const bool is_local = !other.machine.empty() && other.machine == self.machine;
    if (other.id == self.id || (is_local && !run_->host.is_alive(other.pid))) {
        return true;
    }
    const auto& [first, since] = rivals_.try_emplace(name, other, run_->now).first->second;
    const auto who = fmt::format("process {} on {}", other.pid, other.host);
    if (first != other) {
        run_->end(Ending::stopped, fmt::format("another run drives node {}: {}", name, who));
        return false;
    }
    run_->waiting({.node = name,
                   .text = fmt::format("node {} is held by {}; checking whether that run is alive",
                                       name, who)});
    return run_->now - since >= hold_duration;
}

Next RecordStore::claim(const std::string& name) {
    const auto* object = node(name);
    if (object == nullptr || holds(name)) {
        return std::nullopt;
    }
    const auto stored = record_of(*object);
    if (!stored) {
        run_->end(Ending::error, stored.error().message);
        return Decision{};
    }
    auto record = stored->value_or(run_->record(name));
    if (stored->has_value() && record.holder && !has_ended(name, *record.holder)) {
        return Decision{};
    }
    record.holder = run_->host.holder;
    if (record.is_blank()) {
        record.upgrade = run_->task.upgrade;
    }
    return patch(record_patch(*object, record_text(record)),
                 [this, name, uid = object->meta.uid, record] {
                     held_[name] = {.uid = uid, .stored = record};
                     rivals_.erase(name);
                     auto& own = run_->record(name);
                     if (!run_->is_loaded) {
                         own = record;
                     } else if (!own.is_open()) {
                         // Another drain may have used the node since the progress was read.
                         const auto phase = own.phase;
                         own = adopt(record, run_->task.upgrade);
                         own.phase = phase;
                     }
                     own.holder = record.holder;
                 });
}

void RecordStore::release(const std::string& name) {
    if (const auto found = held_.find(name); found != held_.end()) {
        found->second.is_released = true;
    }
}

void RecordStore::release_all() {
    for (auto& [name, hold] : held_) {
        hold.is_released = true;
    }
}

/// A Node that was created again has no record, and gets ours.
bool RecordStore::is_still_held(const kube::Node& node, const Hold& hold) {
    const auto holder = record_of(node).value_or(std::nullopt).value_or(Record{}).holder;
    if (holder ? holder->id == run_->host.holder.id : node.meta.uid != hold.uid) {
        return true;
    }
    if (!hold.is_released) {
        writes_checkpoint_ = false;
        run_->end(Ending::error, fmt::format("this run no longer holds node {}: another run took "
                                             "it over, or its record was removed",
                                             node.meta.name));
    }
    return false;
}

void RecordStore::note_write(const op::PatchNode& written, const std::string& uid,
                             const Record& record) {
    const auto& name = written.node;
    run_->record(name) = record;
    if (held_[name].is_due) {
        renewed_at_ = run_->now;
    }
    held_[name] = {.uid = uid, .stored = record};
    if (!record.holder) {
        held_.erase(name);
    }
    if (const auto& cordon = written.unschedulable) {
        const auto* word = *cordon ? "cordoned" : "uncordoned";
        run_->emit({.event = word, .node = name, .text = fmt::format("node {} is {}", name, word)});
        run_->synced.clear();
    }
}

Next RecordStore::flush(const kube::Node& node, const Hold& hold) {
    auto& own = run_->record(node.meta.name);
    auto record = own;
    const bool unschedulable = run_->is_loaded ? apply_cordon(node, record) : node.unschedulable;
    // The cordon is ours even if the response to its write is lost.
    own.cordoned = own.cordoned || record.cordoned;
    record.holder = hold.stored.holder;
    if (record == hold.stored && unschedulable == node.unschedulable && node.meta.uid == hold.uid &&
        !hold.is_due && !hold.is_released) {
        return std::nullopt;
    }
    if (!is_still_held(node, hold)) {
        own.holder.reset();
        held_.erase(node.meta.name);
        return Decision{};
    }
    if (hold.is_released) {
        record.holder.reset();
    } else if (record.holder) {
        ++record.holder->renewals;
    }
    auto write =
        record_patch(node, hold.is_released && record.is_blank() ? "" : record_text(record));
    if (unschedulable != node.unschedulable) {
        write.unschedulable = unschedulable;
    }
    return patch(write,
                 [this, write, uid = node.meta.uid, record] { note_write(write, uid, record); });
}

Next RecordStore::flush() {
    const bool is_renewing =
        std::ranges::any_of(held_, [](const auto& each) { return each.second.is_due; });
    if (!is_renewing && run_->now - renewed_at_ >= renewal_interval) {
        renewed_at_ = run_->now;
        for (auto& [name, hold] : held_) {
            hold.is_due = true;
        }
    }
    std::erase_if(held_, [this](const auto& each) { return node(each.first) == nullptr; });
    for (const auto& [name, hold] : held_) {
        if (auto write = flush(*node(name), hold)) {
            return write;
        }
    }
    return flush_checkpoint();
}

/// Two nodes, of which one is not being upgraded. They are the upgrade's own where possible.
Names RecordStore::checkpoint_nodes() const {
    const auto& records = run_->progress.records;
    Names out;
    const auto add_first = [this, &out](const auto& fits) {
        for (const auto& each : run_->objects().nodes) {
            if (fits(each.meta.name) && out.insert(each.meta.name).second) {
                return true;
            }
        }
        return false;
    };
    if (!add_first([&records](const auto& name) {
            return records.contains(name) && !records.at(name).is_open();
        })) {
        add_first([this, &records](const auto& name) {
            return may_patch_others_ && !records.contains(name);
        });
    }
    add_first([&records](const auto& name) { return records.contains(name); });
    return out;
}

Next RecordStore::flush_checkpoint() {
    auto& progress = run_->progress;
    if (run_->task.mode != Mode::upgrade || !run_->is_loaded || !writes_checkpoint_ ||
        !progress.has_begun()) {
        return std::nullopt;
    }
    if (auto latest = checkpoint_of(progress, run_->objects()); latest != checkpoint_) {
        checkpoint_ = std::move(latest);
        checkpoint_.serial = ++progress.serial;
        checkpoint_text_ = checkpoint_text(checkpoint_);
    }
    const auto key = std::string{checkpoint_prefix} + run_->task.upgrade;
    const auto chosen = checkpoint_nodes();
    for (const auto& name : chosen) {
        if (node(name)->annotations.find(key) != checkpoint_text_) {
            return patch({.node = name, .annotation = key, .value = checkpoint_text_});
        }
    }
    for (const auto& each : run_->objects().nodes) {
        const auto& name = each.meta.name;
        if (each.annotations.contains(key) && !chosen.contains(name) &&
            node(name)->annotations.contains(key)) {
            return patch({.node = name, .annotation = key});
        }
    }
    return std::nullopt;
}

Next RecordStore::remove_records() {
    for (const auto& [name, own] : run_->progress.records) {
        const auto* object = node(name);
        if (object == nullptr || holds(name)) {
            continue;
        }
        // A drain that was begun after the node's upgrade keeps its record.
        const auto stored = record_of(*object).value_or(std::nullopt).value_or(Record{});
        if (stored.upgrade == run_->task.upgrade) {
            const auto rest = adopt(stored, {});
            return patch(record_patch(*object, rest.is_blank() ? "" : record_text(rest)));
        }
    }
    return std::nullopt;
}

Next RecordStore::forget_vms() {
    const auto forget = [this](Record& record) {
        if (record.upgrade != run_->task.upgrade || record.phase != Phase::done ||
            (record.watched.empty() && record.moved.empty())) {
            return false;
        }
        record.watched.clear();
        record.moved.clear();
        return true;
    };
    for (auto& [name, own] : run_->progress.records) {
        forget(own);
        const auto* object = node(name);
        if (object == nullptr || holds(name)) {
            continue;
        }
        if (auto stored = record_of(*object).value_or(std::nullopt).value_or(Record{});
            forget(stored)) {
            return patch(record_patch(*object, record_text(stored)));
        }
    }
    return flush();
}

Next RecordStore::remove_checkpoints(const Names& nodes) {
    writes_checkpoint_ = false;
    for (const auto& each : run_->objects().nodes) {
        const auto* object = node(each.meta.name);
        for (const auto& [key, text] : object->annotations.with_prefix(checkpoint_prefix)) {
            if (auto rest = without_progress_of(text.view(), nodes); rest != text.view()) {
                return patch({.node = each.meta.name,
                              .version = object->meta.version,
                              .annotation = key.str(),
                              .value = std::move(rest)});
            }
        }
    }
    return std::nullopt;
}

}  // namespace scout::drain
