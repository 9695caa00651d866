// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "cli/describe/description.h"
#include "cli/diagnosis/report_parts.h"
#include "cli/output/advice_parts.h"
#include "cli/output/prose.h"
#include "cluster/advice/remedies.h"

namespace scout::cli {
namespace {

using assess::State;
using NamesByLabel = std::map<std::string, std::vector<std::string>>;

// Limits that -o wide removes.
constexpr std::size_t described_evidence = 2;
constexpr std::size_t described_names = 3;
constexpr std::size_t described_text_length = 100;

constexpr const char* not_checked_text = "not checked, because the input is incomplete";

std::string described_headline(const assess::Subject& subject, const TableStyle& style) {
    const auto name =
        fmt::format("{}/{}", subject.kind == assess::Kind::node ? "node" : "vm", subject.name());
    if (style.uncertain || subject.state == State::unknown) {
        return prose(
            fmt::format("It is unknown whether {} is healthy: the input {}.", name,
                        subject.missing.empty() ? "is incomplete" : "lacks " + subject.missing),
            style, 0, Tone::doubtful);
    }
    const auto verdict = subject.state == State::problem
                             ? "has " + count_of(subject.problems.size(), "problem")
                             : fmt::format("is {}", to_string(subject.state));
    return prose(fmt::format("{} {}.", name, verdict), style, 0, tone_of(subject.state));
}

std::string described_problem(const assess::Problem& problem, const std::string& title,
                              bool with_fix, const TableStyle& style) {
    auto out =
        "\n" +
        prose_field(title, fmt::format("{}: {}", info_of(problem.code).name, problem.text), style);
    const auto most = style.wide ? problem.evidence.size() : described_evidence;
    for (const auto& quotation : problem.evidence | std::views::take(most)) {
        out += prose_field("  Evidence", quotation, style);
    }
    if (with_fix) {
        out += prose_field("  Fix", problem.advice.fix, style) +
               prose_field("  Cost", cost_text(problem.advice), style);
        for (const auto& command : problem.advice.commands) {
            out += command_field("  Run", command, style);
        }
    }
    return out;
}

/// A problem that has a root gets the root's fix instead of its own.
std::string described_problem_lines(const Description& answer, const TableStyle& style) {
    const auto roots = answer.roots();
    const auto is_own = [&roots](const assess::Problem& problem) {
        return std::ranges::count(roots, problem.root, &assess::Subject::id) == 0;
    };
    std::string out;
    for (const auto& problem : answer.subject.problems) {
        out += described_problem(problem, "Problem", is_own(problem), style);
    }
    for (const auto* root : roots) {
        for (auto problem : root->problems) {
            problem.text = fmt::format("{}: {}", root->id, problem.text);
            out += described_problem(problem, "Caused by", is_own(problem), style);
        }
    }
    return out;
}

std::string described_reach(const check::Evaluation& overview, std::string_view vm,
                            const TableStyle& style) {
    const auto* reach = overview.targets_of(vm);
    if (reach == nullptr) {
        return not_checked_text;
    }
    std::vector<std::string> names;
    for (std::size_t i = 0; i < reach->targets.size(); ++i) {
        if (reach->targets[i]) {
            names.push_back(overview.dump.objects.nodes[i].meta.name);
        }
    }
    std::string text = reach->unknown > 0 ? "none for certain" : "none";
    if (!names.empty()) {
        text = fmt::format("{} ({})", count_of(names.size(), "node"),
                           some_names(names, style, described_names));
    }
    text += reach->unknown > 0 ? "; unknown: " + count_of(reach->unknown, "node") : "";
    text += reach->cannot.empty() ? "" : "; refused: " + fleet::refusals_text(*reach);
    return reach->gaps == 0 ? text
                            : fmt::format("{}; KubeVirt may choose {} where the migration fails",
                                          text, count_of(reach->gaps, "node"));
}

/// Only a running VM has targets, protection and a policy.
std::string running_vm_lines(const Description& answer, const TableStyle& style) {
    const auto name = answer.subject.name();
    auto out = prose_field("Targets", described_reach(*answer.overview, name, style), style);
    if (const auto* vm = answer.overview->protection_of(name)) {
        const auto advice = answer.overview->adviser().advise(cluster::protection_remedy(*vm));
        out += prose_field(
                   "Protection",
                   fmt::format("{}: {}", migration::protection_label(vm->answer), vm->answer.why),
                   style) +
               command_field("  Fix", fix_with_command(advice), style) +
               prose_field("  Cost", cost_text(advice), style);
    } else {
        out += prose_field("Protection", not_checked_text, style);
    }
    return out + prose_field("Policy",
                             answer.policies.empty() ? not_checked_text
                                                     : described_policy(answer.policies.front()),
                             style);
}

/// "3 healthy; 1 problem (shop/web)". The VMs of the label `usual` are only counted.
std::string described_counts(const NamesByLabel& groups, std::string_view usual,
                             const TableStyle& style) {
    std::vector<std::string> parts;
    for (const auto& [label, names] : groups) {
        const auto count = fmt::format("{} {}", names.size(), label);
        if (label == usual) {
            parts.insert(parts.begin(), count);
        } else {
            parts.push_back(fmt::format("{} ({})", count, some_names(names, style, 2)));
        }
    }
    return fmt::format("{}", fmt::join(parts, "; "));
}

std::string node_vm_lines(const Description& answer, const TableStyle& style) {
    NamesByLabel health;
    NamesByLabel targets;
    NamesByLabel protection;
    NamesByLabel policies;
    for (const auto* vm : answer.vms) {
        const std::string name{vm->name()};
        const auto state =
            vm->problems.empty() ? to_string(vm->state) : info_of(vm->problems.front().code).name;
        health[std::string{state}].push_back(name);
        if (answer.running.contains(name)) {
            const auto* reach = answer.overview->targets_of(name);
            const auto verdict = reach == nullptr ? migration::Verdict::unknown : reach->verdict();
            const auto* verb = verdict == migration::Verdict::unknown ? "" : " migrate";
            targets[fmt::format("{}{}", to_string(verdict), verb)].push_back(name);
            const auto* found = answer.overview->protection_of(name);
            protection[std::string{found == nullptr ? "unknown"
                                                    : migration::protection_label(found->answer)}]
                .push_back(name);
        }
    }
    for (const auto& policy : answer.policies) {
        policies["with " + described_policy(policy)].push_back(policy.vmi);
    }
    return prose_field("VMs", health.empty() ? "none" : described_counts(health, "healthy", style),
                       style) +
           prose_field("Targets", described_counts(targets, "can migrate", style), style) +
           prose_field("Protection", described_counts(protection, "protected", style), style) +
           prose_field("Policy", described_counts(policies, "with none", style), style);
}

/// Cuts the text at a space, unless the output is wide.
std::string history_excerpt(const std::string& text, const TableStyle& style) {
    const auto cut = text.rfind(' ', described_text_length);
    return style.wide || text.size() <= described_text_length || cut == std::string::npos
               ? text
               : text.substr(0, cut) + " …";
}

std::string described_history_lines(const Description& answer, const TableStyle& style) {
    if (answer.history.empty()) {
        return prose_field("History", "no Events or migrations were found", style);
    }
    Table table({"AGE", "REASON", "MESSAGE"});
    const auto entries = style.wide ? answer.history : brief_history(answer.history);
    for (const auto& entry : entries) {
        const auto age = std::chrono::duration_cast<std::chrono::milliseconds>(
            std::max(answer.overview->dump.latest, entry.time) - entry.time);
        table.add({{.text = entry.time == WallTime{} ? "" : age_text(age)},
                   {.text = entry.reason, .tone = entry.warning ? Tone::doubtful : Tone::plain},
                   {.text = history_excerpt(entry.text, style)}});
    }
    const auto hidden = answer.history.size() - entries.size();
    return "\n" + table.text(style) +
           (hidden == 0
                ? ""
                : prose(fmt::format("Use -o wide to see {} more.", hidden), style, 0, Tone::faint));
}

}  // namespace

std::string described_policy(const cluster::PolicyAnswer& policy) {
    return policy.uncertain ? "unknown" : policy.stock.value_or("none");
}

std::string description_text(const Description& answer, const TableStyle& style) {
    const auto& subject = answer.subject;
    const bool is_node = subject.kind == assess::Kind::node;
    if (!is_node && answer.vms.empty() &&
        std::ranges::any_of(answer.history, &HistoryEntry::by_libvirt)) {
        return prose(fmt::format("vm/{} was not found. These Events remain of it.", subject.name()),
                     style, 0, Tone::doubtful) +
               described_history_lines(answer, style);
    }
    auto out = described_headline(subject, style) + described_problem_lines(answer, style) + "\n" +
               prose_field("Status",
                           is_node || subject.node.empty()
                               ? subject.status
                               : fmt::format("{} on {}", subject.status, subject.node),
                           style);
    if (is_node) {
        out += node_vm_lines(answer, style);
    } else if (!answer.running.empty()) {
        out += running_vm_lines(answer, style);
    }
    return out + described_history_lines(answer, style);
}

}  // namespace scout::cli
