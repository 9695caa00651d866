// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/disk_history.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/clock.h"
#include "cluster/model/disk_move_record.h"
#include "kube/json/json_pointer.h"

namespace scout::cluster::guarding {
namespace disk_history {
namespace {

namespace pointer = kube::pointer;
using Volumes = std::vector<GuestVolume>;

/// In the order in which they count within one second.
enum class Sign : std::uint8_t { started, names_claim, began, failed, succeeded, shut_down, other };

struct Occurrence {
    WallTime at;
    Sign sign = Sign::other;
    std::string_view uid;
    std::string_view host;
    std::string_view claim = {};
};

/// The messages are virt-handler's. It names a VMI's first ReadWriteOnce claim, if the eviction
/// strategy asks for a migration and no copy is pending.
Occurrence read_event(const kube::SeenEvent& event) {
    const auto text = event.message.view();
    const auto says = [text](std::string_view part) {
        return text.find(part) != std::string_view::npos;
    };
    Occurrence out{.at = event.at, .uid = event.uid.view(), .host = event.host.view()};
    if (event.reason == "Started") {
        out.sign = Sign::started;
    } else if (says("is migrating")) {
        out.sign = Sign::began;
    } else if (says("migrated to node")) {
        out.sign = Sign::succeeded;
    } else if (says("migration uid") && says(" failed")) {
        out.sign = Sign::failed;
    } else if (says("was shut down")) {
        out.sign = Sign::shut_down;
    } else if (says(": PVC ") && says(" is not shared")) {
        out.sign = Sign::names_claim;
        out.claim = text.substr(0, text.find(" is not shared"));
        out.claim.remove_prefix(out.claim.rfind(' ') + 1);
    }
    return out;
}

/// What the Events say about one VMI. A time is the epoch if there is no such Event.
struct Run {
    std::string_view uid;
    WallTime first = {};
    WallTime last = {};
    WallTime started = {};
    WallTime began = {};  ///< its last migration
    WallTime succeeded = {};
    std::string_view claim = {};   ///< the ReadWriteOnce claim that it named last
    std::string_view left = {};    ///< the one that its last successful migration left behind
    std::string_view source = {};  ///< the node of its last migration
    bool is_migrating = false;
    bool is_unfinished = false;  ///< its last migration neither succeeded nor was taken back

    void succeed(WallTime at) {
        // Both virt-handlers report a success.
        constexpr std::chrono::seconds echo{5};
        if (is_migrating || at - succeeded > echo) {
            left = is_migrating ? claim : std::string_view{};
            claim = {};
        }
        succeeded = at;
        is_migrating = is_unfinished = false;
    }

    void add(const Occurrence& each) {
        last = each.at;
        if (each.sign == Sign::started) {
            started = each.at;
        } else if (each.sign == Sign::began) {
            began = each.at;
            source = each.host;
            is_migrating = is_unfinished = true;
        } else if (each.sign == Sign::failed) {
            is_migrating = false;
            is_unfinished = is_unfinished || claim.empty();
        } else if (each.sign == Sign::shut_down && !source.empty() && each.host == source) {
            is_migrating = false;
        } else if (each.sign == Sign::succeeded) {
            succeed(each.at);
        } else if (each.sign == Sign::names_claim) {
            // The Event of the success may have been dropped.
            if (is_migrating && !claim.empty() && claim != each.claim) {
                succeed(each.at);
            }
            claim = each.claim;
            is_unfinished = false;
        }
    }
};

/// The newest comes first.
std::vector<Run> runs_of(const Subject& vm) {
    std::vector<Occurrence> all;
    for (const auto* event : vm.events) {
        auto each = all.emplace_back(read_event(*event));
        if (event->first != WallTime{} && event->first < event->at) {
            each.at = event->first;
            all.push_back(each);
        }
    }
    std::ranges::stable_sort(all, {},
                             [](const auto& each) { return std::tuple{each.at, each.sign}; });
    std::vector<Run> runs;
    for (const auto& each : all) {
        auto run = std::ranges::find(runs, each.uid, &Run::uid);
        if (run == runs.end()) {
            run = runs.insert(runs.begin(), {.uid = each.uid, .first = each.at});
        }
        run->add(each);
    }
    return runs;
}

bool has_ended(const Subject& vm, const Run& run) {
    return !run.uid.empty() &&
           (vm.vmi == nullptr || (!vm.vmi->meta.uid.empty() && vm.vmi->meta.uid != run.uid));
}

/// The end of time if it is not known.
WallTime creation_of(const VolumeClaim* claim) {
    return claim == nullptr ? WallTime::max() : claim->creation.value_or(WallTime::max());
}

DiskComparison wrong_start(DiskCause cause, std::vector<ClaimChange> changes) {
    if (changes.empty()) {
        return {};
    }
    return {.state = DiskState::wrong_start,
            .changes = std::move(changes),
            .cause = cause,
            .is_certain = false};
}

std::vector<ClaimChange> recorded_changes(const Subject& vm, const Volumes& volumes) {
    std::vector<ClaimChange> out;
    for (const auto& each : pointer::items(vm.next, recorded_copies)) {
        ClaimChange change{
            .volume = std::string{pointer::text(each, "/volumeName")},
            .current = std::string{pointer::text(each, "/sourcePVCInfo/claimName")},
            .next = std::string{pointer::text(each, "/destinationPVCInfo/claimName")}};
        if (!change.next.empty() && change.current != change.next &&
            has_claim(volumes, change.next)) {
            out.push_back(std::move(change));
        }
    }
    return out;
}

/// Whether the present guest has reached the claim by a migration.
bool has_arrived(const Subject& vm, const VolumeClaim& claim) {
    if (vm.vmi == nullptr) {
        return false;
    }
    const auto& state = vm.vmi->migration;
    return vm.vmi->creation.value_or(WallTime::max()) < creation_of(&claim) ||
           (!claim.claim.shared && state && state->completed && !state->failed);
}

/// scoutctl takes its label off a claim that the guest has reached, and leaves its annotations.
bool was_verified(const Subject& vm, const VolumeClaim& claim, const std::string& source) {
    const auto* old = vm.claim(source);
    return !is_given_up(&claim) &&
           (is_given_up(old) || (old == nullptr && !claim.labels.contains(disk_move::role_label) &&
                                 claim.annotations.find(disk_move::vm_annotation) == vm.name));
}

/// For a VM that names the destinations of its recorded copy.
DiskComparison verify_copy(const Subject& vm, const std::vector<Run>& runs,
                           const std::vector<ClaimChange>& changes) {
    const auto* claim = vm.claim(changes.front().next);
    if (claim != nullptr &&
        (has_arrived(vm, *claim) || was_verified(vm, *claim, changes.front().current))) {
        return {};
    }
    const auto created = creation_of(claim);
    auto out = wrong_start(DiskCause::half_copied, changes);
    for (const auto& run : runs) {
        if (claim == nullptr || run.last < created || !has_ended(vm, run)) {
            continue;
        }
        const bool names_old = std::ranges::count(changes, run.claim, &ClaimChange::current) > 0;
        // Only the copy can migrate a VM that has a ReadWriteOnce claim.
        if (run.is_unfinished && (names_old || !claim->claim.shared)) {
            out.is_certain = !run.is_migrating;
            return out;
        }
        if (run.succeeded >= created) {
            return {};
        }
        // Events last an hour by default, so that of a success would still be there.
        constexpr std::chrono::minutes kept{50};
        const bool ran_before =
            run.first <= created || (run.started == WallTime{} && &run == &runs.back());
        if (names_old ||
            (ran_before && std::max(vm.objects->moment, runs.front().last) - created < kept)) {
            out.cause = run.is_unfinished ? DiskCause::half_copied : DiskCause::not_copied;
            // With shared claims, the copy may be a later VMI's migration.
            const bool may_be_later = std::ranges::any_of(
                runs, [created](const Run& each) { return each.succeeded >= created; });
            if (!may_be_later || run.is_unfinished) {
                return out;
            }
        }
    }
    return {.changes = changes, .cause = DiskCause::unverified, .is_certain = false};
}

/// The claims that were created empty while the run used its own, which the VM no longer names.
std::vector<ClaimChange> successors(const Subject& vm, const Run& run, const Volumes& volumes) {
    const auto* old = vm.claim(run.claim);
    if (old == nullptr || is_given_up(old) || has_claim(volumes, run.claim)) {
        return {};
    }
    const auto after = std::max(creation_of(old), run.is_unfinished ? WallTime{} : run.started);
    std::vector<ClaimChange> out;
    for (const auto& volume : volumes) {
        const auto* claim = vm.claim(volume.claim);
        if (claim != nullptr && volume.is_written_claim() && creation_of(claim) > after &&
            (run.is_unfinished ? creation_of(claim) <= run.began
                               : creation_of(claim) <= run.last && !claim->has_source &&
                                     claim->owner_kind != "DataVolume")) {
            out.push_back(
                {.volume = volume.name, .current = std::string{run.claim}, .next = volume.claim});
        }
    }
    // The Events name only one of the old claims.
    for (auto& change : out) {
        change.volume = out.size() == 1 ? change.volume : "";
    }
    return out;
}

/// For a VM without a record of the copy.
DiskComparison follow_claims(const Subject& vm, const std::vector<Run>& runs,
                             const Volumes& volumes) {
    const bool wants_copy = pointer::text(vm.next, "/spec/updateVolumesStrategy") == "Migration";
    for (const auto& run : runs) {
        const auto left = std::ranges::find(volumes, run.left, &GuestVolume::claim);
        if (has_ended(vm, run) && left != volumes.end() && !left->is_hotplugged &&
            creation_of(vm.claim(run.left)) < run.succeeded && !is_given_up(vm.claim(run.claim))) {
            return wrong_start(DiskCause::stale,
                               {{.volume = left->name,
                                 .current = std::string{run.claim == run.left ? "" : run.claim},
                                 .next = left->claim}});
        }
        if (has_ended(vm, run) && (run.is_unfinished || wants_copy)) {
            if (auto changes = successors(vm, run, volumes); !changes.empty()) {
                return wrong_start(
                    run.is_unfinished ? DiskCause::half_copied : DiskCause::not_copied,
                    std::move(changes));
            }
        }
        if (run.succeeded != WallTime{}) {
            break;
        }
    }
    return {};
}

/// A deployment tool may name the old claim again long after scoutctl's move.
DiskComparison check_labels(const Subject& vm, const Volumes& volumes) {
    std::vector<ClaimChange> changes;
    auto cause = DiskCause::stale;
    for (const auto& volume : volumes) {
        const auto* claim = vm.claim(volume.claim);
        if (is_given_up(claim) && claim->annotations.find(disk_move::vm_annotation) == vm.name &&
            claim->annotations.find(disk_move::volume_annotation) == volume.name) {
            changes.push_back({.volume = volume.name, .current = {}, .next = volume.claim});
            if (claim->labels.find(disk_move::role_label) == disk_move::role_unused) {
                cause = DiskCause::half_copied;
            }
        }
    }
    auto out = wrong_start(cause, std::move(changes));
    out.is_labelled = !out.changes.empty();
    return out;
}

}  // namespace
}  // namespace disk_history

bool is_given_up(const VolumeClaim* claim) {
    const auto role = claim == nullptr ? std::nullopt : claim->labels.find(disk_move::role_label);
    return role == disk_move::role_old || role == disk_move::role_unused;
}

DiskComparison compare_with_past(const Subject& vm, const std::vector<GuestVolume>& volumes) {
    const auto move = open_move(vm.vm);
    if (vm.vm == nullptr || (move && *move && (*move)->phase == disk_move::Phase::finishing)) {
        return {};
    }
    const auto runs = disk_history::runs_of(vm);
    if (const auto changes = disk_history::recorded_changes(vm, volumes); !changes.empty()) {
        return disk_history::verify_copy(vm, runs, changes);
    }
    const auto out = disk_history::follow_claims(vm, runs, volumes);
    return out.state == DiskState::settled && !move ? disk_history::check_labels(vm, volumes) : out;
}

}  // namespace scout::cluster::guarding
