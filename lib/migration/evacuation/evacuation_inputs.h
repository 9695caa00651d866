// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "migration/evacuation/evacuation_types.h"

namespace scout::migration::evacuation {

/// The uncached read of the VMI. Watches can lag, so nothing is requested before it is done.
enum class Reading : std::uint8_t { pending, failed, done, not_found };

/// What an evacuation has observed, and the deadlines that follow from it.
struct Inputs {
    EvacuationSettings settings;
    SteadyTime leader_seen_at;
    bool leader_connected = true;
    SteadyTime stop_began{};
    LauncherFacts launcher;
    Outlook forecast;
    Reading reading = Reading::pending;
    std::optional<VmiFacts> vmi;
    std::vector<MoveFacts> migrations;
    bool migrations_stale = true;
    std::string tracked;  ///< the name of the current attempt's migration

    [[nodiscard]] SteadyTime killed_at() const { return stop_began + forecast.budget.ends; }
    [[nodiscard]] auto reserve() const { return forecast.reserve.value_or(settings.reserve); }
    [[nodiscard]] SteadyTime stop_by() const { return killed_at() - reserve(); }
    [[nodiscard]] SteadyTime cancel_at() const { return stop_by() - forecast.abort_time; }
    [[nodiscard]] SteadyTime leader_deadline() const { return leader_seen_at + settings.patience; }

    [[nodiscard]] bool is_fresh() const { return reading == Reading::done && !migrations_stale; }
    [[nodiscard]] bool is_marked() const { return vmi && vmi->marked_node == settings.node; }
    [[nodiscard]] bool has_any_mark() const { return vmi && !vmi->marked_node.empty(); }
    [[nodiscard]] bool is_migratable() const { return vmi && vmi->is_to_be_moved(); }
    [[nodiscard]] bool source_is(SourceNode source) const { return vmi && vmi->source == source; }
    [[nodiscard]] bool is_deleted() const {
        return reading == Reading::not_found || (vmi && vmi->deleting);
    }

    [[nodiscard]] const MoveFacts* find(const std::string& name) const {
        const auto found = std::ranges::find(migrations, name, &MoveFacts::name);
        return found == migrations.end() ? nullptr : &*found;
    }
    /// The unfinished migration. KubeVirt admits two if they are created at the same moment.
    [[nodiscard]] const MoveFacts* active() const {
        if (const auto* own = find(tracked); own != nullptr && !own->is_final()) {
            return own;
        }
        const auto found = std::ranges::find_if_not(migrations, &MoveFacts::is_final);
        return found == migrations.end() ? nullptr : &*found;
    }
    [[nodiscard]] bool has_succeeded() const {
        return find(tracked) != nullptr && find(tracked)->phase == MovePhase::succeeded;
    }
    /// The tracked migration may be the one that brought the guest here. An uncached read tells.
    [[nodiscard]] bool looks_incoming() const {
        return has_succeeded() && launcher.alive && !launcher.migrating;
    }
    [[nodiscard]] bool has_reached(MovePhase phase) const {
        return active() != nullptr && active()->phase >= phase;
    }
    [[nodiscard]] bool is_copying() const {
        return launcher.migrating || has_reached(MovePhase::running);
    }
    [[nodiscard]] bool is_handed_off() const {
        return launcher.migrating || has_reached(MovePhase::prepared);
    }
    [[nodiscard]] bool is_backing_off() const {
        return active() != nullptr && active()->phase == MovePhase::pending && active()->backs_off;
    }
};

using Command = std::optional<EvacuationOrder>;

[[nodiscard]] inline Command command(EvacuationStep step, const std::string& object = {}) {
    return EvacuationOrder{.step = step, .object = object};
}

}  // namespace scout::migration::evacuation
