// SPDX-License-Identifier: Apache-2.0
#include "drain/disks/evidence.h"

#include <algorithm>
#include <optional>
#include <string_view>

#include "kube/json/timestamps.h"

namespace scout::drain::disks {
namespace {

/// Whether the VMI's migrationState is of this move. An earlier one that succeeded ended on the
/// source node.
bool has_attempt(const View& view, const Record& record) {
    const auto& state = at(view.vmi, "/status/migrationState");
    return has(state, "/targetNode") && text(state, "/targetNode") != record.source &&
           (record.arrived.empty() || text(state, "/endTimestamp") != record.arrived);
}

bool is_post_copy(const View& view, const Record& record) {
    return has_attempt(view, record) && text(view.vmi, "/status/migrationState/mode") == "PostCopy";
}

bool target_was_ready(const View& view, const Record& record) {
    return has_attempt(view, record) &&
           has(view.vmi, "/status/migrationState/targetNodeDomainReadyTimestamp");
}

Side by_vmi(const View& view, const Record& record) {
    const auto node = text(view.vmi, "/status/nodeName");
    if (!node.empty() && node != record.source) {
        return view.launcher().is_null() ? view.vmi_side(record)
                                         : pod_side(view.launcher(), record);
    }
    if (target_was_ready(view, record)) {
        return Side::new_claims;
    }
    // A launcher whose guest has migrated away ends with success, and a guest that has arrived
    // keeps its new launcher running.
    const bool source_died = text(view.launcher(), "/status/phase") == "Failed" &&
                             std::ranges::all_of(view.pods, is_final) && !is_deleted(view.vmi);
    const bool never_began =
        !has(view.vmi, "/status/migrationState/startTimestamp") && !is_deleted(view.vmi);
    const bool powered_off = text(view.vmi, "/status/phase") == "Succeeded";
    return !is_post_copy(view, record) &&
                   (has_stayed(view, record) || source_died || never_began || powered_off)
               ? Side::old_claims
               : Side::unknown;
}

/// When virt-handler last posted such an Event during this move.
std::optional<WallTime> last_event(const View& view, const Record& record, bool on_source,
                                   std::string_view reason, std::string_view words) {
    std::optional<WallTime> out;
    for (const auto& event : view.events) {
        const auto host = text(event, "/source/host");
        const auto time = kube::parse_time(text(event, "/lastTimestamp"));
        if (!host.empty() && (host == record.source) == on_source &&
            text(event, "/reason") == reason && time > kube::parse_time(record.arrived) &&
            text(event, "/message").find(words) != std::string_view::npos) {
            out = std::max(out, time);
        }
    }
    return out;
}

Side by_events(const View& view, const Record& record) {
    if (last_event(view, record, false, "Migrated", "migrated to node") ||
        last_event(view, record, false, "Stopped", "")) {
        return Side::new_claims;
    }
    // "Crashed" proves nothing: the source also says so of a domain that has left.
    const auto last_attempt = std::max(last_event(view, record, true, "Migrating", ""),
                                       last_event(view, record, false, "PreparingTarget", ""));
    const bool ended_on_source =
        last_event(view, record, true, "Stopped", "was shut down") ||
        last_event(view, record, true, "Migrated", "domain is not running") > last_attempt;
    return ended_on_source && !is_post_copy(view, record) ? Side::old_claims : Side::unknown;
}

/// The VM keeps its last VMI's conditions. Under Manual, no other VMI starts while it has
/// VolumesChange, and only a finished copy removes that.
bool vm_shows_success(const View& view, const Record& record) {
    const auto copied = items(at(view.vm, vm_copy_state), "/migratedVolumes");
    return record.accepted && !view.has_vmi_of(record) &&
           view.vm_side(record) == Side::new_claims &&
           condition(view.vm, "VolumesChange").is_null() &&
           !has_condition(view.vm, "ManualRecoveryRequired") &&
           std::ranges::all_of(record.disks, [copied](const Disk& disk) {
               return !find_by(copied, "/destinationPVCInfo/claimName", disk.new_claim).is_null();
           });
}

}  // namespace

bool is_switching(const View& view, const Record& record) {
    return target_was_ready(view, record) || is_post_copy(view, record);
}

bool has_stayed(const View& view, const Record& record) {
    const auto& state = at(view.vmi, "/status/migrationState");
    const auto reason = text(state, "/failureReason");
    // That one reason is virt-controller's, which does not know where the guest was.
    const bool source_reported = (!reason.empty() && reason != "Target pod is down") ||
                                 text(state, "/abortStatus") == "Succeeded";
    return !has_attempt(view, record) ||
           (is_true(state, "/failed") && source_reported && !is_switching(view, record));
}

Side good_claims(const View& view, const Record& record) {
    if (record.phase == Phase::holding) {
        return Side::old_claims;
    }
    if (record.chosen || record.good == Side::new_claims) {
        return record.good;
    }
    for (const auto side : {view.has_vmi_of(record) ? by_vmi(view, record) : Side::unknown,
                            by_events(view, record)}) {
        if (side != Side::unknown) {
            return side;
        }
    }
    if (std::ranges::any_of(record.disks, [&view](const Disk& disk) {
            return text(view.claim(disk.new_claim), "/status/phase") == "Pending";
        })) {
        return Side::old_claims;
    }
    const bool revert_was_ignored = record.phase == Phase::reverting && record.accepted &&
                                    has_condition(view.vm, "RestartRequired");
    if (record.good == Side::old_claims && !revert_was_ignored && !is_post_copy(view, record)) {
        return Side::old_claims;
    }
    return vm_shows_success(view, record) ? Side::new_claims : Side::unknown;
}

}  // namespace scout::drain::disks
