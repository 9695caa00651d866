// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/no_node.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "cluster/model/name_list.h"

namespace scout::preflight {
namespace {

using migration::NodeAnswer;
using migration::Reason;
using migration::ReasonCode;
using migration::Verdict;

bool is_special(std::string_view key) {
    constexpr std::array<std::string_view, 7> marks{
        "kubevirt.io/sev",        "kubevirt.io/tdx", "kubevirt.io/s390-pv", "kubevirt.io/realtime",
        "kubevirt.io/cpumanager", "cpumanager",      "resourceClaims"};
    return std::ranges::any_of(marks, [key](auto mark) { return key.starts_with(mark); });
}

const char* category_of(const Reason& reason) {
    if (reason.code == ReasonCode::resources) {
        const bool of_device = std::ranges::any_of(reason.keys, [](const auto& key) {
            return key.find('/') != std::string::npos || key.starts_with("hugepages-");
        });
        return of_device ? category::special : category::capacity;
    }
    if (std::ranges::count(reason.keys, "allocatable") > 0) {
        return category::capacity;
    }
    if (reason.layer == migration::Layer::truth || reason.code <= ReasonCode::not_reported) {
        return category::cpu;
    }
    return std::ranges::any_of(reason.keys, &is_special) ? category::special : category::scheduling;
}

/// The keys of these are what the VM asks for; of others, and all texts, may be the target's.
std::string discreet_text(const Reason& reason) {
    constexpr std::array of_vm{ReasonCode::feature, ReasonCode::machine_type, ReasonCode::model,
                               ReasonCode::resources, ReasonCode::selector};
    const bool with_keys = !reason.keys.empty() && std::ranges::count(of_vm, reason.code) > 0;
    return fmt::format("{}{}", to_string(reason.code),
                       with_keys ? ": " + cluster::first_names(reason.keys, 20) : "");
}

/// Reasons with the nodes that give them.
class Tally {
public:
    explicit Tally(bool names) : names_(names) {}

    /// Takes those of the category that say no, or those that leave it open. False: there are none.
    bool take(const NodeAnswer& node, std::string_view category, bool deciding) {
        std::set<std::string> texts;
        for (const auto& reason : node.comparison.reasons) {
            const auto layer = reason.layer == migration::Layer::truth ? node.comparison.truth
                                                                       : node.comparison.gate;
            if (category_of(reason) == category &&
                deciding ==
                    (layer == Verdict::cannot && reason.code != ReasonCode::not_comparable)) {
                texts.insert(names_ ? reason.text : discreet_text(reason));
            }
        }
        for (const auto& text : texts) {
            nodes_[text].push_back(node.node);
        }
        return !texts.empty();
    }

    /// The commonest three.
    [[nodiscard]] std::string text() const {
        std::multimap<std::size_t, std::string, std::greater<>> sorted;
        for (const auto& [text, nodes] : nodes_) {
            sorted.emplace(nodes.size(), fmt::format("{} ({})", text,
                                                     names_ ? cluster::first_names(nodes, 3)
                                                            : fmt::format("on {}", nodes.size())));
        }
        std::string out;
        for (int told = 0; told < 3 && !sorted.empty(); ++told) {
            out.append(told == 0 ? "" : "; ").append(sorted.extract(sorted.begin()).mapped());
        }
        return out;
    }

private:
    bool names_;
    std::map<std::string, std::vector<std::string>> nodes_;
};

}  // namespace

void tell_why_no_node(const std::vector<NodeAnswer>& nodes, bool names, Findings& out) {
    constexpr std::array sieves{category::cpu, category::special, category::scheduling,
                                category::capacity};
    std::vector<const NodeAnswer*> left;
    std::ranges::transform(nodes, std::back_inserter(left), [](const auto& node) { return &node; });
    const auto before = out.size();
    for (const auto* category : sieves) {
        Tally refusals(names);
        auto rest = left;
        std::erase_if(rest, [&refusals, category](const auto* node) {
            return refusals.take(*node, category, true);
        });
        if (rest.empty()) {
            Say(out, category)
                .fail("no-node",
                      fmt::format("no node fits{}: {}",
                                  left.size() < nodes.size()
                                      ? fmt::format(" among the {} that passed the other checks",
                                                    left.size())
                                      : "",
                                  refusals.text()));
        } else {
            left = std::move(rest);
        }
    }
    for (const auto* category : sieves) {
        Tally doubts(names);
        if (std::ranges::count_if(left, [&doubts, category](const auto* node) {
                return doubts.take(*node, category, false);
            }) > 0) {
            Say(out, category)
                .warn("no-certain-node", "no node is confirmed to fit: " + doubts.text());
        }
    }
    if (out.size() == before) {
        Say(out, category::scheduling).warn("no-certain-node", "no node is confirmed to fit");
    }
}

}  // namespace scout::preflight
