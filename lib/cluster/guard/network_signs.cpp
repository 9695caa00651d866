// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/network_signs.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>

#include <boost/algorithm/string/predicate.hpp>
#include <fmt/format.h>

#include "cluster/guard/subject.h"
#include "cluster/model/find_vmi.h"
#include "cluster/placement/migration_history.h"
#include "cluster/policy/migration_numbers.h"
#include "migration/diagnosis/signatures.h"

namespace scout::cluster::guarding {
namespace {

/// On a sound network, KubeVirt's abort takes a few seconds.
constexpr std::chrono::seconds abort_time{60};
constexpr std::chrono::hours sign_lifetime{24};

/// How long after its timeout the migration still ran. None if that timeout is not known.
std::optional<WallTime::duration> time_overdue(const kube::Vmi& vmi,
                                               const kube::MigrationState& state, WallTime until) {
    if (!state.start || !state.settings || state.mode == "PostCopy" ||
        std::ranges::any_of(vmi.copied_disks, &kube::CopiedDisk::claimed)) {
        return std::nullopt;
    }
    const auto limit = migration::completion_limit(settings_of(*state.settings), memory_of(vmi));
    if (limit.count() == 0 || limit > sign_lifetime) {
        return std::nullopt;
    }
    return until - *state.start - (state.mode == "Paused" ? 2 * limit : limit);
}

bool names_network(const kube::MigrationState& state) {
    migration::Evidence evidence;
    evidence.source = migration::EvidenceSource::failure_reason;
    evidence.object = migration::EvidenceObject::migration;
    evidence.message = state.failure.str();
    for (const auto& each : migration::move_signatures()) {
        if (each.pattern.match(evidence)) {
            return each.cause == migration::MoveCause::network;
        }
    }
    constexpr std::array phrases{"dial tcp",           "connection reset", "connection timed out",
                                 "connection refused", "no route to host", "network is unreachable",
                                 "broken pipe"};
    return std::ranges::any_of(phrases, [&evidence](const char* each) {
        return boost::icontains(evidence.message, each);
    });
}

void note_ended(const EndedMigration& ended, NetworkSigns& out) {
    const auto& state = *ended.state;
    const auto late = time_overdue(*ended.vmi, state, ended.ended);
    // KubeVirt's own abort can end with the message of a broken connection.
    const bool timed_out = state.abort_status == "Succeeded" && late &&
                           *late >= -std::chrono::seconds{2} && *late <= abort_time;
    if (!state.failed || timed_out) {
        out.erase(ended.vmi);
    } else if (!state.abort_requested && names_network(state)) {
        out[ended.vmi] =
            fmt::format("A migration of {} lost its connection.", full_name(ended.vmi->meta));
    } else if (late && *late > abort_time) {
        out[ended.vmi] =
            fmt::format("A migration of {} hung beyond its timeout.", full_name(ended.vmi->meta));
    }
}

}  // namespace

NetworkSigns find_network_signs(const Objects& objects) {
    NetworkSigns out;
    for (const auto& each : ended_migrations(objects)) {
        if (each.vmi != nullptr &&
            (each.ended == WallTime{} || each.ended > objects.moment - sign_lifetime)) {
            note_ended(each, out);
        }
    }
    for (const auto& vmi : objects.vmis) {
        if (vmi.migration && is_migrating(&vmi) && is_running(vmi) &&
            time_overdue(vmi, *vmi.migration, objects.moment) > abort_time) {
            out[&vmi] =
                fmt::format("The migration of {} hangs beyond its timeout.", full_name(vmi.meta));
        }
    }
    return out;
}

}  // namespace scout::cluster::guarding
