// SPDX-License-Identifier: Apache-2.0
#include "migration/placement/cheapest_change.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "migration/labels/labels.h"

namespace scout::migration {
namespace {

/// What mends a reason, and how much it is asked of people: more than all that is cheaper together.
struct Change {
    unsigned cost = 0;
    std::string_view words;
};

/// Kubernetes sets it by what is wrong with the node: pressure, no network, no word of its kubelet.
bool is_of_the_nodes_state(const Reason& reason) {
    return std::any_of(reason.keys.begin(), reason.keys.end(), [](const std::string& key) {
        return key.starts_with("node.kubernetes.io/");
    });
}

/// A cordon names no label; what else keeps VMs away does.
Change opening(const Reason& reason) {
    const auto speaks_of = [&reason](std::string_view key) {
        return std::find(reason.keys.begin(), reason.keys.end(), key) != reason.keys.end();
    };
    if (reason.keys.empty()) {
        return {1, "uncordon it"};
    }
    if (speaks_of("node.kubernetes.io/not-ready")) {
        return {32, "make the node ready"};
    }
    if (speaks_of("node.kubernetes.io/disk-pressure") ||
        speaks_of("node.kubernetes.io/pid-pressure")) {
        return {64, "relieve the node's disk or PID pressure"};
    }
    if (speaks_of(label::schedulable)) {
        return {64, "check why virt-handler is not running"};
    }
    return {32, "change the node placement in the KubeVirt object or the node's labels"};
}

/// None: nothing does, or not without another host or a restart that changes the guest.
std::optional<Change> change_for(const Reason& reason) {
    if (reason.code == ReasonCode::resources && reason.rule == quota_rule) {
        return Change{16, "raise the ResourceQuota"};
    }
    switch (reason.code) {
        case ReasonCode::unschedulable:
            return opening(reason);
        case ReasonCode::taint:
            if (is_of_the_nodes_state(reason)) {
                return Change{64, "fix the node condition that causes the taint"};
            }
            return Change{2, "remove the taint or add a toleration to the VM"};
        case ReasonCode::host_port:
        case ReasonCode::resources:
        case ReasonCode::topology_spread:
        case ReasonCode::pod_anti_affinity:
            return Change{8, "move other pods off the node"};
        case ReasonCode::pod_affinity:
        case ReasonCode::node_affinity:
        case ReasonCode::selector:
            return Change{32, "change the VM's selector or affinity, or the node's labels"};
        case ReasonCode::tsc_label:
            return Change{32, "let KubeVirt label the node for that frequency"};
        case ReasonCode::stale_selector:
            return Change{128, "restart the VM to reset its CPU selectors"};
        default:
            return std::nullopt;
    }
}

struct Way {
    bool open = false;  ///< what cannot be told of it stays so
    unsigned cost = 0;
    std::string node;
    std::string text;
};

/// None: there is none to this node.
std::optional<Way> way_to(const NodeAnswer& answer, bool may_restart) {
    const auto& [node, comparison] = answer;
    if (comparison.truth == Verdict::cannot || comparison.gate != Verdict::cannot) {
        return std::nullopt;
    }
    Way way{.open = false, .cost = 0, .node = node, .text = {}};
    bool restarted = false;
    std::set<std::string_view> words;
    for (const auto& reason : comparison.reasons) {
        if (reason.layer != Layer::stock) {
            continue;
        }
        if (reason.code == ReasonCode::not_comparable) {
            way.open = true;
            continue;
        }
        restarted = restarted || reason.code == ReasonCode::stale_selector;
        const auto change = change_for(reason);
        if (!change || (restarted && !may_restart)) {
            return std::nullopt;
        }
        if (words.insert(change->words).second) {
            way.cost += change->cost;
            way.text += (way.text.empty() ? "" : ", and ") + std::string{change->words};
        }
    }
    // A guest that is restarted has a CPU that is known.
    way.open = way.open || (comparison.truth != Verdict::can && !restarted);
    return way.text.empty() ? std::nullopt : std::optional{std::move(way)};
}

}  // namespace

std::optional<std::string> cheapest_change(const Placement& placement) {
    std::optional<Way> best;
    bool may_go = false;
    const bool may_restart = std::ranges::none_of(placement.note_kinds, [](const auto& each) {
        return each.second.code == restart_refused_note;
    });
    for (const auto& answer : placement.nodes) {
        if (answer.comparison.verdict == Verdict::can) {
            return std::nullopt;
        }
        may_go = may_go || answer.comparison.verdict == Verdict::unknown;
        auto way = way_to(answer, may_restart);
        if (way && (!best || std::pair{way->open, way->cost} < std::pair{best->open, best->cost})) {
            best = std::move(way);
        }
    }
    if (!best || (best->open && may_go)) {
        return std::nullopt;
    }
    return "on " + best->node + ": " + best->text +
           (best->open ? "; it is not known whether the VM can run there" : "");
}

}  // namespace scout::migration
