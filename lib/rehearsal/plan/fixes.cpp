// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/plan/fixes.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/shell_word.h"
#include "cluster/advice/adviser.h"
#include "cluster/advice/disk_remedy.h"
#include "cluster/advice/remedies.h"
#include "cluster/disks/disk_planner.h"
#include "cluster/guard/disk_state.h"
#include "cluster/model/node_state.h"
#include "cluster/model/objects.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/scheduler/target_quota.h"
#include "kube/objects/meta.h"
#include "migration/cpu/cpu_map.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/labels/labels.h"
#include "migration/labels/stock_gate.h"
#include "migration/remedy/advice.h"
#include "migration/remedy/remedy.h"
#include "rehearsal/causes.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/model/model.h"
#include "rehearsal/model/vm_stops.h"
#include "rehearsal/model/workload.h"
#include "rehearsal/plan/common_cpu.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {
namespace {

namespace json = boost::json;

using remedy::Remedy;

/// Whether KubeVirt can apply a change of the VM's template to the running VMI.
enum class Change : std::uint8_t { live, restart };

remedy::Patch merge_patch(const char* kind, const kube::ObjectMeta& meta, const json::value& body) {
    return {.object = cluster::object_ref(kind, meta), .body = json::serialize(body)};
}

remedy::Delete delete_vmi(const Workload& vm) {
    return {.object = cluster::object_ref("VirtualMachineInstance", vm.vmi->meta)};
}

/// The object that has `value` at the end of the path of keys.
json::value nested(const std::vector<std::string_view>& path, json::value value) {
    for (auto key = path.rbegin(); key != path.rend(); ++key) {
        json::object outer;
        outer[*key] = std::move(value);
        value = std::move(outer);
    }
    return value;
}

/// "1536Mi", rounded up.
std::string quota_quantity(std::string_view name, std::int64_t amount) {
    constexpr std::int64_t mib = std::int64_t{1} << 20U;
    if (name.ends_with("memory") || name.ends_with("storage") ||
        name.find("hugepages-") != std::string_view::npos) {
        return fmt::format("{}Mi", (amount / mib) + (amount % mib == 0 ? 0 : 1));
    }
    return fmt::format("{}{}", amount, name == "cpu" || name.ends_with(".cpu") ? "m" : "");
}

json::object cpu_field(const CommonCpu& cpu) {
    json::object out{{"model", cpu.model}};
    json::array features;
    for (const auto& name : cpu.kept) {
        features.push_back(json::object{{"name", name}});
    }
    // The default policy of a feature is require.
    if (!features.empty()) {
        out["features"] = std::move(features);
    }
    return out;
}

std::string loss_clause(const CommonCpu& cpu) {
    if (!cpu.lost) {
        return "; it is unknown which CPU features the guest loses";
    }
    return cpu.lost->empty() ? "" : fmt::format("; the guest loses {}", fmt::join(*cpu.lost, ", "));
}

class FixWriter {
public:
    FixWriter(const Model& model, const migration::CpuMap* map,
              const migration::PrintedCommands& commands, bool is_own_drain)
        : model_(&model),
          map_(map),
          evicts_vms_(!is_own_drain && !model.procedure().stops_vms()),
          cpus_(model.objects(), map),
          adviser_(model.objects(), commands, map),
          kubevirt_(cluster::kubevirt_in_force(model.objects().kubevirts)) {
        for (const auto& each : model.workloads()) {
            if (each.vmi != nullptr) {
                vms_.emplace(each.name, &each);
                by_namespace_[each.vmi->meta.space.view()].push_back(&each);
            }
        }
    }

    void complete(Blocker& blocker) {
        const auto found = vms_.find(blocker.vmi);
        if (found == vms_.end()) {
            return;
        }
        remedy::set_advice(blocker, adviser_.advise(remedy_for(*found->second, blocker)));
    }

    void complete(Shutdown& shutdown) {
        const auto& vm = *vms_.at(shutdown.vmi);
        auto fix = shutdown_fix(vm, shutdown);
        if (shutdown.planned) {
            remedy::set_advice(shutdown, adviser_.advise(std::move(fix)));
            return;
        }
        shutdown.stays_off = !shutdown.forced && vm.stop_cause.empty() && stays_off(vm);
        if (shutdown.stays_off) {
            fix.alternatives.push_back(
                {.text = "; or use 'scoutctl drain --stop', so that it starts again",
                 .actions = {remedy::Stop{.vm = vm.name}}});
        }
        // Without the fix the drain ends the VMI, so the advice names what that destroys.
        if (!vm.is_guest_node) {
            fix.alternatives.push_back({.text = {}, .actions = {delete_vmi(vm)}});
        }
        remedy::set_advice(shutdown, adviser_.advise(std::move(fix)));
    }

private:
    /// Only the run strategy Always starts a VM again after a clean shutdown.
    [[nodiscard]] bool stays_off(const Workload& vm) const {
        const auto strategy = adviser_.guard().run_strategy_of(vm.name);
        return !strategy.empty() && strategy != "Always";
    }

    [[nodiscard]] Remedy shutdown_fix(const Workload& vm, const Shutdown& shutdown) {
        if (shutdown.forced || shutdown.planned || shutdown.cause == "pinned") {
            return remedy_for(vm, {.vmi = shutdown.vmi,
                                   .node = shutdown.node,
                                   .reasons = {},
                                   .fix = shutdown.fix,
                                   .cause = shutdown.cause,
                                   .nearest = shutdown.nearest});
        }
        if (shutdown.cause == "no-strategy") {
            return strategy_fix(vm, shutdown.cause);
        }
        auto fix = migratable_fix(vm, shutdown.cause);
        if (vm.stop_cause.empty() && vm.strategy == "None") {
            fix.text += "; then set its evictionStrategy to LiveMigrate";
        }
        return fix;
    }

    [[nodiscard]] Remedy remedy_for(const Workload& vm, const Blocker& blocker) {
        auto fix = blocker_fix(vm, blocker);
        if (!fix.text.empty()) {
            return fix;
        }
        // The fix of an obstacle may be for another cause, and advise more than this one's actions.
        const bool is_listed =
            !vm.obstacles.empty() && blocker.fix == vm.fix && !cause_of(blocker.cause).fix.empty();
        auto general = general_remedy(blocker.cause, vm.name, is_listed ? "" : blocker.fix);
        if (!fix.actions.empty()) {
            general.actions = std::move(fix.actions);
        }
        return general;
    }

    [[nodiscard]] Remedy blocker_fix(const Workload& vm, const Blocker& blocker) {
        const auto& cause = blocker.cause;
        if (cause == guest_node_cause) {
            return {.text =
                        "leave it to an eviction, as with 'scoutctl drain --evict-pods'; Cluster "
                        "API then drains the guest's node and shuts the VM down"};
        }
        if (cause == "pinned") {
            return unpin(vm);
        }
        if (cause == "cpu") {
            return cpu_fix(vm);
        }
        if (cause == "external-strategy" || cause == "no-strategy") {
            return strategy_fix(vm, cause);
        }
        if (cause_of(cause).is_not_migratable) {
            return with_shutdown(vm, cause);
        }
        if (cause == "quota") {
            return quota_fix(vm);
        }
        if (cause == "limit-zero") {
            return limit_fix();
        }
        if (cause == "selector" && !blocker.nearest.empty()) {
            return label_fix(vm, blocker.nearest);
        }
        if (cause == "cordoned") {
            return uncordon(blocker.nearest);
        }
        if ((cause == "stale-selector" || cause == "launcher-upgrade") && vm.vmi->has_vm) {
            return {.text = {}, .actions = {remedy::Restart{.vm = vm.name}}};
        }
        return {};
    }

    /// A node that `scoutctl drain` has cordoned may be about to reboot.
    [[nodiscard]] Remedy uncordon(const std::string& node) const {
        if (model_->objects()
                .nodes.at(model_->node_index(node))
                .annotations.contains("virt-scout.io/drain")) {
            return {.text = fmt::format("finish the upgrade of {}, or end its drain with 'scoutctl "
                                        "undrain' once no reboot is pending",
                                        node)};
        }
        return {.text = fmt::format("uncordon {} if its maintenance is over", node),
                .actions = {remedy::Run{.arguments = "uncordon " + shell_word(node)}}};
    }

    /// A VMI's own specification cannot be changed, so one without a VM gets no commands.
    [[nodiscard]] Remedy change(const Workload& vm, std::string text, json::value spec,
                                Change how) const {
        if (!vm.vmi->has_vm) {
            return {.text = std::move(text),
                    .actions = {remedy::Manual{.vm = vm.name}, delete_vmi(vm)}};
        }
        Remedy fix{.text = std::move(text),
                   .actions = {merge_patch("VirtualMachine", vm.vmi->meta,
                                           nested({"spec", "template", "spec"}, std::move(spec)))}};
        if (how == Change::restart) {
            fix.actions.emplace_back(remedy::Restart{.vm = vm.name});
        }
        return fix;
    }

    [[nodiscard]] Remedy unpin(const Workload& vm) const {
        json::object spec;
        std::string field = "nodeSelector";
        if (vm.vmi->node_selector.contains(hostname_label)) {
            spec["nodeSelector"] = nested({hostname_label}, nullptr);
        }
        if (has_pinning_affinity(*model_, vm)) {
            field = spec.empty() ? "node affinity" : "nodeSelector and node affinity";
            spec["affinity"] =
                nested({"nodeAffinity", "requiredDuringSchedulingIgnoredDuringExecution"}, nullptr);
        }
        const bool staged = kubevirt_ == nullptr || kubevirt_->rollout_strategy == "Stage";
        auto fix = change(vm,
                          fmt::format("remove the node's name from the VM's {}{}", field,
                                      staged ? ", and restart the VM once" : ""),
                          std::move(spec), staged ? Change::restart : Change::live);
        if (!staged && vm.vmi->has_vm) {
            fix.alternatives = {
                {.text =
                     "; a restart is needed only if the VM then gets the condition RestartRequired",
                 .actions = {fix.actions.front(), remedy::Restart{.vm = vm.name}}}};
        }
        return fix;
    }

    [[nodiscard]] Remedy migratable_fix(const Workload& vm, std::string_view cause) const {
        // The VMI may name a stale claim, so the guard's way out comes first.
        if (cause == "rwo-disk" &&
            adviser_.guard().disks_of(vm.name).state != cluster::DiskState::settled) {
            return {.text = "finish or undo the change of the VM's claims",
                    .actions = remedy::change_and_restart(vm.name)};
        }
        std::vector<std::string> claims;
        claims.reserve(vm.vmi->traits.unshared_claims.size());
        for (const auto& claim : vm.vmi->traits.unshared_claims) {
            claims.push_back(shell_word(claim.view()));
        }
        if (cause != "rwo-disk" || claims.empty()) {
            return general_remedy(cause, vm.name);
        }
        const auto found = disk_issues(vm);
        if (found.verdict() == migration::Verdict::can) {
            const auto unseen = std::ranges::find(found.issues, "capacity-not-published",
                                                  &cluster::DiskIssue::code);
            return {.text = "move its disks while it runs" +
                            (unseen == found.issues.end()
                                 ? ""
                                 : " (" + unseen->text + "; check that, and add --force)") +
                            "; with --storage-class and ReadWriteMany storage, once is enough",
                    .actions = {cluster::move_disks_action(vm.name)}};
        }
        const auto doubt = why_disks_stay(found.issues.front());
        // The size and the class are needed for the new claim.
        return {.text = fmt::format("move the claim{} {} to ReadWriteMany storage ({})",
                                    claims.size() == 1 ? "" : "s", fmt::join(claims, ", "), doubt),
                .actions = {remedy::kubectl(fmt::format("get pvc {} -n {}", fmt::join(claims, " "),
                                                        shell_word(vm.vmi->meta.space.view()))),
                            remedy::Manual{.vm = vm.name}}};
    }

    [[nodiscard]] cluster::DiskIssues disk_issues(const Workload& vm) const {
        const auto& planner = planner_ ? *planner_ : planner_.emplace(model_->objects(), map_);
        const auto plan = planner.plan(vm.name);
        return {.issues = plan.verdict() == migration::Verdict::can
                              ? planner.best_target(plan).issues
                              : plan.issues};
    }

    [[nodiscard]] static std::string why_disks_stay(const cluster::DiskIssue& issue) {
        return fmt::format("{} move while it runs, because {}{}{}",
                           issue.verdict == migration::Verdict::cannot
                               ? "its disks cannot"
                               : "it is not known whether its disks can",
                           issue.text, issue.way_out.empty() ? "" : "; ", issue.way_out);
    }

    /// A disk or a network can be changed. For a device, a shutdown is the usual answer.
    [[nodiscard]] Remedy with_shutdown(const Workload& vm, std::string_view cause) const {
        auto fix = migratable_fix(vm, cause);
        if (!evicts_vms_) {
            fix.alternatives = {
                {.text = std::string{stop_advice}, .actions = {remedy::Stop{.vm = vm.name}}}};
            return fix;
        }
        if (cause != "host-device") {
            const auto* off = stays_off(vm) ? " until you start it" : "";
            fix.alternatives = {{.text = std::string{shutdown_advice} + off,
                                 .actions = remedy::change_and_restart(vm.name)}};
            return fix;
        }
        return change(vm, fix.text + std::string{shutdown_advice},
                      nested({"evictionStrategy"}, "LiveMigrateIfPossible"), Change::restart);
    }

    /// Without a target, LiveMigrate would make the VM block the drain.
    [[nodiscard]] Remedy strategy_fix(const Workload& vm, std::string_view cause) const {
        const std::string text{cause_of(cause).fix};
        const auto& fits = vm.fits->front();
        const bool has_obstacle = std::ranges::any_of(
            vm.obstacle_names, [cause](const auto& each) { return each != cause; });
        for (std::size_t node = 0; node < fits.size(); ++node) {
            if (node != vm.home && fits[node] <= Fit::unknown && !has_obstacle) {
                return change(vm, text, nested({"evictionStrategy"}, "LiveMigrate"),
                              Change::restart);
            }
        }
        return {.text = "give the VM a node to migrate to; then " + text,
                .actions = {remedy::scoutctl("where " + shell_word(vm.name)), remedy::Manual{},
                            remedy::Restart{.vm = vm.name}}};
    }

    [[nodiscard]] Remedy cpu_fix(const Workload& vm) {
        const auto cpu = cpus_.of(*vm.vmi, model_->objects().nodes[vm.home]);
        auto by_hand = general_remedy("cpu", vm.name,
                                      "give the VM a CPU model and features that another node "
                                      "supports, or add a node with its CPU");
        by_hand.actions.emplace_back(remedy::scoutctl("where " + shell_word(vm.name) + " -o wide"));
        if (!cpu) {
            return by_hand;
        }
        const bool has_features = !vm.vmi->cpu_features.empty();
        auto text = fmt::format(
            "set the VM's CPU model to the common model {}{}, and restart the VM once{}",
            cpu->model, has_features ? ", require no features that other nodes lack" : "",
            loss_clause(*cpu));
        if (has_features) {
            by_hand.text = std::move(text);
            return by_hand;
        }
        auto fix = change(vm, std::move(text), nested({"domain", "cpu"}, cpu_field(*cpu)),
                          Change::restart);
        fix.if_refused = std::move(by_hand.if_refused);
        fix.named_risk = "cpu-features";
        return fix;
    }

    /// Labels that KubeVirt or Kubernetes sets describe the node, so adding them is no fix. Nor is
    /// a new value for a label, which other pods may select.
    [[nodiscard]] Remedy label_fix(const Workload& vm, const std::string& node) const {
        const auto& labels = model_->objects().nodes[model_->node_index(node)].labels;
        std::vector<std::string> lacking;
        std::vector<std::string> words;
        for (const auto& [key, value] : cluster::plain_labels(vm.next->node_selector)) {
            if (labels.find(key) == value) {
                continue;
            }
            if (labels.contains(key) || migration::is_of_kubevirt(key) ||
                key.find("kubernetes.io/") != std::string::npos) {
                return {};
            }
            lacking.push_back(migration::pair_text(key, value));
            words.push_back(shell_word(key) + "=" + (value.empty() ? "" : shell_word(value)));
        }
        if (lacking.empty()) {
            return {};
        }
        return {
            .text = fmt::format("label {} with {} if that is true of it, or remove that from "
                                "the VM's nodeSelector",
                                node, fmt::join(lacking, ", ")),
            .actions = {remedy::Run{.arguments = fmt::format("label node {} {}", shell_word(node),
                                                             fmt::join(words, " "))}}};
    }

    /// One fix serves the whole namespace, so that no command undoes another.
    [[nodiscard]] Remedy quota_fix(const Workload& vm) {
        const auto space = vm.vmi->meta.space.view();
        const auto [known, is_new] = quota_fixes_.try_emplace(space);
        if (!is_new) {
            return known->second;
        }
        cluster::QuotaLimits limits;
        for (const auto* each : by_namespace_[space]) {
            cluster::raise_quota_limits(model_->view().index(), *each->vmi, each->launcher, limits);
        }
        std::vector<std::string> names;
        for (const auto& [quota, amounts] : limits) {
            json::object hard;
            for (const auto& [name, amount] : amounts) {
                hard[name] = quota_quantity(name, amount);
            }
            names.push_back(quota->meta.name);
            known->second.actions.emplace_back(merge_patch(
                "ResourceQuota", quota->meta, nested({"spec", "hard"}, std::move(hard))));
        }
        if (!names.empty()) {
            known->second.text = fmt::format(
                "raise the ResourceQuota {}, because a migration needs a second launcher pod",
                fmt::join(names, " and "));
        }
        return known->second;
    }

    [[nodiscard]] Remedy limit_fix() const {
        const cluster::MoveLimits defaults;
        const auto limits = cluster::move_limits(kubevirt_);
        json::object raised;
        if (limits.outbound == 0) {
            raised["parallelOutboundMigrationsPerNode"] = defaults.outbound;
        }
        if (limits.in_cluster == 0) {
            raised["parallelMigrationsPerCluster"] = defaults.in_cluster;
        }
        return {.text = {},
                .actions = {merge_patch(
                    "KubeVirt", kubevirt_->meta,
                    nested({"spec", "configuration", "migrations"}, std::move(raised)))}};
    }

    const Model* model_;
    const migration::CpuMap* map_;
    bool evicts_vms_;  ///< otherwise another eviction strategy cures nothing
    mutable std::optional<cluster::DiskPlanner> planner_;
    CommonCpus cpus_;
    cluster::Adviser adviser_;
    const kube::KubeVirt* kubevirt_;  ///< may be null
    std::unordered_map<std::string_view, const Workload*> vms_;
    std::unordered_map<std::string_view, std::vector<const Workload*>> by_namespace_;
    std::map<std::string_view, Remedy> quota_fixes_;  ///< by namespace
};

}  // namespace

void add_fixes(const Model& model, const migration::CpuMap* map,
               const migration::PrintedCommands& commands, std::vector<Blocker>& blockers,
               std::vector<Shutdown>* shutdowns) {
    FixWriter writer(model, map, commands, model.procedure().is_own_drain);
    for (auto& blocker : blockers) {
        writer.complete(blocker);
    }
    if (shutdowns != nullptr) {
        for (auto& shutdown : *shutdowns) {
            writer.complete(shutdown);
        }
    }
}

void add_own_drain_fixes(const Model& model, const migration::CpuMap* map,
                         const migration::PrintedCommands& commands,
                         std::vector<Blocker>& blockers) {
    FixWriter writer(model, map, commands, true);
    for (auto& blocker : blockers) {
        writer.complete(blocker);
    }
}

}  // namespace scout::rehearsal
