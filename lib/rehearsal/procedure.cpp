// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/procedure.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/guard/by_name.h"
#include "cluster/model/objects.h"
#include "cluster/platform/platforms.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/scheduler/upgrade_objects.h"
#include "kube/objects/node.h"
#include "rehearsal/ignored_budgets.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {
namespace {

using Nodes = std::vector<std::size_t>;

Steps control_plane_first(const cluster::Objects& objects, const Nodes& nodes,
                          std::size_t at_once) {
    Nodes control_plane;
    Nodes others;
    for (const auto node : nodes) {
        (is_control_plane(objects.nodes[node]) ? control_plane : others).push_back(node);
    }
    auto out = steps_of(control_plane, 1);
    for (auto& step : steps_of(others, at_once)) {
        out.push_back(std::move(step));
    }
    return out;
}

/// A node's present configuration is named rendered-POOL-HASH.
std::map<std::string, Nodes> nodes_by_pool(const cluster::Objects& objects, const Nodes& nodes) {
    constexpr std::string_view prefix = "rendered-";
    std::map<std::string_view, std::string_view> pools;
    for (const auto& room : objects.scheduling->rooms) {
        if (auto config = room.machine_config.view(); config.starts_with(prefix)) {
            config.remove_prefix(prefix.size());
            pools[room.meta.name] = config.substr(0, config.rfind('-'));
        }
    }
    std::map<std::string, Nodes> out;
    for (const auto index : nodes) {
        const auto& node = objects.nodes[index];
        const auto found = pools.find(node.meta.name);
        const std::string_view by_role = is_control_plane(node) ? "master" : "worker";
        out[std::string{found == pools.end() ? by_role : found->second}].push_back(index);
    }
    return out;
}

/// A percentage is rounded down, and the result is at least 1.
std::size_t pool_step_size(std::string_view max_unavailable, std::size_t nodes) {
    std::size_t number = 1;
    std::from_chars(max_unavailable.begin(), max_unavailable.end(), number);
    return std::max<std::size_t>(max_unavailable.ends_with('%') ? number * nodes / 100 : number, 1);
}

/// Takes the unavailable nodes out of the pool, and returns what is left of its step's size. A pool
/// that they stall is rehearsed as if they were back. See layered_node_state.go of the operator.
std::size_t drop_unavailable(const cluster::Objects& objects, const UnavailableNode& pool,
                             std::size_t size, Nodes& members, UpgradeSteps& out) {
    std::vector<UnavailableNode> found;
    Nodes others;
    for (const auto index : members) {
        const auto& node = objects.nodes[index];
        const auto* room = cluster::guarding::named(objects.scheduling->rooms, "", node.meta.name);
        const auto desired = room == nullptr ? "" : room->desired_config.view();
        const bool is_known = room != nullptr && desired.starts_with("rendered-");
        if (unavailability(node, true).empty() ||
            (is_known && desired != room->machine_config.view())) {
            others.push_back(index);
        } else {
            found.push_back(
                {.node = index,
                 .pool = pool.pool,
                 .missing = is_known ? pool.missing : "the node's annotation desiredConfig"});
        }
    }
    const bool stalls = found.size() >= size || others.empty();
    for (auto& each : found) {
        each.stalls_pool = stalls;
        out.unavailable.push_back(std::move(each));
    }
    if (stalls) {
        return size;
    }
    members = std::move(others);
    return size - found.size();
}

UpgradeSteps pools_at_once(const cluster::Objects& objects, const Nodes& nodes,
                           std::optional<std::size_t> at_once) {
    const auto rank = [&objects](std::size_t index) {
        const auto& node = objects.nodes[index];
        const auto zone = node.labels.find("topology.kubernetes.io/zone");
        return std::tuple{!zone, zone.value_or(""), node.creation.value_or(WallTime{})};
    };
    const auto& known = objects.scheduling->pools;
    UpgradeSteps out;
    Steps last;
    for (auto& [name, members] : nodes_by_pool(objects, nodes)) {
        const auto found =
            std::ranges::find(known, name, [](const auto& each) { return each.meta.name; });
        const auto pool = found == known.end() ? cluster::MachinePool{} : *found;
        std::ranges::stable_sort(members, {}, rank);
        const auto own_size = pool_step_size(pool.max_unavailable.view(), members.size());
        auto size = name == "master" ? own_size : at_once.value_or(own_size);
        if (!pool.paused) {
            const bool is_known = found != known.end() || name == "master" || at_once;
            size = drop_unavailable(
                objects, {.pool = name, .missing = is_known ? "" : "the MachineConfigPool"}, size,
                members, out);
        }
        const auto steps = steps_of(members, size);
        if (pool.paused) {
            out.paused_pools.push_back(name);
            last.insert(last.end(), steps.begin(), steps.end());
            continue;
        }
        out.steps.resize(std::max(out.steps.size(), steps.size()));
        for (std::size_t i = 0; i < steps.size(); ++i) {
            out.steps[i].insert(out.steps[i].end(), steps[i].begin(), steps[i].end());
        }
    }
    out.steps.insert(out.steps.end(), last.begin(), last.end());
    return out;
}

/// `platform` is null if it does not drain the nodes.
cluster::DrainDeadline chosen_deadline(const cluster::Platform* platform, const Choices& choices) {
    auto out = platform == nullptr ? cluster::DrainDeadline{} : platform->deadline;
    if (const auto time = choices.drain_deadline) {
        out.seconds = time->count();
    }
    return out;
}

}  // namespace

std::string_view unavailability(const kube::Node& node, bool counts_conditions) {
    const auto has = [&node, counts_conditions](std::string_view type) {
        return counts_conditions && kube::is_true(kube::find_condition(node.conditions, type));
    };
    if (const auto* ready = kube::find_condition(node.conditions, "Ready");
        ready != nullptr && !kube::is_true(ready)) {
        return "is not ready";
    }
    if (has("DiskPressure")) {
        return "has disk pressure";
    }
    if (has("NetworkUnavailable")) {
        return "has no network";
    }
    return node.unschedulable ? "is cordoned" : "";
}

bool is_control_plane(const kube::Node& node) {
    return node.labels.contains("node-role.kubernetes.io/control-plane") ||
           node.labels.contains("node-role.kubernetes.io/master") ||
           node.labels.contains("node-role.kubernetes.io/etcd");
}

Result<Procedure> procedure_of(const cluster::Objects& objects, const Choices& choices,
                               bool is_upgrade) {
    const bool is_chosen = !choices.platform.empty() && choices.platform != "auto";
    const auto* platform = is_chosen ? cluster::find_platform(choices.platform)
                                     : &cluster::recognise_platform(objects);
    if (platform == nullptr) {
        std::vector<std::string_view> names{"auto"};
        for (const auto& each : cluster::platforms()) {
            names.push_back(each.name);
        }
        return fail(Errc::invalid, fmt::format("--platform must be one of {}, found '{}'",
                                               fmt::join(names, ", "), choices.platform));
    }
    if (auto checked = check_ignored_budgets(choices.ignored_budgets, objects); !checked) {
        return fail(std::move(checked.error()));
    }
    // Only `scoutctl drain` moves disks and stops what it cannot move. It does not follow the
    // platform's procedure.
    const bool is_own_drain =
        (choices.stop_unmovable || choices.disks.move) && !is_chosen && !choices.surge;
    if (is_own_drain && (is_upgrade || choices.stop_unmovable)) {
        platform = Procedure{}.platform;
    }
    is_upgrade = is_upgrade || is_chosen;
    return Procedure{.platform = platform,
                     .is_upgrade = is_upgrade,
                     .surge = choices.surge.value_or(is_upgrade ? platform->surge : 0),
                     .ignored_budgets = choices.ignored_budgets,
                     .skips_drain = is_upgrade && platform->stops_vms && objects.nodes.size() == 1,
                     .disks = choices.disks,
                     .deadline = chosen_deadline(is_upgrade ? platform : nullptr, choices),
                     .stop = {choices.stop.begin(), choices.stop.end()},
                     .skip = {choices.skip.begin(), choices.skip.end()},
                     .stop_unmovable = choices.stop_unmovable,
                     .is_own_drain = is_own_drain};
}

Steps steps_of(const std::vector<std::size_t>& nodes, std::size_t at_once) {
    Steps out;
    for (std::size_t i = 0; i < nodes.size(); ++i) {
        (i % at_once == 0 ? out.emplace_back() : out.back()).push_back(nodes[i]);
    }
    return out;
}

UpgradeSteps upgrade_steps(const cluster::Objects& objects, const Procedure& procedure,
                           const std::vector<std::size_t>& nodes,
                           std::optional<std::size_t> at_once) {
    switch (procedure.platform->order) {
        case cluster::NodeOrder::by_pool:
            return pools_at_once(objects, nodes, at_once);
        case cluster::NodeOrder::control_plane_first:
            return {.steps = control_plane_first(objects, nodes, at_once.value_or(1)),
                    .paused_pools = {}};
        case cluster::NodeOrder::any:
            break;
    }
    return {.steps = steps_of(nodes, at_once.value_or(1)), .paused_pools = {}};
}

}  // namespace scout::rehearsal
