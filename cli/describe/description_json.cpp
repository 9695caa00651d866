// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "cli/describe/description.h"
#include "cli/diagnosis/report_parts.h"
#include "cli/output/advice_parts.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cluster/advice/remedies.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

json::value described_targets(const check::Evaluation& overview, const cluster::VmReach* reach) {
    if (reach == nullptr) {
        return nullptr;
    }
    json::array names;
    for (std::size_t i = 0; i < reach->targets.size(); ++i) {
        if (reach->targets[i]) {
            names.push_back(json_text(overview.dump.objects.nodes[i].meta.name));
        }
    }
    return names;
}

json::object described_vm(const Description& answer, const assess::Subject& vm) {
    const auto& overview = *answer.overview;
    const std::string name{vm.name()};
    json::object out{{"name", json_text(name)}, {"node", json_text_or_null(vm.node)}};
    add_vm_summary(out, &overview, name);
    out["targetNodes"] = described_targets(overview, overview.targets_of(name));
    const auto* protection = overview.protection_of(name);
    out["protectionWhy"] =
        json_text_or_null(protection == nullptr ? "" : shortened(protection->answer.why));
    out["protectionFix"] = json_text_or_null(
        protection == nullptr ? ""
                              : fix_with_command(answer.overview->adviser().advise(
                                    cluster::protection_remedy(*protection))));
    const auto policy = std::ranges::find(answer.policies, name, &cluster::PolicyAnswer::vmi);
    out["policy"] = nullptr;
    if (policy != answer.policies.end()) {
        out["policy"] = {{"name", json_text_or_null(policy->stock.value_or(""))},
                         {"uncertain", policy->uncertain}};
    }
    return out;
}

}  // namespace

json::array described_problems(const assess::Subject& subject) {
    json::array out;
    for (const auto& problem : subject.problems) {
        out.push_back(json::object{{"code", json_text(info_of(problem.code).name)},
                                   {"cause", json_text(problem.cause)},
                                   {"text", json_text(shortened(problem.text))},
                                   {"since", json_rfc3339(problem.since)},
                                   {"evidence", json_sentences(problem.evidence)},
                                   {"fix", json_text_or_null(problem.advice.fix)},
                                   {"commands", json_list(problem.advice.commands)},
                                   {"root", json_text_or_null(problem.root)}});
        add_advice_keys(out.back().as_object(), problem.advice);
    }
    return out;
}

json::object history_json(const HistoryEntry& entry) {
    return {{"time", json_text_or_null(entry.time == WallTime{} ? "" : rfc3339(entry.time))},
            {"object", json_text(entry.object)},
            {"reason", json_text(entry.reason)},
            {"text", json_text(shortened(entry.text))},
            {"warning", entry.warning}};
}

void add_vm_summary(json::object& object, const check::Evaluation* overview,
                    const std::string& vm) {
    for (const auto* key :
         {"health", "status", "problemCodes", "targets", "protection", "notAgainst"}) {
        object[key] = nullptr;
    }
    const auto* subject =
        overview == nullptr ? nullptr : overview->assessment().find(assess::Kind::vm, vm);
    if (subject == nullptr) {
        return;
    }
    object["health"] = json_text(to_string(subject->state));
    object["status"] = json_text_or_null(subject->status);
    auto& codes = object["problemCodes"].emplace_array();
    for (const auto& problem : subject->problems) {
        codes.push_back(json_text(info_of(problem.code).name));
    }
    if (const auto* reach = overview->targets_of(vm);
        reach != nullptr && reach->verdict() != migration::Verdict::unknown) {
        object["targets"] = reach->can;
    }
    if (const auto* protection = overview->protection_of(vm)) {
        object["protection"] = json_text(to_string(protection->answer.verdict));
        auto& causes = object["notAgainst"].emplace_array();
        for (const auto cause : protection->answer.not_against) {
            causes.push_back(json_text(names_of(cause).code));
        }
    }
}

json::value description_json(const Description& answer) {
    const auto& subject = answer.subject;
    auto out = json_answer();
    out["subject"] = json_text(subject.id);
    out["health"] = json_text(to_string(subject.state));
    out["status"] = json_text_or_null(subject.status);
    out["lacks"] = json_text_or_null(subject.missing);
    out["problems"] = described_problems(subject);
    json::array roots;
    for (const auto* root : answer.roots()) {
        roots.push_back(json::object{{"subject", json_text(root->id)},
                                     {"problems", described_problems(*root)}});
    }
    out["roots"] = std::move(roots);
    json::array vms;
    for (const auto* vm : answer.vms) {
        vms.push_back(described_vm(answer, *vm));
    }
    out["vms"] = std::move(vms);
    json::array history;
    for (const auto& entry : answer.history) {
        history.push_back(history_json(entry));
    }
    out["history"] = std::move(history);
    out["notes"] = json::array{};
    return out;
}

}  // namespace scout::cli
