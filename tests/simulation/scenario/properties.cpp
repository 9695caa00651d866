// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/properties.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <boost/describe/enum_to_string.hpp>
#include <fmt/format.h>

namespace scout::simulation {
namespace {

// The promises of docs/design/evacuation.md.
constexpr std::chrono::seconds guest_reserve{10};
constexpr std::chrono::seconds abort_reserve{3};
constexpr std::chrono::seconds longest_lease{15};
constexpr std::chrono::seconds result_wait{10};
constexpr std::chrono::seconds reconnect_wait{12};
constexpr std::chrono::seconds unanswered_hook{3};
/// What a guest can lose under a cap: an unanswered hook, and its calls to libvirt.
constexpr Duration hook_delay = unanswered_hook + Duration{500};
/// Agents and hooks poll once a second.
constexpr std::chrono::seconds tolerance{2};

}  // namespace

std::string to_string(const Violation& violation) {
    return fmt::format("{} at {:.3f} s: {}",
                       boost::describe::enum_to_string(violation.property, "?"),
                       std::chrono::duration<double>{violation.at}.count(), violation.text);
}

Duration Properties::Stop::deadline() const {
    return std::max<Duration>(kill_at - reserve, began + unanswered_hook);
}

void Properties::check(const Event& event) {
    now_ = event.at;
    check_holds();
    outages_.add(event);
    check_takeover(event);
    require(event.what != Happened::request_refused || install_ != Install::observing,
            Property::observe_is_inert, event.object, "had a request refused");
    if (event.what == Happened::guest_killed && !vms_[event.vm].post_copy_since) {
        killed_.emplace(event.vm, now_);
    }
    if (!event.vm.empty()) {
        check_vm(event, vms_[event.vm]);
        check_migration(event, vms_[event.vm]);
    }
    if (const auto stop = stops_.find(event.object); stop != stops_.end()) {
        check_stop(event, stop->second);
    }
}

void Properties::check_settled(Duration now, const std::vector<std::string>& leftovers) {
    now_ = now;
    check_holds();
    for (const auto& leftover : leftovers) {
        require(false, Property::settles, leftover, "remains");
    }
    require(is_idle(), Property::settles, "a stop or a migration", "has not ended");
}

bool Properties::is_idle() const {
    return std::ranges::none_of(stops_, [](const auto& stop) { return stop.second.open; }) &&
           std::ranges::all_of(vms_, [](const auto& vm) { return vm.second.migrations.empty(); });
}

void Properties::check_holds() {
    for (const auto& [pod, stop] : stops_) {
        if (stop.open && stop.hook_runs && now_ > stop.deadline() + tolerance) {
            require(vms_[stop.vm].post_copy_since.has_value(), Property::hold_ends, stop.vm,
                    "was held by its hook past the deadline");
        }
    }
}

void Properties::check_vm(const Event& event, Vm& vm) {
    switch (event.what) {
        case Happened::stop_began:
            stops_.try_emplace(
                event.object,
                Stop{.vm = event.vm,
                     .node = event.node,
                     .began = now_,
                     .kill_at = now_ + event.span,
                     .reserve = install_ == Install::current ? vm.grace : guest_reserve,
                     .copied_before = vm.copying});
            vm.evacuated = false;
            break;
        case Happened::stop_requested:
            vm.safe = false;
            break;
        case Happened::guest_arrived:
            note_arrival(event.vm, vm);
            break;
        case Happened::must_survive:
            vm.must_survive = true;
            break;
        case Happened::vmi_deleted:
        case Happened::guest_crashed:
            vm.doomed = true;
            break;
        case Happened::power_button:
        case Happened::guest_shut_down:
        case Happened::guest_killed:
        case Happened::vmi_ended:
            require(vm.doomed || (!vm.safe && !vm.post_copy_since) ||
                        (vm.shuts_down && event.what != Happened::guest_killed),
                    Property::guest_survives, event.vm,
                    "was lost in a pod that the scenario did not stop");
            require(!vm.must_survive, Property::quiet_saves, event.vm, "fits, but was not saved");
            vm.shuts_down = vm.shuts_down || event.what == Happened::power_button;
            break;
        default:
            break;
    }
}

void Properties::note_arrival(const std::string& name, Vm& vm) {
    vm.safe = true;
    vm.post_copy_since.reset();
    for (auto& [pod, stop] : stops_) {
        if (stop.vm == name && std::exchange(stop.open, false)) {
            stop.arrived = now_;
            vm.evacuated = true;
        }
    }
}

void Properties::check_migration(const Event& event, Vm& vm) {
    switch (event.what) {
        case Happened::migration_created:
            require(vm.migrations.empty(), Property::one_migration, event.vm,
                    "has two unfinished migrations");
            require(!vm.evacuated || vm.doomed || vm.shuts_down || event.detail == "user",
                    Property::one_migration, event.vm, "is migrated without need");
            vm.migrations.insert(event.object);
            break;
        case Happened::handed_off:
            vm.handed_off = true;
            break;
        case Happened::copy_started:
        case Happened::copy_failed:
        case Happened::copy_aborted:
        case Happened::guest_arrived:
            vm.copying = event.what == Happened::copy_started;
            break;
        case Happened::post_copy_started:
            vm.post_copy_since = now_;
            break;
        case Happened::migration_ended:
            vm.migrations.erase(event.object);
            break;
        default:
            break;
    }
}

void Properties::check_stop(const Event& event, Stop& stop) {
    switch (event.what) {
        case Happened::hook_lapsed:
            check_lapse(stop);
            [[fallthrough]];
        case Happened::hook_started:
        case Happened::hook_released:
            stop.hook_runs = event.what == Happened::hook_started;
            stop.hooked = stop.hooked || stop.hook_runs;
            break;
        case Happened::sigterm:
            stop.kill_at = std::min(stop.kill_at, now_ + event.span);
            break;
        case Happened::veto:
            require(
                now_ <= stop.deadline() + tolerance || !stop.open || vms_[stop.vm].post_copy_since,
                Property::hold_ends, stop.vm, "was held by a veto past the deadline");
            break;
        case Happened::power_button:
        case Happened::guest_killed:
            check_shutdown(event, stop);
            stop.open = stop.open && event.what == Happened::power_button;
            break;
        case Happened::guest_shut_down:
        case Happened::guest_crashed:
            stop.open = false;
            break;
        case Happened::reported:
            check_report(event, stop);
            break;
        default:
            break;
    }
}

void Properties::check_shutdown(const Event& event, Stop& stop) {
    const bool first = !std::exchange(stop.judged, true);
    const bool killed = event.what == Happened::guest_killed;
    if (install_ != Install::current) {
        require(!killed && (!first || now_ <= stop.deadline() + tolerance),
                Property::shutdown_in_time, stop.vm,
                killed ? "was killed" : "was asked to shut down too late");
    } else if (auto& vm = vms_[stop.vm];
               first && stop.hooked && !stop.copied_before && !vm.post_copy_since) {
        const bool got_grace = !killed && now_ + vm.grace <= stop.kill_at;
        vm.got_whole_cap = !killed && !got_grace && now_ <= stop.began + hook_delay;
        require(got_grace || vm.got_whole_cap, unless_alone(Property::whole_grace), stop.vm,
                "got less than its grace period");
    }
}

void Properties::check_loss(const std::string& vm) {
    now_ = killed_.at(vm);
    require(vms_[vm].got_whole_cap, unless_alone(Property::never_worse), vm,
            "was killed, but not on stock KubeVirt");
}

Property Properties::unless_alone(Property property) const {
    const bool alone =
        std::ranges::count(outages_.faults(), Action::kill_scout, &Outages::Fault::action) > 0;
    return alone ? Property::ends_alone : property;
}

/// The lease that the agent wrote before its first fault must have been as long as the hold allows.
void Properties::check_lapse(const Stop& stop) {
    const auto faults = outages_.of_agent(stop.node);
    const auto last_write = (faults.empty() ? now_ : faults.front().began) - tolerance;
    const auto& post_copy = vms_[stop.vm].post_copy_since;
    auto hold_end = post_copy && *post_copy < last_write ? stop.kill_at : stop.deadline();
    Duration lease = longest_lease;
    if (install_ == Install::current) {
        hold_end = std::min<Duration>(stop.deadline() - abort_reserve, stop.reported_cancel_at);
        // The agent arms the hook once it knows the stop's cause.
        lease = last_write > stop.began + 2 * unanswered_hook ? stop.kill_at : lease;
    }
    require(!stop.open || stop.reported != "moving" || stop.moving_since > last_write ||
                now_ >= std::min(last_write + lease, hold_end - tolerance),
            Property::hold_lasts, stop.vm, "lost its hold to a short stall of the agent");
}

void Properties::check_report(const Event& event, Stop& stop) {
    const auto before = std::exchange(stop.reported, event.detail);
    if (event.detail == "moving" && !stop.moving_since) {
        stop.moving_since = now_;
    }
    stop.reported_cancel_at = std::min(stop.reported_cancel_at, now_ + event.span);
    const auto& vm = vms_[stop.vm];
    require(event.detail != "moved" || stop.arrived || vm.post_copy_since, Property::true_reports,
            stop.vm, "was reported as migrated, but is not");
    const bool awaits_result =
        before == "moving" && !vm.doomed && !vm.shuts_down && stop.arrived &&
        now_ + tolerance < std::min(*stop.arrived + result_wait, stop.deadline() - abort_reserve);
    // Otherwise the report may be an old decision that was delivered late.
    const auto delays_reports = [](const auto& fault) {
        return lane_of(fault.action) <= Lane::api;
    };
    if (awaits_result && std::ranges::none_of(outages_.faults(), delays_reports)) {
        require(event.detail != "released", Property::true_reports, stop.vm,
                "has migrated, but was reported as stopped");
        require(event.detail != "moving" || event.span >= Duration{0}, Property::true_reports,
                stop.vm, "has migrated in time, but was reported as overdue");
    }
}

/// While agents reconnect, a new leader deals only with migrations that can block a shutdown.
void Properties::check_takeover(const Event& event) {
    if (now_ + tolerance >= outages_.leader_since() + reconnect_wait) {
        return;
    }
    if (event.what == Happened::events_read) {
        require(vms_[event.vm].handed_off, Property::calm_takeover, event.vm,
                "only waits, but the new leader read its Events");
    } else if (event.what == Happened::node_excluded && outages_.of_agent(event.node).empty()) {
        const bool blocked = std::ranges::any_of(stops_, [this, &event](const auto& each) {
            const auto& stop = each.second;
            return stop.node == event.node && vms_[stop.vm].handed_off &&
                   now_ + tolerance >= stop.reported_cancel_at;
        });
        require(blocked, Property::calm_takeover, event.node,
                "was excluded before its agent could reconnect");
    }
}

void Properties::require(bool holds, Property property, const std::string& subject,
                         const char* otherwise) {
    // Without protection, guests are lost as on stock KubeVirt.
    const bool applies = install_ != Install::observing || property == Property::observe_is_inert;
    if (applies && !holds && !violation_) {
        violation_ = Violation{.property = property, .at = now_, .text = subject + " " + otherwise};
    }
}

}  // namespace scout::simulation
