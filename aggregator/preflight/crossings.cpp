// SPDX-License-Identifier: Apache-2.0
#include "aggregator/preflight/crossings.h"

#include <algorithm>
#include <array>
#include <chrono>

#include <spdlog/spdlog.h>

#include "base/logging.h"
#include "cluster/diagnosis/stuck_moves.h"
#include "cluster/model/object_references.h"
#include "kube/client/decode_text.h"
#include "migration/diagnosis/requester.h"
#include "preflight/model/snapshot.h"

namespace scout::aggregator {

using namespace std::chrono_literals;
using migration::StuckState;

Crossings::Crossings(const asio::any_io_executor& loop, Sources sources, const Clock& clock)
    : sources_(std::move(sources)), clock_(clock), alarm_(loop) {
    sources_.migrations.on_change([this](const auto& change) { take(change); });
}

void Crossings::take(const kube::Informer<kube::Migration>::Change& change) {
    const auto& move = change.now ? *change.now : *change.before;
    const Name name{move.meta.space.str(), move.vmi_name.str()};
    const bool crosses = move.annotations.find(migration::cause_annotation) == "cross-cluster" ||
                         move.phase == "Synchronizing" || move.phase == "WaitingForSync";
    if (!crosses && !vms_.contains(name)) {
        return;
    }
    auto& vm = vms_[name];
    if (!change.now) {
        vm.moves.erase(move.meta.name);
    } else if (crosses) {
        vm.moves.insert(move.meta.name);
    }
    vm.due = vm.changed = clock_.steady();
    alarm_.ring();
}

Task<> Crossings::run() {
    while (co_await alarm_.wait(1s)) {
        std::erase_if(vms_, [](const auto& each) { return each.second.moves.empty(); });
        std::size_t twice = 0;
        std::size_t stuck = 0;
        for (auto each = vms_.begin(); each != vms_.end() && sources_.elector.leads(); ++each) {
            if (each->second.due <= clock_.steady()) {
                co_await look(each->first);
            }
            if (const auto state = each->second.state) {
                ++(state == StuckState::may_run_twice ? twice : stuck);
            }
        }
        sources_.counted(twice, stuck);
    }
}

template <class T>
Task<bool> Crossings::read(kube::Target target, Result<T> (*decoder)(kube::JsonObject&),
                           std::vector<T>* into) {
    auto text = co_await sources_.client.get(std::move(target));
    auto object = kube::decode_answer(std::move(text), decoder);
    if (!object) {
        co_return object.error().error.code == Errc::not_found;
    }
    into->push_back(*std::move(object));
    co_return true;
}

Task<> Crossings::look(Name name) {
    auto& vm = vms_.at(name);
    vm.due = clock_.steady() + 5s;
    cluster::Records records;
    // The VMI before its migrations: one that runs by now is then not taken for one that ran
    // before.
    kube::Target target{kube::resources::virtual_machine_instances(), {name.first, name.second}};
    bool known = co_await read(target, &kube::decode_vmi_record, &records.vmis);
    target.resource = preflight::resource_of(preflight::Kind::vm);
    known &= co_await read(target, &cluster::decode_vm_record, &records.vms);
    const auto moves = vm.moves;
    for (const auto& move : moves) {
        target = {kube::resources::migrations(), {name.first, move}};
        known &= co_await read(target, &kube::decode_move_record, &records.moves);
    }
    if (known) {
        judge(vm, records);
    }
    for (const auto& move : records.moves) {
        if (move.send_to && !move.is_final() && !move.deletion && move.phase != "Running") {
            co_await sources_.sending(move, vm.state.has_value());
        }
    }
}

void Crossings::judge(Vm& vm, const cluster::Records& records) {
    // Whether others wait in vain, these objects alone do not tell.
    constexpr std::array told{StuckState::may_run_twice, StuckState::synchronizing,
                              StuckState::deleting, StuckState::blocked, StuckState::handed_off};
    const auto before = std::exchange(vm.state, std::nullopt);
    for (const auto& stuck : cluster::stuck_moves(records, clock_.wall())) {
        const auto move = std::ranges::find_if(
            records.moves, [&stuck](const auto& each) { return each.meta.name == stuck.move; });
        if (move == records.moves.end() || std::ranges::count(told, stuck.state) == 0) {
            continue;
        }
        vm.state = stuck.state;
        const bool twice = stuck.state == StuckState::may_run_twice;
        const auto note =
            fmt::format("{} waits for {}; {}", stuck.vmi, stuck.waiting_for, stuck.advice);
        sources_.events.record({.regarding = cluster::move_reference(
                                    move->meta.space.str(), move->meta.name, move->meta.uid),
                                .warning = true,
                                .reason = twice ? "MayRunTwice" : "CrossClusterMigrationStuck",
                                .action = "Watch",
                                .note = note});
        if (before != vm.state) {
            spdlog::log(twice ? spdlog::level::err : spdlog::level::warn,
                        "a cross-cluster migration needs attention state={} reason={}",
                        to_string(stuck.state), log_value(note));
        }
    }
    if (!vm.state && clock_.steady() > vm.changed + 1min &&
        std::ranges::all_of(records.moves, &kube::MoveRecord::is_final)) {
        vm.due = clock_.steady() + 5min;
    }
}

}  // namespace scout::aggregator
