// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/fixes.h"

#include <cstddef>
#include <cstdint>
#include <map>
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
#include "cluster/model/node_profile.h"
#include "cluster/model/node_state.h"
#include "cluster/model/objects.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/scheduler/target_quota.h"
#include "kube/objects/meta.h"
#include "migration/cpu/baseline.h"
#include "migration/cpu/cpu_map.h"
#include "migration/cpu/profile.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/labels/labels.h"
#include "migration/labels/stock_gate.h"
#include "rehearsal/blockers.h"
#include "rehearsal/causes.h"
#include "rehearsal/model.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/workload.h"

namespace scout::rehearsal {
namespace {

namespace json = boost::json;

struct Fix {
    std::string text;
    std::vector<std::string> commands = {};
};

/// Whether KubeVirt can apply a change of the VM's template to the running VMI.
enum class Change : std::uint8_t { live, restart };

std::string namespaced_name(const kube::ObjectMeta& meta) {
    return fmt::format("{} -n {}", shell_word(meta.name), shell_word(meta.space.view()));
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

class FixWriter {
public:
    FixWriter(const Model& model, const migration::CpuMap* map,
              const migration::PrintedCommands& commands)
        : model_(&model),
          map_(map),
          commands_(&commands),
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
        auto fix = blocker_fix(*found->second, blocker);
        if (!fix.text.empty()) {
            blocker.fix = std::move(fix.text);
        }
        blocker.commands = std::move(fix.commands);
        protect_deleted_claims(*found->second, blocker.fix, blocker.commands);
    }

    void complete(Shutdown& shutdown) {
        const auto& vm = *vms_.at(shutdown.vmi);
        if (shutdown.forced || shutdown.cause == "pinned") {
            Blocker same{.vmi = shutdown.vmi,
                         .node = shutdown.node,
                         .reasons = {},
                         .fix = shutdown.fix,
                         .cause = shutdown.cause,
                         .nearest = shutdown.nearest};
            complete(same);
            shutdown.fix = std::move(same.fix);
            shutdown.commands = std::move(same.commands);
            return;
        }
        auto fix = shutdown.cause == "no-strategy" ? strategy_fix(vm, shutdown.cause)
                                                   : migratable_fix(vm, shutdown.cause);
        if (shutdown.cause != "no-strategy" && vm.stop_cause.empty() && vm.strategy == "None") {
            fix.text += "; then set its evictionStrategy to LiveMigrate";
        }
        shutdown.fix = std::move(fix.text);
        shutdown.commands = std::move(fix.commands);
        protect_deleted_claims(vm, shutdown.fix, shutdown.commands);
    }

    /// A claim that is being deleted disappears when the VM's pod ends.
    void protect_deleted_claims(const Workload& vm, std::string& fix,
                                std::vector<std::string>& commands) const {
        for (const auto& name : vm.pod->claims) {
            const auto* claim = model_->cluster().find_claim(vm.pod->space, name);
            if (claim != nullptr && claim->deleting) {
                fix = fmt::format(
                    "copy the data of the deleted claim {} first, which a stop or restart "
                    "destroys; then {}",
                    name, fix);
                commands.clear();
                return;
            }
        }
    }

private:
    [[nodiscard]] Fix blocker_fix(const Workload& vm, const Blocker& blocker) {
        const auto& cause = blocker.cause;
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
            return {.text = fmt::format("uncordon {} if its maintenance is over", blocker.nearest),
                    .commands = {commands_->kubectl("uncordon " + shell_word(blocker.nearest))}};
        }
        if ((cause == "stale-selector" || cause == "launcher-upgrade") && vm.vmi->has_vm) {
            return {.text = {}, .commands = {restart(vm)}};
        }
        return {};
    }

    [[nodiscard]] std::string patch(std::string_view kind, const kube::ObjectMeta& meta,
                                    const json::value& body) const {
        std::string quoted;
        for (const char each : json::serialize(body)) {
            quoted += each == '\'' ? std::string{R"(\u0027)"} : std::string(1, each);
        }
        return commands_->kubectl(
            fmt::format("patch {} {} --type merge -p '{}'", kind, namespaced_name(meta), quoted));
    }

    [[nodiscard]] std::string restart(const Workload& vm) const {
        return fmt::format("virtctl{} restart {}", commands_->access,
                           namespaced_name(vm.vmi->meta));
    }

    /// A VMI's own specification cannot be changed, so one without a VM gets no commands.
    [[nodiscard]] Fix change(const Workload& vm, std::string text, json::value spec,
                             Change how) const {
        if (!vm.vmi->has_vm) {
            return {.text = text + "; this VMI has no VM, so " +
                            (vm.vmi->controlled ? "change its owner's template and delete the VMI"
                                                : "change its manifest and create it again")};
        }
        Fix fix{.text = std::move(text),
                .commands = {patch("vm", vm.vmi->meta,
                                   nested({"spec", "template", "spec"}, std::move(spec)))}};
        if (how == Change::restart) {
            fix.commands.push_back(restart(vm));
        }
        return fix;
    }

    [[nodiscard]] Fix unpin(const Workload& vm) const {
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
        return change(vm,
                      fmt::format("remove the node's name from the VM's {}{}", field,
                                  staged ? ", and restart the VM once"
                                         : "; a restart is needed only if the VM then gets the "
                                           "condition RestartRequired"),
                      std::move(spec), staged ? Change::restart : Change::live);
    }

    [[nodiscard]] Fix migratable_fix(const Workload& vm, std::string_view cause) const {
        std::vector<std::string> claims;
        claims.reserve(vm.vmi->traits.unshared_claims.size());
        for (const auto& claim : vm.vmi->traits.unshared_claims) {
            claims.push_back(shell_word(claim.view()));
        }
        if (cause != "rwo-disk" || claims.empty()) {
            return {.text = std::string{cause_of(cause).fix}};
        }
        // The size and the class are needed for the new claim.
        return {
            .text = fmt::format("move the claim{} {} to ReadWriteMany storage",
                                claims.size() == 1 ? "" : "s", fmt::join(claims, ", ")),
            .commands = {commands_->kubectl(fmt::format("get pvc {} -n {}", fmt::join(claims, " "),
                                                        shell_word(vm.vmi->meta.space.view())))}};
    }

    /// A disk or a network can be changed. For a device, a shutdown is the usual answer.
    [[nodiscard]] Fix with_shutdown(const Workload& vm, std::string_view cause) const {
        auto fix = migratable_fix(vm, cause);
        if (model_->procedure().stops_vms()) {
            fix.text += stop_advice;
            return fix;
        }
        fix.text += shutdown_advice;
        if (cause != "host-device") {
            return fix;
        }
        return change(vm, std::move(fix.text),
                      nested({"evictionStrategy"}, "LiveMigrateIfPossible"), Change::restart);
    }

    /// Without a target, LiveMigrate would make the VM block the drain.
    [[nodiscard]] Fix strategy_fix(const Workload& vm, std::string_view cause) const {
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
                .commands = {commands_->query("where " + shell_word(vm.name))}};
    }

    /// The baseline of the nodes that accept VMs and have this node's architecture and vendor.
    /// Empty if there is none.
    const std::string& common_model(const kube::Node& home) {
        const auto kind_of = [](const kube::Node& node) {
            std::string kind{node.labels.find(migration::label::arch).value_or("")};
            for (const auto& vendor : node.labels.with_prefix(migration::label::vendor)) {
                kind += vendor.first.view();
            }
            return kind;
        };
        const auto [known, is_new] = models_.try_emplace(kind_of(home));
        if (!is_new) {
            return known->second;
        }
        const auto& objects = model_->objects();
        std::vector<migration::Profile> profiles;
        profiles.reserve(objects.nodes.size());
        std::vector<migration::NamedProfile> hosts;
        for (const auto& node : objects.nodes) {
            if (kind_of(node) == known->first &&
                node.labels.find(migration::label::schedulable) == "true") {
                const auto stock = migration::stock_node(cluster::plain_labels(node.labels));
                profiles.push_back(cluster::truth_profile(
                    cluster::node_profile(node, stock, objects), stock, map_));
                hosts.push_back({.name = node.meta.name, .profile = profiles.back()});
            }
        }
        if (hosts.size() > 1) {
            known->second = migration::find_baseline(hosts, map_).model.value_or("");
        }
        return known->second;
    }

    [[nodiscard]] Fix cpu_fix(const Workload& vm) {
        const auto& home = model_->objects().nodes[vm.home];
        const auto& model = common_model(home);
        if (model.empty() || vm.vmi->cpu_model == model ||
            !home.labels.contains(std::string{migration::label::cpu_model} + model)) {
            return {.text =
                        "give the VM a CPU model and features that another node supports, or "
                        "add a node with its CPU",
                    .commands = {commands_->query("where " + shell_word(vm.name) + " -o wide")}};
        }
        json::object cpu{{"model", model}};
        const bool has_features = !vm.vmi->cpu_features.empty();
        auto fix = change(
            vm,
            fmt::format("set the VM's CPU model to the common model {}{}, and "
                        "restart the VM once",
                        model, has_features ? ", require no features that other nodes lack" : ""),
            nested({"domain", "cpu"}, std::move(cpu)), Change::restart);
        if (has_features) {
            fix.commands = {commands_->query("where " + shell_word(vm.name) + " -o wide")};
        }
        return fix;
    }

    /// Labels that KubeVirt or Kubernetes sets describe the node, so adding them is no fix. Nor is
    /// a new value for a label, which other pods may select.
    [[nodiscard]] Fix label_fix(const Workload& vm, const std::string& node) const {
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
        return {.text = fmt::format("label {} with {} if that is true of it, or remove that from "
                                    "the VM's nodeSelector",
                                    node, fmt::join(lacking, ", ")),
                .commands = {commands_->kubectl(
                    fmt::format("label node {} {}", shell_word(node), fmt::join(words, " ")))}};
    }

    /// One fix serves the whole namespace, so that no command undoes another.
    [[nodiscard]] Fix quota_fix(const Workload& vm) {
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
            known->second.commands.push_back(
                patch("resourcequota", quota->meta, nested({"spec", "hard"}, std::move(hard))));
        }
        if (!names.empty()) {
            known->second.text = fmt::format(
                "raise the ResourceQuota {}, because a migration needs a second launcher pod",
                fmt::join(names, " and "));
        }
        return known->second;
    }

    [[nodiscard]] Fix limit_fix() const {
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
                .commands = {
                    patch("kubevirt", kubevirt_->meta,
                          nested({"spec", "configuration", "migrations"}, std::move(raised)))}};
    }

    const Model* model_;
    const migration::CpuMap* map_;
    const migration::PrintedCommands* commands_;
    const kube::KubeVirt* kubevirt_;  ///< may be null
    std::unordered_map<std::string_view, const Workload*> vms_;
    std::unordered_map<std::string_view, std::vector<const Workload*>> by_namespace_;
    std::map<std::string, std::string> models_;    ///< by architecture and vendor
    std::map<std::string_view, Fix> quota_fixes_;  ///< by namespace
};

}  // namespace

void add_fixes(const Model& model, const migration::CpuMap* map,
               const migration::PrintedCommands& commands, std::vector<Blocker>& blockers,
               std::vector<Shutdown>* shutdowns) {
    FixWriter writer(model, map, commands);
    for (auto& blocker : blockers) {
        writer.complete(blocker);
    }
    if (shutdowns != nullptr) {
        for (auto& shutdown : *shutdowns) {
            writer.complete(shutdown);
        }
    }
}

}  // namespace scout::rehearsal
