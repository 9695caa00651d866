// SPDX-License-Identifier: Apache-2.0
#include "drain/run/mover.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/digest.h"
#include "base/text/byte_text.h"
#include "base/text/shell_word.h"
#include "cluster/guard/guard.h"
#include "cluster/migrate/move_progress.h"
#include "cluster/model/find_vmi.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "drain/gates.h"
#include "drain/lookup.h"
#include "drain/open_moves.h"
#include "drain/plan_review.h"
#include "drain/stop_review.h"
#include "migration/diagnosis/action_commands.h"

namespace scout::drain {
namespace {

constexpr std::chrono::seconds watch_lag{15};           // after which a change must have been seen
constexpr std::chrono::seconds scheduling_timeout{15};  // KubeVirt itself waits for 300 s
constexpr std::chrono::seconds job_retry{3};
constexpr std::chrono::seconds plan_interval{2};
constexpr std::chrono::seconds assess_interval{15};

bool is_from_drain(const kube::Migration& migration) {
    return migration.annotations.contains(migration_annotation);
}

std::string migration_of(const Mover::Job& job) {
    return fmt::format("{}/{}", split_name(job.vm.vmi).first, job.migration);
}

/// Two runs that overlap choose the same name, so the API server accepts only one migration.
std::string migration_name(const cluster::Objects& objects, const kube::ObjectMeta& vmi,
                           int failures) {
    constexpr std::size_t digits = 10;
    for (int number = failures + 1;; ++number) {
        auto name =
            fmt::format("scoutctl-drain-{}-{}", sha256_hex(vmi.uid).substr(0, digits), number);
        if (find_named(objects.migrations, vmi.space.str() + "/" + name) == nullptr) {
            return name;
        }
    }
}

bool is_evacuated(const cluster::Objects& objects, const kube::Vmi& vmi) {
    const auto* kubevirt = cluster::kubevirt_in_force(objects.kubevirts);
    const auto custom = kubevirt == nullptr ? "" : kubevirt->migrations.node_drain_taint.view();
    const auto is_drain_taint = [custom](const kube::Taint& taint) {
        return taint.key == (custom.empty() ? "kubevirt.io/drain" : custom) &&
               taint.effect == "NoSchedule";
    };
    const auto* node = find_named(objects.nodes, vmi.node.view());
    return vmi.evacuation_node == vmi.node ||
           (node != nullptr && std::ranges::any_of(node->taints, is_drain_taint));
}

op::Sync objects_of_vm(const cluster::Dump& dump, const std::string& vm) {
    op::Sync out{.vmis = {vm}, .vms = {vm}};
    if (const auto* vmi = find_named(dump.records.vmis, vm)) {
        for (const auto& volume : vmi->volumes) {
            if (!volume.claim.empty()) {
                out.claims.push_back(vmi->meta.space.str() + "/" + volume.claim.str());
            }
        }
    }
    return out;
}

}  // namespace

Mover::Running Mover::running_migrations(const cluster::Objects& objects) {
    Running running;
    for (const auto& each : objects.migrations) {
        if (!each.is_final()) {
            running.emplace(each.meta.space.str() + "/" + each.vmi_name.str(), &each);
        }
    }
    return running;
}

Next Mover::next() {
    const auto running = running_migrations(run_->objects());
    for (auto& job : jobs_) {
        check_disk_move(job);
    }
    // Its slot and its source's resources are free only when the migration has ended too.
    done_ += std::erase_if(jobs_, [this, &running](const Job& job) {
        return !job.is_copying && !running.contains(job.vm.vmi) && has_left(job);
    });
    if ((needs_plan_ || is_waiting_) &&
        (!planned_at_ || run_->now - *planned_at_ >= plan_interval)) {
        if (auto sync = needs_plan_ ? run_->sync() : Next{}) {
            return sync;
        }
        plan_again();
    }
    for (auto& job : jobs_) {
        if (auto decision = advance(job, running)) {
            return decision;
        }
    }
    return jobs_.empty() ? without_jobs() : Decision{};
}

Result<Plan> Mover::make_plan() const {
    if (run_->task.mode == Mode::undrain) {
        Names vms;
        std::ranges::set_difference(run_->record(nodes_.front()).moved, given_up_,
                                    std::inserter(vms, vms.end()));
        return plan_return(run_->objects(), nodes_.front(), vms, run_->map);
    }
    auto request = run_->task.request;
    request.later_at_once = 0;
    if (run_->task.mode == Mode::upgrade) {
        set_remaining_nodes(run_->progress, run_->objects(), request);
    }
    request.nodes = nodes_;
    request.failed_targets = failed_targets_;
    request.given_up = given_up_;
    return plan_drain(run_->objects(), request, run_->map);
}

void Mover::plan_again() {
    auto plan = make_plan();
    if (!plan) {
        run_->end(Ending::error, plan.error().message);
        return;
    }
    // What is under way goes on as it was planned.
    std::erase_if(jobs_, [](const Job& job) {
        return job.migration.empty() && !job.is_stopping && !job.is_copying;
    });
    unmovable_.clear();
    for (auto& vm : plan->steps.front().vms) {
        if (std::ranges::any_of(jobs_, [&vm](const Job& job) { return job.vm.vmi == vm.vmi; })) {
            continue;
        }
        if (vm.action == Action::unmovable || given_up_.contains(vm.vmi)) {
            unmovable_.push_back(std::move(vm));
        } else if (vm.action != Action::skip) {
            add_job(std::move(vm));
        }
    }
    needs_plan_ = is_waiting_ = false;
    is_settling_ = plan->is_settling;
    planned_at_ = run_->now;
}

void Mover::add_job(PlannedVm vm) {
    const auto* vmi = find_named(run_->objects().vmis, vm.vmi);
    if (run_->task.mode == Mode::undrain) {
        losses_->watch(nodes_.front(), *vmi);
    } else if (vmi->node == vm.node && (vm.target || vm.action == Action::wait)) {
        // For --move-back, also if KubeVirt migrates it.
        auto& moved = run_->record(vm.node).moved;
        if (std::ranges::count(moved, vm.vmi) == 0) {
            moved.insert(std::ranges::lower_bound(moved, vm.vmi), vm.vmi);
        }
    }
    if (vm.moves_disks && std::ranges::count(run_->record(vm.node).disk_moves, vm.vmi) == 0) {
        run_->record(vm.node).disk_moves.push_back(vm.vmi);
    }
    jobs_.push_back({.vm = std::move(vm), .uid = vmi->meta.uid, .since = run_->now});
    blocked_at_.reset();
}

/// It gives a VM up only on a plan from fresh objects, and only if no capacity is about to return.
Next Mover::without_jobs() {
    if (unmovable_.empty() && planned_at_) {
        return std::nullopt;
    }
    const auto since = blocked_at_.value_or(run_->now);
    blocked_at_ = since;
    const auto may_pass = [this, since](const PlannedVm& vm) {
        return !given_up_.contains(vm.vmi) &&
               (is_transient(vm, run_->task.request) || run_->has_returning_node() ||
                (is_settling_ && run_->now - since < settling_time));
    };
    if (std::ranges::none_of(unmovable_, may_pass)) {
        if (auto sync = run_->sync()) {
            return sync;
        }
        plan_again();
    }
    const auto vm = std::ranges::find_if(unmovable_, may_pass);
    if (vm != unmovable_.end()) {
        is_waiting_ = true;
        waiting(*vm, fmt::format("waiting until {} can leave: {}", vm->vmi, why_left(*vm)));
    }
    return jobs_.empty() && vm == unmovable_.end() && !run_->ending ? Next{} : Decision{};
}

bool Mover::has_left(const Job& job) {
    const auto& vm = job.vm;
    const auto* vmi = find_named(run_->objects().vmis, vm.vmi);
    const bool has_ended =
        vmi == nullptr || vmi->meta.uid != job.uid || kube::is_final_phase(vmi->phase.view());
    if (!has_ended && (vmi->node == vm.node || vmi->node.empty())) {
        return false;
    }
    if (has_ended && job.is_stopping) {
        run_->emit(
            {.event = "stopped", .node = vm.node, .vmi = vm.vmi, .text = vm.vmi + " is stopped"});
    }
    // Another target than the planned one may hold the capacity of a VM that is still to go.
    needs_plan_ = needs_plan_ || (!has_ended && vm.target != vmi->node.view());
    return true;
}

Next Mover::advance(Job& job, const Running& running) {
    if (job.is_copying) {
        return std::nullopt;
    }
    // Only the driver of that move may touch the VM and its migrations.
    if (open_move_of(run_->objects(), job.vm.vmi)) {
        job.vm.action = Action::wait;
        is_waiting_ = true;
        waiting(job.vm, fmt::format("waiting for the disk move of {} to end", job.vm.vmi));
        return std::nullopt;
    }
    if (running.contains(job.vm.vmi)) {
        return follow(job, running);
    }
    if (!job.migration.empty()) {
        return check_end(job);
    }
    const auto& vmi = *find_named(run_->objects().vmis, job.vm.vmi);
    if (job.is_stopping || needs_plan_ || run_->now < job.retry_at) {
        return std::nullopt;
    }
    if (job.vm.action == Action::wait || !cluster::is_running(vmi)) {
        await(job);
        return std::nullopt;
    }
    if (job.vm.action == Action::migrate) {
        if (!has_slot(job, running)) {
            return std::nullopt;
        }
        if (job.vm.moves_disks) {
            return move_disks(job);
        }
        return may_copy(job, vmi) ? migrate(job, vmi) : Next{};
    }
    return job.vm.action == Action::stop ? stop(job) : evict(job, vmi);
}

void Mover::await(Job& job) {
    is_waiting_ = true;
    const auto& name = job.vm.vmi;
    waiting(job.vm, fmt::format("waiting for {}, which is starting, stopping or migrating", name));
    if (run_->now < assess_at_) {
        return;
    }
    assess_at_ = run_->now + assess_interval;
    Names names;
    for (const auto& each : jobs_) {
        names.insert(each.vm.vmi);
    }
    for (const auto& [vm, why] : stuck_vms(*run_->cluster, names)) {
        if (run_->said.insert(vm).second) {
            run_->waiting({.vmi = vm, .text = fmt::format("waiting for {}. {}", vm, why)});
        }
    }
}

Next Mover::follow(Job& job, const Running& running) {
    const auto [first, last] = running.equal_range(job.vm.vmi);
    const auto own =
        std::find_if(first, last, [](const auto& each) { return is_from_drain(*each.second); });
    if (own == last) {
        job.vm.action = job.vm.action == Action::migrate ? Action::wait : job.vm.action;
        waiting(job.vm, fmt::format("waiting for {}, which has the migration {}", job.vm.vmi,
                                    first->second->meta.name));
        return std::nullopt;
    }
    const auto& migration = *own->second;
    if (job.migration != migration.meta.name) {  // An earlier run has created it.
        job.migration = migration.meta.name;
        job.since = run_->now;
    }
    job.is_seen = true;
    if (running.count(job.vm.vmi) > 1 && !cluster::takes_place(migration.phase.view())) {
        return withdraw(job, migration);
    }
    if (migration.phase == "Scheduling" && run_->now - job.since > scheduling_timeout) {
        for (const auto& pod : run_->objects().launchers) {
            if (pod.migration_uid == migration.meta.uid && pod.node.empty() &&
                !pod.unschedulable.empty()) {
                job.error = "its target pod cannot be scheduled: " + pod.unschedulable.str();
                return withdraw(job, migration);
            }
        }
    }
    return std::nullopt;
}

Next Mover::withdraw(Job& job, const kube::Migration& migration) {
    if (migration.deletion || run_->now < job.retry_at) {
        return std::nullopt;
    }
    return Decision{.operation = op::DeleteMigration{.migration = migration.meta},
                    .then = [this, &job](const Outcome& outcome) {
                        job.is_withdrawn = outcome.code != Outcome::Code::conflict;
                        job.retry_at = run_->now + job_retry;
                        run_->synced.clear();
                    }};
}

Next Mover::withdraw_pending() {
    for (auto& job : jobs_) {
        const auto name = migration_of(job);
        if (job.migration.empty() || job.is_withdrawn) {
            continue;
        }
        if (auto sync = run_->sync(name, {.migrations = {name}})) {
            return sync;
        }
        const auto* migration = find_named(run_->objects().migrations, name);
        if (migration != nullptr && !migration->deletion &&
            (migration->phase.empty() || migration->phase == "Pending" ||
             migration->phase == "Scheduling")) {
            job.retry_at = {};
            return withdraw(job, *migration);
        }
        job.is_withdrawn = true;
    }
    return std::nullopt;
}

/// For a VM that is still on its node, although its migration no longer runs.
Next Mover::check_end(Job& job) {
    const auto name = migration_of(job);
    const auto* migration = find_named(run_->objects().migrations, name);
    if (migration != nullptr && migration->phase == "Succeeded" &&
        std::exchange(job.is_seen, false)) {
        job.since = run_->now;
    }
    const bool may_lag = migration == nullptr ? !job.is_seen : migration->phase == "Succeeded";
    if (may_lag && run_->now - job.since < watch_lag) {
        return std::nullopt;
    }
    if (auto sync = run_->sync(name, {.vmis = {job.vm.vmi}, .migrations = {name}})) {
        return sync;
    }
    // KubeVirt fails a deleted migration before it lets go of it.
    if (!job.error.empty() || migration == nullptr || migration->deletion) {
        fail_attempt(
            job, job.error.empty() ? "its migration was cancelled" : std::exchange(job.error, {}));
        return std::nullopt;
    }
    auto cause =
        cluster::move_progress(*migration, find_named(run_->objects().vmis, job.vm.vmi)).trouble;
    if (const auto& state = migration->state; cause.empty() && state) {
        cause = state->failure.str();
    }
    const migration::remedy::Inspect why{
        .arguments = "why " + shell_word(migration->meta.space.str() + "/vmim/" + job.migration)};
    fail_attempt(job, fmt::format("{}; for details, run: {}",
                                  cause.empty() ? "KubeVirt gives no reason" : cause,
                                  migration::remedy::command_of(why, run_->task.request.commands)));
    return std::nullopt;
}

void Mover::fail_attempt(Job& job, const std::string& cause) {
    const auto& vm = job.vm;
    const auto target = vm.target.value_or("");
    const int attempt = ++attempts_[vm.vmi];
    const int max_attempts = run_->task.settings.attempts;
    failed_targets_[vm.vmi].insert(target);
    if (attempt >= max_attempts) {
        given_up_.insert(vm.vmi);
    }
    run_->emit(
        {.event = "failed",
         .node = vm.node,
         .vmi = vm.vmi,
         .target = target,
         .text = fmt::format("{} did not migrate{} (attempt {} of {}): {}", vm.vmi,
                             target.empty() ? "" : " to " + target, attempt, max_attempts, cause)});
    job.migration.clear();
    job.is_seen = false;
    needs_plan_ = true;
}

/// With all slots taken by others, one migration of ours waits in KubeVirt's queue.
bool Mover::has_slot(const Job& job, const Running& running) const {
    std::size_t ours = 0;
    std::size_t others = 0;
    std::size_t outbound = 0;
    Names copying;  // KubeVirt may create their migrations.
    for (const auto& each : jobs_) {
        const auto found = running.find(each.vm.vmi);
        if (each.is_copying) {
            copying.insert(each.vm.vmi);
        }
        if (each.is_copying || !each.migration.empty() ||
            (found != running.end() && is_from_drain(*found->second))) {
            ++ours;
            outbound += each.vm.node == job.vm.node ? 1U : 0U;
        }
    }
    for (const auto& [vm, migration] : running) {
        if (!is_from_drain(*migration) && !copying.contains(vm) &&
            cluster::takes_place(migration->phase.view())) {
            const auto* vmi = find_named(run_->objects().vmis, vm);
            ++others;
            outbound += vmi != nullptr && vmi->node == job.vm.node ? 1U : 0U;
        }
    }
    const auto limits = cluster::move_limits(cluster::kubevirt_in_force(run_->objects().kubevirts));
    return ours == 0 || (ours + others < limits.in_cluster && outbound < limits.outbound);
}

Next Mover::migrate(Job& job, const kube::Vmi& vmi) {
    const auto& vm = job.vm;
    if ((vm.evacuates && is_evacuated(run_->objects(), vmi)) ||
        (vmi.migration && vmi.migration->is_under_way())) {
        waiting(vm,
                fmt::format("waiting for {}, which KubeVirt is evacuating or migrating", vm.vmi));
        return std::nullopt;
    }
    const auto name = migration_name(run_->objects(), vmi.meta, attempts_[vm.vmi]);
    const auto then = [this, &job, name](const Outcome& outcome) {
        if (outcome.is_ok()) {
            const auto target = job.vm.target.value_or("");
            job.migration = name;
            job.since = run_->now;
            run_->emit({.event = "started",
                        .node = job.vm.node,
                        .vmi = job.vm.vmi,
                        .target = target,
                        .text = fmt::format("migrating {} to {}", job.vm.vmi, target)});
        } else if (outcome.code == Outcome::Code::rejected) {
            fail_attempt(job, outcome.message);
        } else {
            // That is no attempt. If the migration exists all the same, the watch will show it.
            needs_plan_ = true;
        }
    };
    return Decision{.operation =
                        op::CreateMigration{
                            .vmi = vmi.meta,
                            .name = name,
                            .hostname = vm.hostname,
                            .drained = run_->task.mode == Mode::undrain ? nodes_.front() : vm.node},
                    .then = then};
}

/// Somebody may have asked for a disk copy after the node passed the gate.
bool Mover::may_copy(Job& job, const kube::Vmi& vmi) {
    if (std::ranges::none_of(vmi.copied_disks, &kube::CopiedDisk::claimed)) {
        return true;
    }
    if (!job.vm.disk_bytes) {
        needs_plan_ = true;
        return false;
    }
    const auto objection = copy_objection(cluster::Guard(run_->objects(), run_->map), job.vm.vmi);
    if (objection.holds() && !run_->task.settings.waived.contains(data_gate)) {
        is_waiting_ = true;
        run_->waiting({.node = job.vm.node,
                       .vmi = job.vm.vmi,
                       .text = fmt::format("waiting at the gate {}: {}", data_gate, objection.text),
                       .more = {{"gate", data_gate}}});
        return false;
    }
    run_->note(job.vm.node, "warning: " + objection.text);
    return true;
}

Next Mover::move_disks(Job& job) {
    const auto& vm = job.vm;
    if (!disks_->can_begin()) {
        return std::nullopt;
    }
    if (auto sync = run_->sync(vm.vmi, objects_of_vm(*run_->cluster, vm.vmi))) {
        return sync;
    }
    job.is_copying = disks_->begin(vm);
    job.since = run_->now;
    needs_plan_ = !job.is_copying;
    if (job.is_copying) {
        const auto target = vm.target.value_or("");
        const auto bytes = static_cast<std::uint64_t>(vm.disk_bytes.value_or(0));
        run_->emit({.event = "started",
                    .node = vm.node,
                    .vmi = vm.vmi,
                    .target = target,
                    .text = fmt::format("migrating {} to {} with {} of disks", vm.vmi, target,
                                        byte_text(bytes)),
                    .more = {{"diskBytes", bytes}}});
    }
    return std::nullopt;
}

/// The objects may lag behind the end of the move, so only a new plan says what comes next.
void Mover::check_disk_move(Job& job) {
    const auto summary = job.is_copying ? disks_->take_summary(job.vm.vmi) : std::nullopt;
    if (!summary) {
        return;
    }
    job.is_copying = false;
    needs_plan_ = true;
    if (summary->end != disks::End::moved && !summary->guest_ended) {
        fail_attempt(job, fmt::format("its disks did not move ({})", summary->reason));
    }
}

void Mover::note_stop(Job& job, const Outcome& outcome, const std::string& risks) {
    job.is_stopping = outcome.is_ok();
    job.retry_at = run_->now + job_retry;
    if (outcome.is_ok()) {
        losses_->expect_end(job.uid);
        run_->emit({.event = "stopping",
                    .node = job.vm.node,
                    .vmi = job.vm.vmi,
                    .text = "stopping " + job.vm.vmi + (risks.empty() ? "" : ". " + risks)});
    } else if (outcome.code == Outcome::Code::rejected) {
        run_->record(job.vm.node).stopped.pop_back();
        run_->end(Ending::error, outcome.message);
    } else {
        waiting(job.vm, fmt::format("waiting to stop {}: {}", job.vm.vmi, outcome.message));
    }
}

Next Mover::stop(Job& job) {
    const auto& name = job.vm.vmi;
    if (auto sync = run_->sync(name, objects_of_vm(*run_->cluster, name))) {
        return sync;
    }
    auto& stopped = run_->record(job.vm.node).stopped;
    const auto* vm = find_named(run_->cluster->records.vms, name);
    // A stop that is under way is in the record already, or it is the owner's and must last.
    if (vm != nullptr && is_asked_to_stop(*vm)) {
        job.is_stopping = true;
        return std::nullopt;
    }
    std::erase_if(stopped, [&name](const StoppedVm& each) { return each.vm == name; });
    const auto review =
        review_stop(cluster::Guard(run_->objects(), run_->map), run_->task.request, name);
    if (vm == nullptr || !allows_stop(review.cost)) {
        needs_plan_ = true;
        return std::nullopt;
    }
    stopped.push_back({.vm = name, .uid = vm->meta.uid});
    const auto then = [this, &job, risks = risks_text(review.risks)](const Outcome& outcome) {
        note_stop(job, outcome, risks);
    };
    return Decision{.operation = op::StopVm{.vm = name}, .then = then};
}

/// KubeVirt refuses the eviction and marks the VMI. Its provider then drains and deletes it.
Next Mover::evict(Job& job, const kube::Vmi& vmi) {
    const auto* launcher = cluster::launcher_of(run_->objects(), vmi);
    waiting(
        job.vm,
        fmt::format("waiting for the provider of {}, which drains that guest node for up to 10 min",
                    job.vm.vmi));
    if (launcher == nullptr || vmi.evacuation_node == vmi.node) {
        return std::nullopt;
    }
    return Decision{
        .operation = op::EvictPod{.pod = launcher->meta},
        .then = [this, &job](const Outcome& /*outcome*/) { job.retry_at = run_->now + job_retry; }};
}

void Mover::waiting(const PlannedVm& vm, std::string text) {
    run_->waiting({.node = vm.node, .vmi = vm.vmi, .text = std::move(text)});
}

bool Mover::report_left() {
    Names names;
    std::erase_if(jobs_, [this](const Job& job) { return has_left(job); });
    for (const auto& job : jobs_) {
        names.insert(job.vm.vmi);
    }
    const auto stuck = stuck_vms(*run_->cluster, names);
    const auto say = [this](const PlannedVm& vm, std::string_view cause, const std::string& why) {
        auto& fate = run_->fates[vm.vmi];
        fate = fate == Fate::lost ? fate : Fate::left;
        run_->emit({.event = "left",
                    .node = vm.node,
                    .vmi = vm.vmi,
                    .text = fmt::format("{} is still on {}: {}", vm.vmi, vm.node, why),
                    .more = {{"cause", cause}}});
    };
    for (const auto& vm : unmovable_) {
        if (given_up_.contains(vm.vmi)) {
            say(vm, "attempts", "every attempt to migrate it has failed");
        } else {
            say(vm, vm.cause, why_left(vm));
        }
    }
    for (const auto& job : jobs_) {
        if (const auto found = stuck.find(job.vm.vmi); found != stuck.end()) {
            say(job.vm, "vm-stuck", found->second);
        } else if (job.is_copying) {
            say(job.vm, "disk-move", "its disks have not moved");
        } else if (job.is_stopping || !job.migration.empty() || job.vm.action == Action::wait) {
            say(job.vm, "under-way",
                job.is_stopping ? "it is shutting down" : "it is migrating, starting or stopping");
        } else {
            say(job.vm, "not-started", "its turn had not come");
        }
    }
    return !unmovable_.empty() || !jobs_.empty();
}

}  // namespace scout::drain
