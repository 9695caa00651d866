// SPDX-License-Identifier: Apache-2.0
#include "cli/check/page_data.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/described_json.h"
#include "base/version.h"
#include "check/check.h"
#include "cli/check/page_events.h"
#include "cli/evacuation/pressure_report.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cluster/levels/levels.h"
#include "cluster/model/node_state.h"
#include "migration/labels/labels.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

/// Stores each repeated text once. The data refers to it by its index.
class PageStrings {
public:
    std::size_t index(const std::string& text) {
        const auto [entry, added] = indexes_.try_emplace(text, list_.size());
        if (added) {
            list_.push_back(json_text(text));
        }
        return entry->second;
    }
    [[nodiscard]] const json::array& list() const { return list_; }

private:
    std::unordered_map<std::string, std::size_t> indexes_;
    json::array list_;
};

cluster::Levels page_levels(const CheckInput& input, migration::Layer layer) {
    cluster::LevelOptions options;
    options.layer = layer;
    options.map = input.map;
    // A refusal that was left out would read as "unknown".
    options.most_refusals = std::numeric_limits<std::size_t>::max() / 2;
    return cluster::judge_levels(input.dump.objects, input.dump.moment, options);
}

/// The heat map. A class is the nodes that are alike as sources and as targets.
class PageClasses {
public:
    explicit PageClasses(const CheckInput& input)
        : nodes_(&input.dump.objects.nodes),
          stock_(page_levels(input, migration::Layer::stock)),
          truth_(page_levels(input, migration::Layer::truth)) {
        std::map<std::pair<std::size_t, std::string>, std::size_t> numbers;
        for (std::uint32_t node = 0; node < stock_.nodes.size(); ++node) {
            if (cluster::is_of_kubevirt(nodes_->at(node))) {
                const auto& level = stock_.nodes[node];
                const auto entry =
                    numbers.try_emplace({level.outlook, level.not_counted}, classes_.size()).first;
                classes_.resize(numbers.size());
                classes_[entry->second].push_back(node);
            }
        }
    }

    [[nodiscard]] json::array to_json(PageStrings& strings) const {
        json::array out;
        for (const auto& from : classes_) {
            std::string cells;
            json::array reasons;
            for (const auto& to : classes_) {
                const auto [symbol, reason] = cell(from.front(), to.back());
                cells += symbol;
                reasons.emplace_back(strings.index(reason));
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
        const auto& closed = stock_.nodes[node].not_counted;
        return closed.empty() ? model : fmt::format("{} ({})", model, closed);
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
                refusal.layer == migration::Layer::stock ? "KubeVirt" : "Hypervisor";
            for (const auto& reason : *refusal.reasons) {
                reasons += fmt::format("{}: {}\n", layer, shortened(reason.text));
            }
        }
        if (!refusals.empty()) {
            return {allowed ? '!' : 'n', reasons};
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

/// One bit for each node, in hexadecimal. The VM's own node is set too, so that equal VMs on
/// different nodes share the text.
std::string page_targets(const cluster::VmReach& vm, const std::vector<kube::Node>& nodes) {
    constexpr std::string_view digits = "0123456789abcdef";
    constexpr std::size_t bits = 4;
    std::string out;
    for (std::size_t first = 0; vm.can > 0 && first < vm.targets.size(); first += bits) {
        std::size_t digit = 0;
        for (auto node = first; node < std::min(first + bits, vm.targets.size()); ++node) {
            if (vm.targets[node] || nodes[node].meta.name == vm.node) {
                digit |= std::size_t{1} << (node - first);
            }
        }
        out += digits[digit];
    }
    return out;
}

std::string page_refusals(const cluster::VmReach& vm) {
    std::vector<std::string> parts;
    parts.reserve(vm.cannot.size());
    for (const auto& [code, nodes] : vm.cannot) {
        parts.push_back(fmt::format("{} ({})", to_string(code), nodes));
    }
    return fmt::format("{}", fmt::join(parts, ", "));
}

/// One array for each VM, in the order that decodeVm() in page.js reads.
json::array page_vms(const CheckInput& input, PageStrings& strings) {
    std::unordered_map<std::string_view, const cluster::VmProtection*> protections;
    for (const auto& vm : input.protection.vms) {
        protections.emplace(vm.vmi, &vm);
    }
    const cluster::VmProtection unchecked;
    const auto prefix = input.ns.empty() ? "" : input.ns + "/";
    json::array out;
    for (const auto& vm : input.reach.vms) {
        if (!vm.vmi.starts_with(prefix)) {
            continue;
        }
        const auto found = protections.find(vm.vmi);
        const auto& protection = found == protections.end() ? unchecked : *found->second;
        out.push_back(json::array{json_text(vm.vmi), strings.index(vm.node), vm.can, vm.unknown,
                                  vm.gaps, strings.index(page_refusals(vm)),
                                  strings.index(page_targets(vm, input.dump.objects.nodes)),
                                  strings.index(std::string{to_string(protection.answer.verdict)}),
                                  strings.index(protection.answer.why),
                                  strings.index(protection.advice)});
    }
    return out;
}

json::value page_pressure(const PressureListing& listing) {
    auto out = pressure_json(listing);
    for (auto& node : out.at("nodes").as_array()) {
        node.as_object().erase("evictionOrder");
        node.as_object().erase("kubelet");
    }
    return out;
}

/// The page shows one detail of each finding.
json::array page_findings(const Report& report) {
    json::array out;
    for (const auto& each : report.findings) {
        out.push_back(json::object{
            {"code", each.code},
            {"severity", to_string(each.severity)},
            {"subjects", described::write(each.subjects)},
            {"text", each.text},
            {"fix", each.fix},
            {"cause", each.cause},
            {"affected", check::count_subjects_text(each.affected)},
            {"first", described::write(each.details.front(), described::Empty::keep)}});
    }
    return out;
}

}  // namespace

std::string page_data(const CheckInput& input, const Report& report) {
    PageStrings strings;
    json::array nodes;
    for (const auto& node : input.dump.objects.nodes) {
        nodes.push_back(json_text(node.meta.name));
    }
    json::object out;
    out["version"] = version;
    out["whereCommand"] = "scoutctl where";
    out["time"] = input.dump.latest == WallTime{} ? "" : rfc3339(input.dump.latest);
    out["namespace"] = input.ns;
    out["findings"] = page_findings(report);
    out["drain"] = json::parse(valid_utf8(rehearsal::to_json(input.drain)));
    out["nodes"] = std::move(nodes);
    out["classes"] = PageClasses(input).to_json(strings);
    out["vms"] = page_vms(input, strings);
    out["notes"] = json_sentences(input.reach.notes);
    out["pressure"] = page_pressure(input.pressure);
    out["events"] = page_events(input);
    out["strings"] = strings.list();
    return valid_utf8(json::serialize(out));
}

}  // namespace scout::cli
