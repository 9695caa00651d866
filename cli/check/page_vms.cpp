// SPDX-License-Identifier: Apache-2.0
#include "cli/check/page_vms.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "cli/describe/description.h"
#include "cli/output/advice_parts.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/session/needs.h"
#include "cluster/advice/adviser.h"
#include "cluster/advice/remedies.h"
#include "cluster/model/find_vmi.h"
#include "cluster/policy/policy_answer.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

/// Refusals beyond this number get a code, but no sentence.
constexpr std::size_t max_explained_refusals = 100'000;

/// The pool index of one value for each VM, by NAMESPACE/NAME.
using PageColumn = std::unordered_map<std::string, std::size_t>;

bool is_on_page(const check::Evaluation& input, std::string_view vm) {
    return input.ns.empty() || vm.substr(0, vm.find('/')) == input.ns;
}

/// The VMs with the fewest targets are explained first.
std::set<std::string_view> explained_vms(const check::Evaluation& input) {
    std::set<std::string_view> out;
    std::size_t refusals = 0;
    for (const auto& vm : input.reach().vms) {
        if (is_on_page(input, vm.vmi) && refusals < max_explained_refusals) {
            out.insert(vm.vmi);
            refusals += input.dump.objects.nodes.size() - vm.can;
        }
    }
    return out;
}

/// Pairs of a verdict's pool index and the number of consecutive nodes that have it.
json::array verdict_runs(const cluster::VmTargets& vm, PagePool& pool) {
    const auto key = [](const cluster::NodeVerdict& each) {
        return std::tie(each.verdict, each.reason, each.gap, each.text);
    };
    json::array out;
    for (auto first = vm.nodes.begin(); first != vm.nodes.end();) {
        const auto last = std::find_if(first, vm.nodes.end(), [&key, first](const auto& each) {
            return key(each) != key(*first);
        });
        out.emplace_back(pool.index(json::array{to_string(first->verdict), to_string(first->reason),
                                                first->gap, json_text(first->text)}));
        out.emplace_back(last - first);
        first = last;
    }
    return out;
}

PageColumn targets_column(const check::Evaluation& input, PagePool& pool) {
    std::unordered_map<std::string_view, const cluster::VmReach*> settled;
    for (const auto& vm : input.reach().vms) {
        if (is_on_page(input, vm.vmi) && fleet::is_settled(vm, input.target_input())) {
            settled.emplace(vm.vmi, &vm);
        }
    }
    const auto explained = explained_vms(input);
    PageColumn out;
    cluster::visit_targets(
        input.dump.objects, input.map,
        [&settled](std::string_view vm) { return settled.contains(vm); },
        [&explained](std::string_view vm) { return explained.contains(vm); },
        [&settled, &pool, &out](const cluster::VmTargets& vm) {
            const auto& reach = *settled.at(vm.vmi);
            out[vm.vmi] = pool.index(json::object{{"verdict", to_string(reach.verdict())},
                                                  {"can", reach.can},
                                                  {"gaps", reach.gaps},
                                                  {"obstacles", json_text(vm.obstacles)},
                                                  {"runs", pool.index(verdict_runs(vm, pool))}});
        });
    return out;
}

PageColumn protection_column(const check::Evaluation& input, PagePool& pool) {
    PageColumn out;
    const auto& adviser = input.adviser();
    for (const auto& vm : input.protection().vms) {
        if (is_on_page(input, vm.vmi)) {
            const auto advice = adviser.advise(cluster::protection_remedy(vm));
            out[vm.vmi] = pool.index(json::object{{"verdict", to_string(vm.answer.verdict)},
                                                  {"isPartial", !vm.answer.not_against.empty()},
                                                  {"why", json_text(shortened(vm.answer.why))},
                                                  {"fix", json_text(fix_with_command(advice))},
                                                  {"costText", cost_text(advice)}});
        }
    }
    return out;
}

PageColumn policy_column(const check::Evaluation& input, PagePool& pool) {
    const auto& objects = input.dump.objects;
    PageColumn out;
    if (!has_policies(input.dump)) {
        return out;
    }
    for (const auto& vmi : objects.vmis) {
        if (auto name = cluster::full_name(vmi.meta);
            cluster::is_running(vmi) && is_on_page(input, name)) {
            out[std::move(name)] =
                pool.index(json_text(described_policy(cluster::policy_answer(objects, vmi))));
        }
    }
    return out;
}

PageColumn history_column(const check::Evaluation& input, PagePool& pool) {
    PageColumn out;
    const auto selects = [&input](std::string_view vm) { return is_on_page(input, vm); };
    for (const auto& [vm, history] : vm_histories(input.dump.records, selects)) {
        json::array entries;
        for (const auto& entry : brief_history(history)) {
            entries.push_back(history_json(entry));
        }
        out[vm] = pool.index(std::move(entries));
    }
    return out;
}

}  // namespace

json::array page_vms(const check::Evaluation& input, PagePool& pool) {
    const auto columns = {targets_column(input, pool), protection_column(input, pool),
                          policy_column(input, pool), history_column(input, pool)};
    json::array out;
    for (const auto& vm : input.assessment().subjects) {
        if (vm.kind != assess::Kind::vm || !is_on_page(input, vm.name())) {
            continue;
        }
        const json::object state{{"health", to_string(vm.state)},
                                 {"status", json_text(vm.status)},
                                 {"lacks", json_text(vm.missing)}};
        json::array row{json_text(vm.id), pool.index(json_text(vm.node)), pool.index(state)};
        for (const auto& column : columns) {
            const auto found = column.find(std::string{vm.name()});
            row.push_back(found == column.end() ? json::value{} : json::value(found->second));
        }
        out.push_back(std::move(row));
    }
    return out;
}

}  // namespace scout::cli
