// SPDX-License-Identifier: Apache-2.0
#include "drain/run/controller.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "drain/gates.h"
#include "drain/lookup.h"
#include "drain/node_status.h"
#include "drain/run/summary.h"

namespace scout::drain {
namespace {

/// A watch can go silent without an error.
constexpr std::chrono::seconds sync_interval{30};
constexpr std::chrono::minutes credentials_timeout{5};

bool is_wait(const Decision& decision) {
    return std::holds_alternative<op::Wait>(decision.operation);
}

bool has_lost_vm(const RunState& run) {
    return std::ranges::any_of(run.fates,
                               [](const auto& each) { return each.second == Fate::lost; });
}

}  // namespace

Controller::Controller(Task task, Host host, const migration::CpuMap* map)
    : run_{.task = std::move(task), .host = std::move(host), .map = map} {}

Operation Controller::step(const Observation& seen) {
    observe(seen);
    last_ = run_.now < retry_at_ ? Decision{} : decide();
    is_idle_ = is_wait(last_);
    if (is_idle_) {
        run_.synced.clear();
        last_ = run_.now < retry_at_ ? Decision{} : disks_.next().value_or(Decision{});
    } else if (const auto* command = std::get_if<op::RunCommand>(&last_.operation)) {
        run_.emit({.event = "exec",
                   .node = command->node,
                   .text = "running the command for node " + command->node});
    }
    return last_.operation;
}

void Controller::observe(const Observation& seen) {
    const bool is_first = run_.cluster == nullptr;
    run_.now = seen.now;
    run_.wall = seen.wall;
    run_.cluster = seen.cluster;
    if (is_first) {
        run_.restart_timeout();
        run_.synced_at = seen.now;
        run_.progress =
            read_progress(run_.objects(), run_.task.upgrade, run_.task.nodes).value_or(Progress{});
    }
    losses_.observe(seen.vmi_changes);
    if (run_.is_loaded && !summary_) {
        drainer_.observe();
    }
    for (const auto& [node, code] : seen.exit_codes) {
        upgrader_.note_exit(node, code);
    }
    needs_sync_ =
        needs_sync_ || seen.is_stale || (is_idle_ && seen.now - run_.synced_at >= sync_interval);
    if (seen.is_interrupted) {
        run_.end(Ending::interrupted, "the run was interrupted; run the same command to continue");
    } else if (is_idle_ && seen.now > run_.deadline && !upgrader_.is_running()) {
        run_.end(Ending::stopped,
                 fmt::format("the time of --timeout is over{}{}; run the same command to continue",
                             run_.awaited.empty() ? "" : " while ", run_.awaited));
    }
}

void Controller::report(const Outcome& outcome, SteadyTime now) {
    using Code = Outcome::Code;
    run_.now = now;
    if (is_wait(last_)) {
        return;
    }
    const auto kind = last_.operation.index();
    const bool is_sync = std::holds_alternative<op::Sync>(last_.operation);
    const bool is_outage = outcome.code == Code::unavailable || outcome.code == Code::unauthorized;
    has_failed_sync_ = is_sync && !outcome.is_ok();
    if (is_sync && outcome.is_ok()) {
        needs_sync_ = false;
        run_.synced_at = now;
    }
    if (outcome.code != Code::unauthorized || upgrader_.is_running()) {
        refused_since_.erase(kind);
    } else if (now - refused_since_.try_emplace(kind, now).first->second > credentials_timeout) {
        run_.end(Ending::error, outcome.message + "; run the same command to continue");
    }
    const bool is_patch = std::holds_alternative<op::PatchNode>(last_.operation);
    if (is_outage || (!outcome.is_ok() && !outcome.node && (is_sync || is_patch))) {
        needs_sync_ = true;
        retry_at_ = now + std::chrono::seconds{1};
        failures_at_end_ += run_.ending && !upgrader_.is_running() && !disks_.delays_exit() ? 1 : 0;
    }
    if (is_outage) {
        run_.waiting({.text = "waiting for the API server: " + outcome.message});
        drainer_.restart_settling();
    }
    if (last_.then) {
        last_.then(outcome);
    }
}

Decision Controller::decide() {
    // A hold that cannot be released expires. Only a success must wait until it is stored.
    constexpr int max_failures = 3;
    constexpr int max_failures_after_success = 600;
    const bool has_succeeded = run_.ending && run_.ending->first == Ending::success;
    if (failures_at_end_ >= (has_succeeded ? max_failures_after_success : max_failures)) {
        return exit();
    }
    auto sync = run_.is_loaded && !summary_ ? losses_.check() : Next{};
    if (needs_sync_) {
        run_.synced.clear();
        // The records are written even while the watches fail.
        auto write = has_failed_sync_ ? store_.flush() : Next{};
        return write ? *write : run_.sync().value_or(Decision{});
    }
    auto decision = sync ? sync : store_.flush();
    while (!decision && !run_.ending) {
        decision = advance();
        timer_.measure();
        if (auto write = store_.flush()) {
            return *write;
        }
        decision = run_.ending ? Next{} : decision;
    }
    return decision ? *decision : wind_down();
}

/// The first node that exists. Its hold keeps a second upgrade out.
std::string Controller::lock_node() const {
    for (const auto& [name, record] : run_.progress.records) {
        if (find_named(run_.objects().nodes, name) != nullptr) {
            return name;
        }
    }
    return {};
}

/// Empty if it has made progress without an operation.
Next Controller::advance() {
    const auto lock = lock_node();
    const bool is_upgrade = run_.task.mode == Mode::upgrade;
    auto nodes = is_upgrade ? run_.progress.open_nodes() : run_.task.nodes;
    if (!lock.empty()) {
        nodes.insert(nodes.begin(), lock);
    }
    for (const auto& node : nodes) {
        if (auto claim = store_.claim(node)) {
            return claim;
        }
    }
    if (!run_.is_loaded) {
        return load();
    }
    drainer_.observe();
    if (!lock.empty()) {
        losses_.store(run_.record(lock), false);
    }
    for (const auto& node : nodes) {
        if (auto wait = upgrader_.await_orphan(node)) {
            return wait;
        }
    }
    disks_.adopt();
    if (disks_.has_adopted()) {
        return Decision{};
    }
    return is_upgrade ? upgrade() : run_.task.mode == Mode::drain ? drain() : undrain();
}

/// Only the records say what is done, also after another run has held the nodes.
Next Controller::load() {
    if (auto sync = run_.sync()) {
        return sync;
    }
    const auto& task = run_.task;
    auto progress = read_progress(run_.objects(), task.upgrade, task.nodes);
    if (!progress || (task.is_continued && !progress->has_begun())) {
        run_.end(progress ? Ending::stopped : Ending::error,
                 progress ? "another run has finished or undone this upgrade"
                          : progress.error().message);
        return std::nullopt;
    }
    run_.progress = std::move(*progress);
    if (task.records_stops) {
        run_.progress.may_stop.emplace(task.request.accepted_stops.begin(),
                                       task.request.accepted_stops.end());
    }
    for (auto& [name, record] : run_.progress.records) {
        take_over(name, record);
    }
    run_.is_loaded = true;
    run_.deadline = std::max(run_.deadline, run_.now + task.settings.min_return_timeout);
    if (task.mode != Mode::undrain) {
        losses_.load();
    }
    return losses_.check();
}

void Controller::take_over(const std::string& name, Record& record) {
    const auto* node = find_named(run_.objects().nodes, name);
    if (!store_.holds(name)) {
        record.holder.reset();
    }
    if (run_.task.mode == Mode::undrain) {
        record.watched.clear();
        record.returned = record.returned || !record.command;
    } else if (run_.task.mode == Mode::drain) {
        record = adopt(record, {});
    } else if (record.is_open() && !record.baseline && node != nullptr) {
        // A record of 0.8.0.
        record.baseline = baseline_of(run_.objects(), *node);
        record.disrupted = record.phase > Phase::draining;
        record.returned =
            record.phase == Phase::upgraded && !record.cordoned && !node->unschedulable;
    } else if (record.phase < Phase::upgraded) {
        record.returned = false;
    }
}

Next Controller::drain() {
    const auto& nodes = run_.task.nodes;
    for (const auto& node : nodes) {
        if (auto wait = has_begun_ ? Next{} : drainer_.pass(drainer_.query(Point::cordon, node))) {
            return wait;
        }
    }
    if (!std::exchange(has_begun_, true)) {
        for (auto& [name, record] : run_.progress.records) {
            record.phase = Phase::draining;
            record.returned = false;
            record.may_stop = run_.task.records_stops ? run_.progress.may_stop : record.may_stop;
        }
        return std::nullopt;
    }
    auto decision = drainer_.move_vms();
    for (const auto& node : nodes) {
        decision = decision ? decision : drainer_.evict_pods(node);
    }
    if (decision = decision ? decision : drainer_.pass(drainer_.query(Point::succeed, {}));
        decision) {
        return decision;
    }
    succeed();
    for (auto& [name, record] : run_.progress.records) {
        record.may_stop.reset();
        record.watched.clear();
        record.ended.clear();
        record.lost.clear();
        if (find_named(run_.objects().nodes, name) == nullptr) {
            run_.note(name,
                      fmt::format(
                          "node {} was deleted with its record, so start its stopped VMs yourself",
                          name));
        }
    }
    return std::nullopt;
}

Next Controller::undrain() {
    Next decision;
    for (auto& [name, record] : run_.progress.records) {
        record.returned = true;
        auto start = decision && !is_wait(*decision) ? Next{} : starter_.next(name);
        decision = start ? start : decision;
    }
    Names undone;
    for (auto& [name, record] : run_.progress.records) {
        const auto* node = store_.node(name);
        const bool is_cordoned = node != nullptr && node->unschedulable && !record.cordoned;
        const bool moves_back =
            run_.task.settings.moves_back && !record.moved.empty() && node != nullptr;
        if (is_cordoned) {
            run_.note(name, fmt::format(
                                "node {} stays cordoned, because somebody else cordoned it{}", name,
                                moves_back ? ". No VM can move back until you uncordon it" : ""));
        } else if (moves_back && !decision) {
            decision = drainer_.move_back(name);
            record.moved.resize(decision ? record.moved.size() : 0);
        }
        if (record.stopped.empty() && !(is_cordoned && moves_back) && !disks_.has_left_open(name)) {
            undone.insert(name);
        }
    }
    decision = decision ? decision : drainer_.pass(drainer_.query(Point::succeed, {}));
    if (decision = decision ? decision : store_.remove_checkpoints(undone); decision) {
        return decision;
    }
    if (undone.size() < run_.task.nodes.size()) {
        run_.end(Ending::stopped, "the run is not complete; run the same command to continue");
    }
    succeed();
    for (const auto& name : undone) {
        run_.record(name) = {.cordoned = run_.record(name).cordoned, .returned = true};
        store_.release(name);
    }
    return std::nullopt;
}

Next Controller::upgrade() {
    if (auto decision = upgrader_.handle_failure()) {
        return decision;
    }
    const auto open = run_.progress.open_nodes();
    if (run_.is_window_over) {
        return end_window();
    }
    if (open.empty()) {
        return run_.nodes_in(Phase::waiting).empty() ? finish_upgrade() : chooser_.next();
    }
    Next wait;
    for (const auto& node : open) {
        auto decision = upgrader_.next(node);
        if (decision && !is_wait(*decision)) {
            return decision;
        }
        if (run_.record(node).phase == Phase::done && node != lock_node()) {
            store_.release(node);
        }
        wait = decision ? decision : wait;
    }
    auto decision = drainer_.move_vms();
    return decision ? decision : wait;
}

/// The first node's record goes last, so that no node looks as if it were still to do.
Next Controller::finish_upgrade() {
    const auto lock = lock_node();
    if (run_.nodes_in(Phase::finished).empty()) {
        if (auto decision = drainer_.pass(drainer_.query(Point::succeed, {}))) {
            return decision;
        }
    }
    Names nodes;
    for (auto& [name, record] : run_.progress.records) {
        nodes.insert(name);
        if (name == lock) {
            record.phase = Phase::finished;
        } else {
            store_.release(name);
        }
    }
    auto decision = store_.flush();
    decision = decision ? decision : store_.remove_records();
    decision = decision ? decision : store_.remove_checkpoints(nodes);
    if (decision = decision ? decision : drainer_.pass(drainer_.query(Point::succeed, {}));
        decision) {
        return decision;
    }
    succeed();
    if (!lock.empty()) {
        run_.record(lock) = adopt(run_.record(lock), {});
        store_.release(lock);
    }
    return std::nullopt;
}

/// The watch of the VMs ends with the window. By the next one, owners have restarted some of them,
/// and the Events that tell this from a loss have expired.
Next Controller::end_window() {
    auto decision = drainer_.pass(drainer_.query(Point::end_window, {}));
    if (!decision && has_lost_vm(run_)) {
        run_.end(Ending::stopped, "the window has ended, and the run has lost VMs");
    } else if (decision = decision ? decision : store_.forget_vms(); decision) {
        return decision;
    } else {
        summary_ = summary_of(run_);
    }
    for (const auto& each : ask_gates(drainer_.query(Point::succeed, {}))) {
        run_.note({}, "warning: " + each.text);
    }
    timer_.end_run();
    return std::nullopt;
}

void Controller::succeed() {
    summary_ = summary_of(run_);
    if (has_lost_vm(run_)) {
        run_.end(Ending::stopped, "the run is complete, but it has lost VMs");
    }
    run_.end(Ending::success, success_text(run_));
}

/// A signal does not end the wait for a command, which may be half-way through the node's upgrade.
Decision Controller::wind_down() {
    upgrader_.cancel_start();
    const bool has_loss = has_lost_vm(run_);
    if (auto withdrawal =
            has_loss && mover() != nullptr ? drainer_.mover()->withdraw_pending() : Next{}) {
        return *withdrawal;
    }
    if (upgrader_.is_running()) {
        run_.waiting({.text = "waiting for the command to end"});
        return {};
    }
    disks_.adopt();
    if (disks_.delays_exit()) {
        return {};
    }
    if (const auto lock = lock_node(); run_.is_loaded && !summary_ && store_.holds(lock)) {
        losses_.store(run_.record(lock), true);
    }
    store_.release_all();
    const auto write = store_.flush();
    return write ? *write : exit();
}

Decision Controller::exit() {
    const auto [how, text] = run_.ending.value_or(std::pair{Ending::error, std::string{}});
    if (mover() != nullptr) {
        drainer_.mover()->report_left();
    }
    starter_.report_left();
    disks_.report_left();
    if (run_.is_loaded) {
        run_.emit(summary_ ? *summary_ : summary_of(run_));
    }
    Event last{.event = "finished", .text = text, .more = {{"exitCode", static_cast<int>(how)}}};
    if (!run_.ending_code.empty()) {
        last.more["reason"] = run_.ending_code;
    }
    run_.emit(last);
    return {.operation = op::Exit{.code = static_cast<int>(how)}};
}

}  // namespace scout::drain
