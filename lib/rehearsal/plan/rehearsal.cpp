// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/rehearsal.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <numeric>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/text/described_json.h"
#include "cluster/model/name_list.h"
#include "rehearsal/limits/limit_warnings.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/plan/fixes.h"
#include "rehearsal/plan/forecast_results.h"
#include "rehearsal/plan/platform_holds.h"
#include "rehearsal/plan/target_warnings.h"
#include "rehearsal/plan/time_limits.h"
#include "rehearsal/rolling/rolling_drain.h"

namespace scout::rehearsal {
namespace {

using NodeOrder = std::vector<std::size_t>;

Result<NodeOrder> named_nodes(const cluster::Objects& objects,
                              const std::vector<std::string>& names) {
    NodeOrder out;
    for (const auto& name : names) {
        const auto node = cluster::find_node(objects, name);
        if (!node) {
            return fail(node.error());
        }
        const auto index = static_cast<std::size_t>(*node - objects.nodes.data());
        if (std::ranges::count(out, index) > 0) {
            return fail(Errc::invalid, fmt::format("node {} is named twice", name));
        }
        out.push_back(index);
    }
    return out;
}

Result<NodeOrder> all_nodes(const cluster::Objects& objects) {
    if (objects.nodes.empty()) {
        return fail(Errc::not_found, "the input has no nodes");
    }
    NodeOrder out(objects.nodes.size());
    std::iota(out.begin(), out.end(), std::size_t{0});
    return out;
}

/// None: the platform decides.
std::optional<std::size_t> step_size(const Options& options, const Procedure& procedure) {
    std::optional<std::size_t> chosen;
    if (const auto count = options.choices.max_unavailable) {
        chosen = static_cast<std::size_t>(std::max(*count, 0));
    }
    if (procedure.surge > 0) {
        return procedure.surge + chosen.value_or(0);
    }
    return options.is_upgrade ? chosen : chosen.value_or(options.nodes.size());
}

void warn_of_paused_pools(const std::vector<std::string>& pools, Rehearsal& out) {
    if (!pools.empty()) {
        out.warnings.push_back({.code = "paused-pool",
                                .subjects = {},
                                .text = "the upgrade waits until these MachineConfigPools are "
                                        "unpaused, so they are rehearsed last: " +
                                        cluster::first_names(pools, 3)});
    }
}

/// The warning without the VMs and pods that are known not to leave, or whose targets the scheduler
/// does not choose.
void drop_blockers(const Model& model, const Rehearsal& result, Warning& warning) {
    const auto& procedure = model.procedure();
    std::set<std::string_view> known(procedure.skip.begin(), procedure.skip.end());
    for (const auto& one : model.workloads()) {
        if (procedure.is_own_drain && one.role == Role::vm) {
            known.insert(one.name);
        }
    }
    for (const auto& blocker : result.blockers) {
        known.insert(blocker.pod ? *blocker.pod : blocker.vmi);
    }
    for (const auto& shutdown : result.shutdowns) {
        known.insert(shutdown.vmi);
    }
    std::erase_if(warning.subjects, [&known](const auto& name) { return known.contains(name); });
    warning.text = other_choice_text(warning.subjects);
}

/// Describes the smallest class of nodes to which some of these VMs are confined, if there is one.
std::string scarce_nodes_text(const Model& model, const std::vector<std::string>& sorted_names) {
    std::map<const Fits*, std::size_t> vms;
    for (const auto& one : model.workloads()) {
        if (one.migrates() && std::ranges::binary_search(sorted_names, one.name)) {
            ++vms[one.fits];
        }
    }
    std::map<NodeOrder, std::size_t> classes;
    for (const auto& [fits, count] : vms) {
        NodeOrder nodes;
        for (std::size_t node = 0; node < model.node_count(); ++node) {
            if (fits->back()[node] <= Fit::unknown) {
                nodes.push_back(node);
            }
        }
        classes[nodes] += count;
    }
    const auto scarce =
        std::ranges::min_element(classes, {}, [](const auto& each) { return each.first.size(); });
    if (scarce == classes.end() || scarce->first.empty() ||
        scarce->first.size() == model.node_count()) {
        return {};
    }
    std::vector<std::string> names(scarce->first.size());
    std::ranges::transform(scarce->first, names.begin(),
                           [&model](std::size_t node) { return model.node_name(node); });
    return fmt::format("; {} of them can run on only {} of the {} nodes ({})", scarce->second,
                       names.size(), model.node_count(), cluster::first_names(names, 3));
}

Order summary_of(const Rehearsal& rehearsal, const cluster::DrainDeadline& deadline) {
    Order out{
        .nodes = {}, .verdict = rehearsal.verdict, .migrations = 0, .seconds = rehearsal.seconds};
    for (const auto& step : rehearsal.steps) {
        out.nodes.insert(out.nodes.end(), step.nodes.begin(), step.nodes.end());
        out.migrations += step.migrations.size();
        if (deadline.seconds > 0 && !deadline.is_retried && step.seconds > deadline.seconds) {
            out.verdict = worse(out.verdict, Verdict::unknown);
        }
        for (const auto& each : step.migrations) {
            out.disk_bytes += each.disk_bytes.value_or(0);
        }
    }
    return out;
}

/// Orders that are worth a try, the most promising first. A VM migrates again if its target is
/// drained later, and the scheduler prefers empty nodes, so the emptiest node is a good start.
std::vector<NodeOrder> orders_to_try(const Model& model, const NodeOrder& given,
                                     const Rehearsal& result) {
    std::vector<std::ptrdiff_t> vms(model.node_count());
    std::vector<std::ptrdiff_t> blockers(model.node_count());
    for (const auto& one : model.workloads()) {
        if (one.migrates() && one.home != no_node) {
            ++vms[one.home];
        }
    }
    for (const auto& blocker : result.blockers) {
        ++blockers[model.node_index(blocker.node)];
    }
    std::vector<NodeOrder> out;
    const auto add = [&out, &given](const std::vector<std::ptrdiff_t>& key, std::ptrdiff_t sign) {
        auto order = given;
        std::ranges::stable_sort(order, {},
                                 [&key, sign](std::size_t node) { return sign * key[node]; });
        if (order != given && std::ranges::count(out, order) == 0) {
            out.push_back(std::move(order));
        }
    };
    add(blockers, -1);
    add(model.local_disk_bytes(), 1);
    add(vms, 1);
    add(blockers, 1);
    add(vms, -1);
    if (given.size() > 1) {
        out.emplace_back(given.rbegin(), given.rend());
    }
    // A simulation checks about every pod against every node. A large cluster gets one try.
    constexpr std::size_t most_checks = 500'000;
    const auto checks = std::max<std::size_t>(model.workloads().size() * model.node_count(), 1);
    out.resize(std::min(out.size(), std::max<std::size_t>(most_checks / checks, 1)));
    return out;
}

std::optional<Order> better_order(const Model& model, const NodeOrder& given, std::size_t at_once,
                                  const Rehearsal& result) {
    const auto rank = [](const Order& order) {
        return std::tuple{order.verdict == Verdict::unknown, order.disk_bytes, order.migrations};
    };
    const auto& deadline = model.procedure().deadline;
    auto best = summary_of(result, deadline);
    bool found = false;
    for (const auto& order : orders_to_try(model, given, result)) {
        auto other = summary_of(simulate(model, steps_of(order, at_once), Reasons::skip), deadline);
        if (other.verdict != Verdict::blocks &&
            (best.verdict == Verdict::blocks || rank(other) < rank(best))) {
            best = std::move(other);
            found = true;
        }
    }
    return found ? std::optional{std::move(best)} : std::nullopt;
}

}  // namespace

void complete(const Model& model, const Steps& steps, std::vector<std::string> missing,
              Rehearsal& result) {
    for (auto& warning : other_choices(model, steps)) {
        if (warning.code == "other-choice") {
            drop_blockers(model, result, warning);
            warning.text += scarce_nodes_text(model, warning.subjects);
        }
        if (!warning.subjects.empty()) {
            result.warnings.push_back(std::move(warning));
        }
    }
    warn_of_target_conditions(model, result);
    add_quota_warning(model, result);
    note_maintenance_refusals(model, steps, result);
    std::ranges::move(model.missing_input(), std::back_inserter(missing));
    if (!missing.empty()) {
        result.unknowns.insert(result.unknowns.begin(), missing.begin(), missing.end());
        result.verdict = worse(result.verdict, Verdict::unknown);
        if (result.proposed_order) {
            result.proposed_order->verdict = Verdict::unknown;
        }
    }
}

Result<Rehearsal> rehearse(const cluster::Objects& objects, const Options& options,
                           const migration::CpuMap* map) {
    const auto procedure = procedure_of(objects, options.choices, options.is_upgrade);
    if (!procedure) {
        return fail(procedure.error());
    }
    const auto at_once = step_size(options, *procedure);
    if (at_once == 0) {
        return fail(Errc::invalid, "at least one node must be drained in each step");
    }
    const auto order =
        options.nodes.empty() ? all_nodes(objects) : named_nodes(objects, options.nodes);
    if (!order) {
        return fail(order.error());
    }
    if (objects.scheduling == nullptr) {
        return fail(Errc::invalid, "the input has no scheduling data");
    }
    const Model model(objects, Arrival::migration, options.after, map, *procedure);
    const auto planned =
        options.is_upgrade
            ? upgrade_steps(objects, *procedure, *order, at_once)
            : UpgradeSteps{.steps = steps_of(*order, at_once.value_or(1)), .paused_pools = {}};
    const auto& steps = planned.steps;
    auto out = simulate(model, steps, Reasons::find);
    const bool is_order_free =
        !procedure->is_upgrade || procedure->platform->order == cluster::NodeOrder::any;
    if (options.propose_order && is_order_free && steps.size() > 1) {
        out.proposed_order = better_order(model, *order, at_once.value_or(1), out);
    }
    warn_of_paused_pools(planned.paused_pools, out);
    complete(model, steps, options.missing, out);
    add_fixes(model, map, options.commands, out.blockers, &out.shutdowns);
    add_platform_holds(model, planned, options, out);
    const auto limits = cluster::move_limits(cluster::kubevirt_in_force(objects.kubevirts));
    add_forecasts(model, limits, options.commands, out);
    add_time_limits(*procedure, options.choices, limits, out);
    return out;
}

std::string to_json(const Rehearsal& rehearsal) {
    auto out = described::write(rehearsal, described::Empty::keep);
    for (const auto& text : unknown_overruns(rehearsal)) {
        out.at("unknowns").as_array().emplace_back(text);
    }
    return boost::json::serialize(out);
}

std::string to_json(const Failover& failover) {
    return boost::json::serialize(described::write(failover, described::Empty::keep));
}

std::string_view to_string(Verdict verdict) noexcept {
    return verdict == Verdict::completes ? "completes"
           : verdict == Verdict::blocks  ? "blocks"
                                         : "unknown";
}

}  // namespace scout::rehearsal
