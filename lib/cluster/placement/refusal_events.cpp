// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/refusal_events.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "cluster/history/migration_history.h"
#include "cluster/model/objects.h"
#include "cluster/policy/migration_numbers.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/records.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"

namespace scout::cluster {
namespace refusal_events {
namespace {

using Migrations = std::vector<const kube::Migration*>;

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
}  // namespace refusal_events

RefusalEvents::RefusalEvents(const Objects& objects) {
    for (const auto& event : objects.refusals) {
        const auto& space = event.space.empty() ? event.meta.space : event.space;
        by_name_[{space.view(), event.name.view()}].events.push_back(&event);
    }
    for (const auto& move : objects.migrations) {
        const auto found = by_name_.find({move.meta.space.view(), move.vmi_name.view()});
        if (found != by_name_.end()) {
            found->second.migrations.push_back(&move);
        }
    }
}

const kube::SeenEvent* RefusalEvents::latest(const kube::Vmi& vmi,
                                             const MigrationHistory& history) const {
    const auto found = by_name_.find({vmi.meta.space.view(), vmi.meta.name});
    if (found == by_name_.end()) {
        return nullptr;
    }
    const auto& own = found->second;
    auto since = vmi.creation.value_or(WallTime{});
    for (const auto& each : history.of(vmi.meta)) {
        since = each.outcome == Attempt::Outcome::succeeded ? std::max(since, each.ended) : since;
    }
    const kube::SeenEvent* out = nullptr;
    for (const auto* event : own.events) {
        if (event->at >= since && (event->uid.empty() || event->uid.view() == vmi.meta.uid) &&
            (refusal_events::refuses_migration(*event, own.migrations) ||
             refusal_events::refuses_target_pod(*event, vmi, own.migrations))) {
            out = event;
            since = event->at;
        }
    }
    return out;
}

}  // namespace scout::cluster
