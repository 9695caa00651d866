// SPDX-License-Identifier: Apache-2.0
#include "cluster/history/migration_history.h"

#include <algorithm>
#include <array>
#include <unordered_set>

#include "cluster/history/migration_overhead.h"
#include "cluster/model/domain_records.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/policy/migration_numbers.h"
#include "migration/cpu/libvirt_refusal.h"
#include "migration/diagnosis/transfer_end.h"
#include "migration/remedy/messages.h"

namespace scout::cluster {
namespace attempts {
namespace {

using migration::TransferEnd;

template <class T>
std::vector<const T*> pointers(const std::vector<T>& objects) {
    std::vector<const T*> out;
    out.reserve(objects.size());
    for (const auto& each : objects) {
        out.push_back(&each);
    }
    return out;
}

/// The VMI's status keeps its last migration after the object is deleted.
const kube::MigrationState* ended_state(const kube::Vmi* vmi) {
    return vmi != nullptr && vmi->migration && vmi->migration->completed ? &*vmi->migration
                                                                         : nullptr;
}

bool is_copy_of(const kube::MigrationState* state, const kube::Migration& move) {
    return state != nullptr &&
           (state->uid == move.meta.uid || (move.state && state->uid == move.state->uid));
}

migration::Transfer transfer_of(const kube::MigrationState& state, const kube::Vmi* vmi,
                                WallTime until, const kube::KubeVirt* kubevirt) {
    migration::Transfer out{.failure = state.failure.view(),
                            .abort_status = state.abort_status.view(),
                            .abort_requested = state.abort_requested,
                            .mode = state.mode.view(),
                            .stall_detection = kubevirt != nullptr &&
                                               gate_enabled(kubevirt, "MigrationStallDetection")};
    if (state.start && until >= *state.start) {
        out.ran = std::chrono::ceil<std::chrono::seconds>(until - *state.start);
    }
    if (state.settings) {
        out.settings = settings_of(*state.settings);
    }
    if (vmi != nullptr) {
        out.memory = memory_of(*vmi);
        out.copies_disks = std::ranges::any_of(vmi->copied_disks, &kube::CopiedDisk::claimed);
    }
    return out;
}

/// A timeout also aborts a migration, but only a user's deletion requests the abort. A deletion
/// after the end only cleans up.
bool was_cancelled(const Attempt& attempt) {
    const auto* move = attempt.object;
    if (move == nullptr || attempt.state->abort_requested) {
        return attempt.state->abort_requested;
    }
    const auto* last = ended_state(attempt.vmi);
    const auto end = std::max(attempt.state->end, move->failed_at);
    return (move->deletion && (!end || move->deletion <= end)) ||
           (move->state && move->state->abort_requested) ||
           (is_copy_of(last, *move) && last->abort_requested) ||
           kube::is_true(kube::find_condition(move->conditions, "migrationAbortRequested"));
}

void set_outcome(Attempt& attempt, const kube::KubeVirt* kubevirt) {
    const auto* move = attempt.object;
    if (move != nullptr && move->is_final() ? move->phase != "Failed" : !attempt.state->failed) {
        return;
    }
    auto transfer = transfer_of(*attempt.state, attempt.vmi, attempt.ended, kubevirt);
    attempt.broken_network = migration::abort_delay(transfer).has_value();
    if (was_cancelled(attempt)) {
        attempt.outcome = Attempt::Outcome::cancelled;
        return;
    }
    // Local disks lengthen the timeout by an unknown amount, so a late end may also be a timeout.
    transfer.copies_disks = attempt.vmi != nullptr &&
                            (attempt.vmi->copies_unnamed || !attempt.vmi->copied_disks.empty());
    const auto end = migration::transfer_end(transfer);
    attempt.outcome =
        end == TransferEnd::timeout ? Attempt::Outcome::timed_out : Attempt::Outcome::failed;
    attempt.broken_network =
        attempt.broken_network || end == TransferEnd::network || end == TransferEnd::stalled;
}

Attempt from_object(const kube::Migration& move, const kube::Vmi* vmi) {
    static const kube::MigrationState none;
    const auto* state = move.state ? &*move.state : &none;
    // The VMI's copy may be the only one with the end and its reason.
    if (state->failure.empty() && is_copy_of(ended_state(vmi), move)) {
        state = ended_state(vmi);
    }
    const auto ended = state->end.value_or(
        std::max({move.failed_at, move.succeeded_at, move.creation}).value_or(WallTime{}));
    return {.state = state,
            .object = &move,
            .vmi = vmi,
            .restarted = vmi != nullptr && ended != WallTime{} && vmi->creation > ended,
            .ended = ended};
}

}  // namespace
}  // namespace attempts

bool is_lasting_failure(const kube::MigrationState& state) {
    const auto text = state.failure.view();
    return state.failed && (migration::find_libvirt_refusal(text) ||
                            text.find(unsafe_migration) != std::string_view::npos);
}

std::chrono::seconds Attempt::transfer() const {
    const auto& start = state->start;
    const auto& end = state->end;
    return start && end && *end > *start ? std::chrono::ceil<std::chrono::seconds>(*end - *start)
                                         : std::chrono::seconds{0};
}

std::optional<migration::MigrationStats> Attempt::stats() const {
    const auto found = object != nullptr && outcome == Outcome::succeeded
                           ? recorded_stats(object->annotations)
                           : std::nullopt;
    const std::chrono::milliseconds longest = transfer() + std::chrono::seconds{5};
    return found && std::cmp_less_equal(found->duration_ms, longest.count()) ? found : std::nullopt;
}

MigrationHistory::MigrationHistory(const Objects& objects)
    : MigrationHistory(objects, attempts::pointers(objects.vmis),
                       attempts::pointers(objects.migrations)) {}

MigrationHistory::MigrationHistory(const Objects& objects,
                                   const std::vector<const kube::Vmi*>& vmis,
                                   const std::vector<const kube::Migration*>& migrations)
    : now_(objects.moment), overhead_(learn_overhead(migrations)) {
    ByName<const kube::Vmi*> named;
    for (std::size_t i = 0; !migrations.empty() && i < vmis.size(); ++i) {
        named.emplace(Name{vmis[i]->meta.space.view(), vmis[i]->meta.name}, vmis[i]);
    }
    std::unordered_set<const kube::Vmi*> with_object;
    for (const auto* move : migrations) {
        const auto* vmi = named[{move->meta.space.view(), move->vmi_name.view()}];
        const auto attempt = attempts::from_object(*move, vmi);
        if (move->is_final() || attempt.state->completed) {
            all_.push_back(attempt);
            if (attempts::is_copy_of(attempts::ended_state(vmi), *move)) {
                with_object.insert(vmi);
            }
        }
    }
    for (const auto* vmi : vmis) {
        if (const auto* last = attempts::ended_state(vmi);
            last != nullptr && !with_object.contains(vmi)) {
            all_.push_back({.state = last,
                            .vmi = vmi,
                            .ended = last->end.value_or(last->start.value_or(WallTime{}))});
        }
    }
    std::ranges::stable_sort(all_, {}, &Attempt::ended);
    for (auto& each : all_) {
        attempts::set_outcome(each, kubevirt_in_force(objects.kubevirts));
        if (each.vmi != nullptr && !each.restarted && each.outcome != Attempt::Outcome::cancelled) {
            by_vmi_[{each.vmi->meta.space.view(), each.vmi->meta.name}].push_back(each);
        }
    }
}

std::span<const Attempt> MigrationHistory::of(const kube::ObjectMeta& vmi) const {
    const auto found = by_vmi_.find({vmi.space.view(), vmi.name});
    return found == by_vmi_.end() ? std::span<const Attempt>{} : std::span{found->second};
}

RecentFailures MigrationHistory::failures(const kube::ObjectMeta& vmi) const {
    RecentFailures out;
    for (const auto& each : of(vmi)) {
        if (each.outcome == Attempt::Outcome::succeeded) {
            out = {};
        } else if (is_recent(each)) {
            out = {.count = out.count + 1, .last = &each};
        }
    }
    if (out.last != nullptr && !is_lasting_failure(*out.last->state)) {
        const std::array reason{out.last->state->failure.str()};
        const auto match = remedy::match_messages(remedy::Situation::migration, reason);
        // An I/O error can pass without a restart.
        out.by_the_vm = match && match->cause->is_own && match->cause->key != "volume/io-error";
    }
    return out;
}

bool MigrationHistory::is_recent(const Attempt& attempt) const {
    return attempt.ended == WallTime{} || attempt.ended >= now_ - std::chrono::days{1};
}

bool hangs_beyond_timeout(const Objects& objects, const kube::Vmi& vmi) {
    return vmi.migration &&
           migration::abort_delay(attempts::transfer_of(*vmi.migration, &vmi, objects.moment,
                                                        kubevirt_in_force(objects.kubevirts)));
}

}  // namespace scout::cluster
