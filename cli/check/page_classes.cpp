// SPDX-License-Identifier: Apache-2.0
#include "cli/check/page_classes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cluster/levels/levels.h"
#include "cluster/model/node_state.h"
#include "migration/labels/labels.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

cluster::Levels page_levels(const check::Evaluation& input, migration::Layer layer) {
    cluster::LevelOptions options;
    options.layer = layer;
    options.map = input.map;
    // A refusal that was left out would read as "unknown".
    options.most_refusals = std::numeric_limits<std::size_t>::max() / 2;
    return cluster::judge_levels(input.dump.objects, input.dump.moment, options);
}

/// A class is the nodes with equal CPUs. Its last node stands for it as a target.
class PageClasses {
public:
    explicit PageClasses(const check::Evaluation& input)
        : nodes_(&input.dump.objects.nodes),
          stock_(page_levels(input, migration::Layer::stock)),
          truth_(page_levels(input, migration::Layer::truth)) {
        std::map<std::size_t, std::size_t> numbers;
        for (std::uint32_t node = 0; node < stock_.nodes.size(); ++node) {
            if (cluster::is_of_kubevirt(nodes_->at(node))) {
                const auto entry =
                    numbers.try_emplace(stock_.nodes[node].outlook, classes_.size()).first;
                classes_.resize(numbers.size());
                classes_[entry->second].push_back(node);
            }
        }
        for (auto& each : classes_) {
            std::ranges::stable_partition(each, [this](auto node) { return is_closed(node); });
        }
    }

    [[nodiscard]] json::array to_json(PagePool& pool) const {
        json::array out;
        for (const auto& from : classes_) {
            std::string cells;
            json::array reasons;
            for (const auto& to : classes_) {
                const auto [symbol, reason] = cell(from.front(), to.back());
                cells += symbol;
                reasons.emplace_back(pool.index(json_text(reason)));
            }
            json::array names;
            for (const auto node : from) {
                names.push_back(json_text(stock_.nodes[node].name));
            }
            out.push_back(json::object{{"name", json_text(name(from.front()))},
                                       {"nodes", std::move(names)},
                                       {"cells", json_text(cells)},
                                       {"reasons", std::move(reasons)}});
        }
        return out;
    }

private:
    [[nodiscard]] std::string name(std::uint32_t node) const {
        constexpr auto prefix = migration::label::host_model;
        std::string model = "no host model";
        for (const auto& [key, value] : cluster::plain_labels(nodes_->at(node).labels)) {
            model = key.starts_with(prefix) ? key.substr(prefix.size()) : model;
        }
        return model;
    }

    [[nodiscard]] bool is_closed(std::uint32_t node) const {
        return !stock_.nodes[node].not_counted.empty();
    }

    /// The symbol of `scoutctl matrix`, and the reasons, one on each line.
    [[nodiscard]] std::pair<char, std::string> cell(std::uint32_t from, std::uint32_t to) const {
        if (from == to) {
            return {'.', ""};
        }
        const auto& stock = stock_.outlooks[stock_.nodes[from].outlook];
        const auto& truth = truth_.outlooks[truth_.nodes[from].outlook];
        const bool allowed = std::ranges::binary_search(stock.out, to);
        const auto refusals =
            std::ranges::equal_range(stock.refused, to, {}, &cluster::Refusal::to);
        std::string reasons;
        for (const auto& refusal : refusals) {
            const auto* layer =
                refusal.layer == migration::Layer::stock ? "Label check" : "CPU check";
            for (const auto& reason : *refusal.reasons) {
                if (reason.code != migration::ReasonCode::unschedulable) {
                    reasons += fmt::format("{}: {}\n", layer, shortened(reason.text));
                }
            }
        }
        if (!reasons.empty()) {
            return {allowed ? '!' : 'n', reasons};
        }
        if (is_closed(to)) {
            return {'?',
                    "No node of the target class takes VMs now: " + stock_.nodes[to].not_counted};
        }
        if (allowed && std::ranges::binary_search(truth.out, to)) {
            return {'y', "KubeVirt's CPU selectors match, and the target can run the CPU."};
        }
        return {'?', allowed
                         ? "KubeVirt's CPU selectors match, but it is unknown whether the target "
                           "can run the CPU. 'scoutctl why-not host-model@FROM TO' says why."
                         : "The nodes could not be compared. 'scoutctl why-not "
                           "host-model@FROM TO' says why."};
    }

    const std::vector<kube::Node>* nodes_;
    cluster::Levels stock_;
    cluster::Levels truth_;
    std::vector<std::vector<std::uint32_t>> classes_;
};

}  // namespace

json::array page_classes(const check::Evaluation& input, PagePool& pool) {
    return PageClasses(input).to_json(pool);
}

}  // namespace scout::cli
