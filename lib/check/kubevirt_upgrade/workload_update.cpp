// SPDX-License-Identifier: Apache-2.0
#include "check/kubevirt_upgrade/workload_update.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/go_duration.h"
#include "check/evaluation.h"
#include "check/kubevirt_upgrade/versions.h"
#include "cluster/evacuation/in_drain.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/model/objects.h"
#include "cluster/placement/image_volumes.h"
#include "cluster/placement/launcher_upgrade.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/policy/tune_advice.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/objects/meta.h"
#include "rehearsal/causes.h"
#include "rehearsal/limits/budgets.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/state.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::check {
namespace {

using rehearsal::Workload;

// The constants of workload-updater.go.
constexpr std::int64_t default_batch_size = 10;
constexpr std::chrono::seconds default_batch_interval{60};
constexpr std::int64_t throttle_seconds = 5;  ///< between a migration's end and the next one

void set_outcome(VmUpdate& vm, UpdateOutcome outcome, std::string_view cause,
                 std::vector<std::string> reasons = {}) {
    vm.outcome = outcome;
    vm.cause = cause;
    vm.reasons = std::move(reasons);
}

bool is_live_migratable(const Workload& vm) {
    return kube::is_true(kube::find_condition(vm.vmi->conditions, "LiveMigratable"));
}

/// Why the VM cannot migrate, as a cause of the rehearsal.
std::string lasting_cause(const Workload& vm) {
    auto cause = rehearsal::obstacle_cause(vm);
    return rehearsal::cause_of(cause).is_not_migratable ? cause : "not-migratable";
}

class WorkloadUpdater {
public:
    WorkloadUpdater(const rehearsal::Model& model, const Evaluation& input,
                    const VersionChange& change)
        : model_(&model),

          kubevirt_(cluster::kubevirt_in_force(model.objects().kubevirts)),
          change_(change),
          obstacles_(model.objects(), &model.view().index()),
          state_(model),
          budgets_(state_) {
        for (const auto& vm : input.dump.records.vms) {
            run_strategies_.emplace(cluster::full_name(vm.meta), vm.run_strategy.view());
        }
    }

    void run(KubeVirtUpgrade& out) {
        for (std::size_t i = 0; i < model_->workloads().size(); ++i) {
            if (const auto& vm = model_->workloads()[i]; vm.vmi != nullptr && !vm.origin) {
                auto& update = updates_[i];
                update = {.vmi = vm.name, .node = vm.vmi->node.str(), .object = vm.vmi};
                choose(i, update);
            }
        }
        // KubeVirt retries, and one VM's migration can make room for another.
        while (migrate_waiting() > 0) {
        }
        for (const auto& [node, vms] : waiting_) {
            report_waiting(node, vms);
        }
        doubt_image_volumes();
        set_durations(out);
        for (auto& [index, update] : updates_) {
            out.vms.push_back(std::move(update));
        }
    }

private:
    [[nodiscard]] const Workload& workload(std::size_t index) const {
        return model_->workloads()[index];
    }

    [[nodiscard]] bool uses(std::string_view method) const {
        return std::ranges::any_of(kubevirt_->workload_updates.methods,
                                   [method](const auto& each) { return each == method; });
    }

    [[nodiscard]] std::int64_t batch_size() const {
        return kubevirt_->workload_updates.batch_size.value_or(default_batch_size);
    }

    [[nodiscard]] cluster::LauncherFacts facts_of(const Workload& vm) const {
        return {.vmi = vm.vmi,
                .launcher = vm.launcher,
                .node = vm.home == rehearsal::no_node ? nullptr : &model_->objects().nodes[vm.home],
                .kubevirt = kubevirt_};
    }

    void doubt_image_volumes() {
        auto next = *kubevirt_;
        next.observed_version = kube::SharedText{cluster::version_text(change_.to)};
        const auto doubt = cluster::image_volume_doubt(*model_->objects().scheduling);
        if (doubt.empty() || cluster::gate_enabled(kubevirt_, "ImageVolume") ||
            !cluster::gate_enabled(&next, "ImageVolume")) {
            return;
        }
        for (auto& [index, vm] : updates_) {
            const auto* spec = model_->view().index().wishes_of(*vm.object);
            if (spec != nullptr &&
                (spec->guest.container_disks > 0 || spec->guest.boots_from_image)) {
                vm.image_doubt = doubt;
                if (vm.outcome == UpdateOutcome::migrates ||
                    vm.outcome == UpdateOutcome::restarts) {
                    set_outcome(vm, UpdateOutcome::unknown, "image-volume");
                }
            }
        }
    }

    /// As getUpdateData().
    void choose(std::size_t index, VmUpdate& out) {
        const auto& vm = workload(index);
        if (change_.path == UpgradePath::same && !cluster::has_outdated_launcher(*vm.vmi)) {
            out.outcome = UpdateOutcome::current;
        } else if (uses("LiveMigrate") && is_live_migratable(vm)) {
            start_migration(index, out);
        } else if (uses("Evict")) {
            evict(index, out);
        } else if (!is_live_migratable(vm)) {
            set_outcome(out, UpdateOutcome::needs_restart, lasting_cause(vm), vm.obstacles);
        } else if (!has_conflict(vm, out)) {
            set_outcome(out, UpdateOutcome::stays_outdated, "no-update-method");
        }
    }

    /// Sets the outcome if the new launcher may refuse the running guest.
    bool has_conflict(const Workload& vm, VmUpdate& out) const {
        const auto conflict = cluster::conflict_with(facts_of(vm), change_.to);
        if (conflict && conflict->certainty == cluster::LauncherConflict::Certainty::fails) {
            set_outcome(out, UpdateOutcome::needs_restart, cluster::launcher_upgrade,
                        {conflict->text});
            return true;
        }
        if (lacks_machine_type(vm.vmi->machine.view(), out)) {
            return true;
        }
        if (conflict) {
            set_outcome(out, UpdateOutcome::unknown, cluster::launcher_upgrade, {conflict->text});
        }
        return conflict.has_value();
    }

    bool lacks_machine_type(std::string_view machine, VmUpdate& out) const {
        const bool is_new = change_.path != UpgradePath::same;
        auto why = is_new ? cluster::dropped_machine_type(machine, change_.to) : std::string{};
        if (why.empty()) {
            return false;
        }
        set_outcome(out, UpdateOutcome::unknown, "machine-type", {std::move(why)});
        return true;
    }

    /// KubeVirt's eviction webhook decides by the VM's eviction strategy, as in a drain.
    void evict(std::size_t index, VmUpdate& out) {
        const auto& vm = workload(index);
        out.is_attempted = true;
        if (batch_size() <= 0) {
            set_outcome(out, UpdateOutcome::stays_outdated, "batch-size");
        } else if (vm.strategy == "External" && !vm.is_guest_node) {
            set_outcome(out, UpdateOutcome::stays_outdated, "external-strategy");
        } else if (vm.in_drain == cluster::InDrain::shut_down) {
            shut_down(index, out);
        } else if (is_live_migratable(vm)) {
            ++evictions_;
            start_migration(index, out);
        } else {
            set_outcome(out, UpdateOutcome::needs_restart, lasting_cause(vm), vm.obstacles);
        }
    }

    void shut_down(std::size_t index, VmUpdate& out) {
        const auto& vm = workload(index);
        if (!budgets_.evict(vm)) {
            auto [blocker, doubt] = budgets_.refusal(vm, {});
            blocker ? set_outcome(out, UpdateOutcome::stays_outdated, blocker->cause,
                                  std::move(blocker->reasons))
                    : set_outcome(out, UpdateOutcome::unknown, "eviction", {std::move(doubt)});
            return;
        }
        ++evictions_;
        state_.move(index, rehearsal::no_node);
        const auto found = run_strategies_.find(vm.name);
        if (found != run_strategies_.end() && found->second != "Always") {
            set_outcome(out, UpdateOutcome::stops, "run-strategy",
                        {fmt::format("its run strategy is {}", found->second)});
        } else if (!vm.vmi->controlled) {
            set_outcome(out, UpdateOutcome::stops, "no-controller");
        } else if (vm.vmi->has_vm && found == run_strategies_.end()) {
            set_outcome(out, UpdateOutcome::unknown, "eviction",
                        {"the input has no VirtualMachine that shows its run strategy"});
        } else if (vm.restart) {
            restart(*vm.restart, out);
            budgets_.replace(vm);
        } else {
            set_outcome(out, UpdateOutcome::unknown, "eviction",
                        {"its node is missing from the input"});
        }
    }

    void restart(std::size_t index, VmUpdate& out) {
        const auto& vm = workload(index);
        const auto target = rehearsal::schedule(state_, index);
        if (target.fit == rehearsal::Fit::no) {
            const auto home = vm.origin.value_or(0);
            set_outcome(out, vm.may_need_less ? UpdateOutcome::unknown : UpdateOutcome::stops,
                        vm.may_need_less ? "eviction" : "no-node",
                        {rehearsal::explain_node(state_, index, home)});
            return;
        }
        if (target.fit != rehearsal::Fit::can) {
            set_outcome(out, UpdateOutcome::unknown, "eviction", {node_doubt(index, target.node)});
        } else if (!lacks_machine_type(vm.vmi->machine_asked.view(), out)) {
            set_outcome(out, UpdateOutcome::restarts, "evicted");
        }
        out.target = model_->node_name(target.node);
        state_.move(index, target.node);
    }

    /// Similar VMs have the same reason, and finding it is slow.
    const std::string& node_doubt(std::size_t index, std::size_t node) {
        auto& reason = node_doubts_[workload(index).fits];
        if (reason.empty()) {
            reason = rehearsal::explain_node(state_, index, node);
        }
        return reason;
    }

    /// The model's obstacles are those of a drain under the installed version.
    void start_migration(std::size_t index, VmUpdate& out) {
        const auto& vm = workload(index);
        out.is_attempted = true;
        if (has_conflict(vm, out) && out.outcome == UpdateOutcome::needs_restart) {
            return;
        }
        for (auto& each : obstacles_.of(*vm.vmi, vm.launcher, true)) {
            if (each.effect == cluster::Obstacle::Effect::blocks &&
                each.code != cluster::launcher_upgrade) {
                set_outcome(out, UpdateOutcome::stays_outdated,
                            rehearsal::cause_of_obstacle(each.key.empty() ? each.code : each.key),
                            {std::move(each.text)});
                return;
            }
        }
        if (vm.home == rehearsal::no_node) {
            set_outcome(out, UpdateOutcome::unknown, "targets",
                        {"its node is missing from the input"});
        } else {
            waiting_[vm.home].push_back(index);
        }
    }

    /// Returns how many VMs no longer wait. The cordon keeps each target pod off its VM's node.
    std::size_t migrate_waiting() {
        std::size_t count = 0;
        for (auto& [node, vms] : waiting_) {
            if (!vms.empty()) {
                state_.cordon(node);
                count += std::erase_if(vms, [this](std::size_t each) { return migrate(each); });
                state_.reopen(node, false);
            }
        }
        return count;
    }

    /// The model's doubts, without the one about the installed version's launcher.
    [[nodiscard]] std::vector<std::string> doubts_of(const Workload& vm) const {
        auto doubts = vm.doubts;
        if (const auto present = cluster::present_conflict(facts_of(vm))) {
            std::erase(doubts, present->text);
        }
        return doubts;
    }

    /// For a VM that is not expected to converge. Returns whether that is certain.
    bool times_out(const Workload& vm, VmUpdate& out) {
        auto forecast = model_->forecasts().of(*vm.vmi);
        set_outcome(out, forecast.certain ? UpdateOutcome::stays_outdated : UpdateOutcome::unknown,
                    "not-converging", {std::move(forecast.evidence)});
        const auto& writer = tunes_ ? *tunes_ : tunes_.emplace(model_->objects().vmis);
        out.remedy = writer.of(*vm.vmi, forecast.advice);
        return forecast.certain;
    }

    /// Returns false if the VM still waits for a target.
    bool migrate(std::size_t index) {
        const auto& vm = workload(index);
        const auto target = rehearsal::schedule(state_, index);
        if (target.fit > rehearsal::Fit::unknown) {
            return false;
        }
        auto& out = updates_.at(index);
        if (!vm.converges && times_out(vm, out)) {
            return true;
        }
        auto doubts = doubts_of(vm);
        if (target.fit == rehearsal::Fit::unknown) {
            doubts.push_back(node_doubt(index, target.node));
        }
        out.target = model_->node_name(target.node);
        if (out.cause.empty() && doubts.empty()) {
            out.outcome = UpdateOutcome::migrates;
        } else if (out.cause.empty()) {
            set_outcome(out, UpdateOutcome::unknown, "targets", std::move(doubts));
        }
        migrated_.emplace(turns_[vm.home]++, index);
        state_.move(index, target.node);
        return true;
    }

    void report_waiting(std::size_t node, const std::vector<std::size_t>& vms) {
        state_.cordon(node);
        for (const auto index : vms) {
            auto& out = updates_.at(index);
            if (const auto target = rehearsal::schedule(state_, index);
                target.fit == rehearsal::Fit::fails) {
                set_outcome(out, UpdateOutcome::stays_outdated, "failing-target",
                            {rehearsal::explain_node(state_, index, target.node)});
            } else if (workload(index).may_need_less) {
                set_outcome(out, UpdateOutcome::unknown, "targets",
                            {"no target was found, but the requirements of its next launcher pod "
                             "are not certain"});
            } else {
                auto blocker = rehearsal::explain_no_node(state_, index, node);
                set_outcome(out, UpdateOutcome::stays_outdated, blocker.cause,
                            std::move(blocker.reasons));
                out.remedy = rehearsal::general_remedy(blocker.cause, out.vmi, blocker.fix);
            }
        }
        state_.reopen(node, false);
    }

    /// KubeVirt shuffles the VMs. Here the nodes take turns.
    void set_durations(KubeVirtUpgrade& out) const {
        rehearsal::Step likely;
        rehearsal::Step fast;
        rehearsal::Step slow;
        bool has_end = true;
        for (const auto& [turn, index] : migrated_) {
            const auto& vm = workload(index);
            const auto add = [this, &vm](rehearsal::Step& step, std::int64_t seconds) {
                auto& migration = step.migrations.emplace_back();
                migration.source = model_->node_name(vm.home);
                migration.seconds = seconds + throttle_seconds;
            };
            const auto range = model_->forecasts().of(*vm.vmi).range;
            add(likely, vm.seconds.value_or(range.min_seconds));
            add(fast, range.min_seconds);
            add(slow, range.max_seconds.value_or(0));
            has_end = has_end && range.max_seconds.has_value();
        }
        const auto total = [this](rehearsal::Step& step) {
            rehearsal::set_times(cluster::move_limits(kubevirt_), step);
            return std::max(step.seconds, eviction_seconds());
        };
        out.seconds = total(likely);
        out.range = {.min_seconds = total(fast),
                     .max_seconds = has_end ? std::optional{total(slow)} : std::nullopt};
    }

    /// Until the last batch starts.
    [[nodiscard]] std::int64_t eviction_seconds() const {
        if (evictions_ == 0) {
            return 0;
        }
        const auto interval = parse_go_duration(kubevirt_->workload_updates.batch_interval.view());
        const auto pause =
            interval ? std::chrono::ceil<std::chrono::seconds>(*interval) : default_batch_interval;
        return (evictions_ - 1) / batch_size() * pause.count();
    }

    const rehearsal::Model* model_;
    const kube::KubeVirt* kubevirt_;
    VersionChange change_;
    cluster::Obstacles obstacles_;
    std::optional<cluster::TuneCommands> tunes_;  ///< once needed
    rehearsal::State state_;
    rehearsal::Budgets budgets_;
    std::map<std::string, std::string_view> run_strategies_;   ///< by VM
    std::map<std::size_t, VmUpdate> updates_;                  ///< by workload
    std::map<std::size_t, std::vector<std::size_t>> waiting_;  ///< workloads, by node
    std::map<std::size_t, std::size_t> turns_;                 ///< migrations so far, by node
    std::multimap<std::size_t, std::size_t> migrated_;         ///< workloads, by turn
    std::map<const rehearsal::Fits*, std::string> node_doubts_;
    std::int64_t evictions_ = 0;
};

}  // namespace

std::string_view to_string(UpdateOutcome outcome) {
    constexpr std::array names{"current",       "migrates",       "restarts", "stops",
                               "needs-restart", "stays-outdated", "unknown"};
    return names.at(static_cast<std::size_t>(outcome));
}

KubeVirtUpgrade simulate_upgrade(const Evaluation& input, const WantedVersion& wanted) {
    const auto& objects = input.dump.objects;
    const auto* kubevirt = cluster::kubevirt_in_force(objects.kubevirts);
    KubeVirtUpgrade out;
    out.change = version_change(kubevirt, wanted);
    if (const auto& from = out.change.from) {
        out.from = cluster::version_text(*from);
    }
    out.to = cluster::version_text(out.change.to);
    out.path = out.change.path;
    if (kubevirt == nullptr || !objects.scheduling) {
        out.unknowns.emplace_back(kubevirt == nullptr
                                      ? "the input has no KubeVirt object"
                                      : "the input does not have the cluster's pods");
        return out;
    }
    std::ranges::transform(kubevirt->workload_updates.methods, std::back_inserter(out.methods),
                           [](const auto& each) { return each.str(); });
    const rehearsal::Model model(objects, rehearsal::Arrival::migration, std::nullopt, input.map);
    out.unknowns = model.missing_input();
    WorkloadUpdater(model, input, out.change).run(out);
    std::erase_if(out.vms, [&input](const VmUpdate& vm) {
        return !input.ns.empty() && vm.object->meta.space.view() != input.ns;
    });
    std::ranges::sort(out.vms, {}, &VmUpdate::vmi);
    return out;
}

}  // namespace scout::check
