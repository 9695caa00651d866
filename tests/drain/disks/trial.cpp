// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/disks/trial.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <boost/json/parse.hpp>

#include "cluster/guard/lookups.h"

namespace scout::drain::disk_simulation {

namespace {

/// Outside a move, KubeVirt itself lets a restart that is due outlive a stop.
bool overrules_stop(const Vm& vm) {
    return vm.record().empty() && (vm.status.start_request || !vm.runs());
}

}  // namespace

Layout layout_of(unsigned seed) {
    static constexpr std::array methods{"", "", "LiveMigrate", "LiveMigrate", "Evict"};
    static constexpr std::array strategies{"Always", "RerunOnFailure", "Manual", "running"};
    static constexpr std::array delays{50, 200, 500};
    Dice dice(seed);
    return {.update_method = dice.one_of(methods),
            .strategy = dice.one_of(strategies),
            .storage_class = dice.chance(50) ? "static" : "dynamic",
            .disks = dice.chance(60) ? 1 : dice.between(2, 3),
            .has_templates = dice.chance(40),
            .is_block = dice.chance(30),
            .max_delay = dice.one_of(delays)};
}

cluster::DiskComparison compare(Cache& cache, int now, const std::string& vm) {
    const auto dump = cache.observe(now / second).cluster;
    return cluster::compare_disks(
        cluster::guarding::Lookups(dump->objects, nullptr).subject("prod/" + vm));
}

Trial::Trial(const Layout& chosen, unsigned seed)
    : Cluster(chosen, seed), storage_class(dice.chance(20) ? "shared" : "") {
    log(fill("method '$', strategy $, class $, flag '$'",
             {layout.update_method, layout.strategy, layout.storage_class, storage_class}));
    for (const auto& [name, vm] : vms) {
        first_documents_[name] = vm.document;
    }
    const int rate = dice.between(5, 30);
    for (int i = 0; i < static_cast<int>(Fault::count); ++i) {
        const auto fault = static_cast<Fault>(i);
        if (dice.chance(fault == Fault::kills    ? 3 * rate
                        : fault == Fault::cancel ? 2 * rate
                                                 : rate)) {
            faults_.insert(fault);
            schedule(fault, dice.one_of(vms).second);
        }
    }
}

/// Most races are at the start of a move or around its switch.
void Trial::schedule(Fault fault, Vm& vm) {
    const auto action = [this, fault, &vm] { strike(fault, vm); };
    if (dice.chance(60)) {
        after(dice.between(0, dice.chance(30) ? 4 * second : 16 * second), action);
        return;
    }
    vm.on_copy = [this, &vm, action, others = vm.on_copy, is_done = false]() mutable {
        if (!std::exchange(is_done, true)) {
            others();
            after(vm.switch_time() - now + dice.between(-2 * second, second), action);
        }
    };
}

void Trial::strike(Fault fault, Vm& vm) {
    if (is_quiet_) {
        return;
    }
    if (fault == Fault::outage) {
        outage_end_ = now + dice.between(second, 15 * second);
    } else if (fault == Fault::cancel) {
        count("cancel");
        wants_cancel = true;
    } else if (fault == Fault::target_killed && vm.kill_target()) {
        count("target-killed");
    } else if (fault == Fault::target_deleted && vm.delete_target()) {
        count("target-deleted");
    } else if (fault == Fault::guest_killed && vm.end_guest(true)) {
        count("guest-killed");
        start_later(vm);
    } else if (fault == Fault::guest_powered_off && vm.end_guest(false)) {
        count("guest-powered-off");
    } else if (fault == Fault::owner_stops && !overrules_stop(vm) && vm.stop()) {
        count("owner-stops");
        stopped_.insert(vm.name);
        ever_stopped_.insert(vm.name);
        start_later(vm);
    } else if (fault == Fault::owner_restarts && vm.restart()) {
        count("owner-restarts");
        stopped_.erase(vm.name);
    } else if (fault == Fault::owner_edits) {
        edit(vm);
    }
}

void Trial::edit(Vm& vm) {
    count("owner-edits");
    vm.patch(boost::json::parse(R"({"spec":{"template":{"spec":{"hostname":"other"}}}})"));
    if (dice.chance(50)) {
        after(dice.between(second, 15 * second), [this, &vm] {
            count("owner-undoes-edit");
            vm.patch(boost::json::parse(R"({"spec":{"template":{"spec":{"hostname":null}}}})"));
        });
    }
}

void Trial::start_later(Vm& vm) {
    if (dice.chance(40)) {
        after(dice.between(3 * second, 20 * second), [this, &vm] {
            if (vm.start()) {
                count("owner-starts");
                stopped_.erase(vm.name);
            }
        });
    }
}

Host Trial::start_process() {
    const int pid = new_id();
    const std::string machine = dice.chance(5) ? "other" : "test";
    process_start_ = now;
    log("process starts on " + machine);
    return {
        .holder = {.id = std::to_string(pid), .host = machine, .machine = machine, .pid = pid},
        .is_alive = [](std::int64_t /*pid*/) { return false; },
        .emit = [this](const Event& event) { log(std::string{event.event} + ": " + event.text); }};
}

bool Trial::is_killed(bool writes) {
    if (now - process_start_ > 1200 * second) {
        harm("endless-run", "");
    }
    if (has(Fault::kills) && kills_ < 3 && dice.between(1, writes ? 20 : 300) == 1) {
        ++kills_;
        count("command-killed");
        return true;
    }
    return !harms.empty();
}

std::optional<Outcome> Trial::send(const Operation& operation) {
    if (std::holds_alternative<op::Wait>(operation)) {
        pass(second);
        return is_killed(false) ? std::nullopt : std::optional{Outcome{}};
    }
    const auto* read = std::get_if<op::ReadObjects>(&operation);
    if (has(Fault::slow_requests) && dice.chance(read == nullptr ? 25 : 3)) {
        count("slow-request");
        pass(dice.between(0, 5 * second));
    }
    pass(dice.between(1, 30));
    if (is_killed(read == nullptr)) {
        return std::nullopt;
    }
    if (now < outage_end_) {
        count("outage");
        return Outcome{.code = Outcome::Code::unavailable};
    }
    if (read != nullptr && read->kind == "Event" && has(Fault::no_events)) {
        count("no-events");
        return Outcome{.code = Outcome::Code::unauthorized};
    }
    if (read == nullptr && has(Fault::label_edits) && dice.chance(20)) {
        dice.one_of(vms).second.patch(boost::json::parse(
            fill(R"({"metadata":{"labels":{"edit":"$"}}})", {std::to_string(now)})));
    }
    auto outcome = perform(operation);
    if (has(Fault::lost_responses) && dice.chance(read == nullptr ? 20 : 2)) {
        count("response-lost");
        outcome = {.code = Outcome::Code::unavailable};
    }
    return is_killed(read == nullptr) ? std::nullopt : std::optional{std::move(outcome)};
}

/// Every other strategy but Manual would start a VM that its owner has stopped, so that one may be
/// Halted. A start then sets Always.
void Trial::check_run_state(const Vm& vm) {
    const auto& strategy = vm.spec.strategy;
    const bool is_stopped = stopped_.contains(vm.name);
    const bool is_restored =
        strategy == (layout.strategy == "running" ? "Always" : layout.strategy);
    const bool was_halted = ever_stopped_.contains(vm.name) && layout.strategy != "Manual" &&
                            strategy == (is_stopped ? "Halted" : "Always");
    if (!(is_restored || was_halted) ||
        pointer::has(vm.document, "/spec/running") != (layout.strategy == "running")) {
        harm("strategy-not-restored", vm.name);
    }
    const bool must_run = strategy == "Always" || vm.ends == 0 || vm.status.start_request;
    if (is_stopped ? vm.runs() : must_run && !vm.runs()) {
        harm(is_stopped ? "started-after-stop" : "left-down", vm.name);
    }
    if (vm.status.needs_recovery ||
        (vm.runs() && vm.status.needs_restart && !has(Fault::owner_edits))) {
        harm("condition-left", vm.name);
    }
    if (!vm.record().empty() || vm.has_open_migration() || (vm.runs() && vm.vmi.transfer)) {
        harm("move-left-open", vm.name);
    }
}

void Trial::check_claims(const Vm& vm) {
    if (vm.spec.claims != vm.newest || (vm.runs() && vm.vmi.claims != vm.newest)) {
        harm("names-wrong-claims", vm.name);
    } else if (const auto found = compare(cache, now, vm.name);
               found.state != cluster::DiskState::settled) {
        harm("false-alarm", fill("$: state $, cause $, data in '$'",
                                 {vm.name, std::to_string(static_cast<int>(found.state)),
                                  std::to_string(static_cast<int>(found.cause)),
                                  found.changes.empty() ? "" : found.changes.front().current}));
    }
    if (vm.newest.front() == vm.name + "-d0") {
        for (const char* path : {"/spec/dataVolumeTemplates", "/spec/template/spec/volumes",
                                 "/spec/updateVolumesStrategy"}) {
            if (pointer::at(vm.document, path) != pointer::at(first_documents_.at(vm.name), path)) {
                harm("spec-not-restored", path);
            }
        }
    }
}

void Trial::check_end() {
    is_quiet_ = true;
    if (!harms.empty()) {
        return;
    }
    pass(90 * second);
    for (const auto& [name, vm] : vms) {
        check_run_state(vm);
        check_claims(vm);
    }
    for (const auto& [name, claim] : storage.claims) {
        const auto role = pointer::text(claim.document, "/metadata/labels/virt-scout.io~1disk");
        if (role.empty() != (claim.content == Content::newest) || role == "new" ||
            pointer::text(claim.document, "/metadata/labels/app") != "shop") {
            harm("wrong-label", name);
        }
    }
}

}  // namespace scout::drain::disk_simulation
