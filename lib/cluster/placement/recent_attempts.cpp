// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/recent_attempts.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "cluster/model/objects.h"
#include "cluster/policy/migration_numbers.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/records.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"

namespace scout::cluster {
namespace attempts {
namespace {

using Migrations = std::vector<const kube::Migration*>;

/// A migration that has ended and was not cancelled.
struct Ended {
    WallTime at;
    bool failed = false;
    std::string_view failure;
};

std::string first_line(std::string_view text) {
    constexpr std::size_t longest = 300;
    return std::string{text.substr(0, std::min(text.find('\n'), longest))};
}

/// A timeout also aborts a migration, but only a user's deletion requests the abort.
bool was_cancelled(const kube::Migration& move) {
    return move.deletion || (move.state && move.state->abort_requested) ||
           kube::is_true(kube::find_condition(move.conditions, "migrationAbortRequested"));
}

WallTime end_time(const kube::Migration& move) {
    const auto reported = move.state ? move.state->end : std::nullopt;
    return std::max({reported, move.failed_at, move.succeeded_at, move.creation})
        .value_or(WallTime{});
}

/// The oldest first. The VMI's status keeps its last migration after the object is deleted.
std::vector<Ended> ended_of(const kube::Vmi& vmi, const Migrations& migrations) {
    std::vector<Ended> out;
    const auto* last = vmi.migration && vmi.migration->completed ? &*vmi.migration : nullptr;
    bool has_last = last == nullptr;
    for (const auto* move : migrations) {
        const bool is_last =
            last != nullptr && move->is_final() &&
            (last->uid == move->meta.uid || (move->state && last->uid == move->state->uid));
        has_last = has_last || is_last;
        const bool failed = move->phase == "Failed";
        const auto at = end_time(*move);
        const bool of_earlier_vmi = at != WallTime{} && vmi.creation > at;
        if (!move->is_final() || of_earlier_vmi ||
            (failed && (was_cancelled(*move) || (is_last && last->abort_requested)))) {
            continue;
        }
        const auto own = move->state ? move->state->failure.view() : std::string_view{};
        out.push_back({.at = at,
                       .failed = failed,
                       .failure = own.empty() && is_last ? last->failure.view() : own});
    }
    if (!has_last && !(last->failed && last->abort_requested)) {
        out.push_back({.at = std::max(last->end, last->start).value_or(WallTime{}),
                       .failed = last->failed,
                       .failure = last->failure.view()});
    }
    std::ranges::stable_sort(out, {}, &Ended::at);
    return out;
}

/// The evacuation controller and the workload updater report this. A migration in flight is no
/// lasting refusal.
bool refuses_migration(const kube::SeenEvent& event, const Migrations& migrations) {
    const auto text = event.message.view();
    return text.starts_with("Error creating a Migration") &&
           text.find("in-flight migration") == std::string_view::npos &&
           std::ranges::none_of(migrations,
                                [&event](const auto* move) { return move->creation >= event.at; });
}

/// createTargetPod() reports this. The VMI's first pod gets the same messages, before the VMI runs.
bool refuses_target_pod(const kube::SeenEvent& event, const kube::Vmi& vmi,
                        const Migrations& migrations) {
    const auto text = event.message.view();
    const auto* ready = kube::find_condition(vmi.conditions, "Ready");
    const auto was_waiting = [&event, &vmi](const kube::Migration* move) {
        return move->creation >= vmi.creation && move->creation <= event.at;
    };
    const auto got_a_pod = [&event](const kube::Migration* move) {
        return move->scheduling_at >= event.at || takes_place(move->phase.view());
    };
    const bool was_running =
        (kube::is_true(ready) && ready->since != WallTime{} && ready->since < event.at) ||
        std::ranges::any_of(migrations, was_waiting);
    return (text.starts_with("Error creating pod") ||
            text.starts_with("failed to render launch manifest")) &&
           was_running && std::ranges::none_of(migrations, got_a_pod);
}

}  // namespace
}  // namespace attempts

RecentAttempts::RecentAttempts(const Objects& objects) {
    for (const auto& move : objects.migrations) {
        constexpr std::chrono::hours failure_memory{24};
        const auto end = attempts::end_time(move);
        if (move.phase == "Failed" && end != WallTime{} && objects.moment - end > failure_memory) {
            continue;
        }
        by_name_[{move.meta.space.view(), move.vmi_name.view()}].migrations.push_back(&move);
    }
    for (const auto& event : objects.refusals) {
        const auto& space = event.space.empty() ? event.meta.space : event.space;
        by_name_[{space.view(), event.name.view()}].events.push_back(&event);
    }
}

const RecentAttempts::OfVmi* RecentAttempts::find(const kube::Vmi& vmi) const {
    const auto found = by_name_.find({vmi.meta.space.view(), vmi.meta.name});
    return found == by_name_.end() ? nullptr : &found->second;
}

std::string RecentAttempts::repeated_failures(const kube::Vmi& vmi) const {
    const auto* own = find(vmi);
    if (own == nullptr) {
        return {};
    }
    const auto ended = attempts::ended_of(vmi, own->migrations);
    std::size_t failures = 0;
    for (const auto& each : ended) {
        failures = each.failed ? failures + 1 : 0;
    }
    if (failures == 0) {
        return {};
    }
    const auto cause = attempts::first_line(ended.back().failure);
    if (failures == 1) {
        // Cloned nodes share their system UUID, so the next attempt is likely to fail too.
        return cause.find("migrate guest to the same host") == std::string::npos
                   ? ""
                   : "the VM's last migration failed with: " + cause;
    }
    return "the VM's last " + std::to_string(failures) + " migrations failed" +
           (cause.empty() ? "" : ", most recently with: " + cause);
}

std::string RecentAttempts::refusal(const kube::Vmi& vmi) const {
    const auto* own = find(vmi);
    if (own == nullptr || own->events.empty()) {
        return {};
    }
    auto since = vmi.creation.value_or(WallTime{});
    for (const auto& each : attempts::ended_of(vmi, own->migrations)) {
        since = each.failed ? since : std::max(since, each.at);
    }
    const kube::SeenEvent* latest = nullptr;
    for (const auto* event : own->events) {
        if (event->at >= since && (event->uid.empty() || event->uid.view() == vmi.meta.uid) &&
            (attempts::refuses_migration(*event, own->migrations) ||
             attempts::refuses_target_pod(*event, vmi, own->migrations))) {
            latest = event;
            since = event->at;
        }
    }
    return latest == nullptr ? std::string{}
                             : "KubeVirt's last attempt to migrate the VM was refused: " +
                                   attempts::first_line(latest->message.view());
}

}  // namespace scout::cluster
