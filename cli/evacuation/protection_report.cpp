// SPDX-License-Identifier: Apache-2.0
#include "cli/evacuation/protection_report.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/evacuation/protection_causes.h"
#include "cli/output/advice_parts.h"
#include "cli/output/prose.h"
#include "cluster/advice/remedies.h"
#include "migration/remedy/advice.h"

namespace scout::cli {
namespace {

using cluster::VmProtection;
using migration::ProtectionVerdict;

/// VM names by a text that applies to them.
using VmsByText = std::map<std::string, std::vector<std::string>>;

constexpr std::size_t most_vm_names = 3;
constexpr std::size_t most_note_lines = 2;
constexpr std::size_t group_indent = 2;
constexpr const char* queue_caveat =
    "if all VMs on its node stop at once, others migrate first and it may not finish in time";
constexpr const char* no_hook_text =
    "Without the preStop hook, only the KubeVirt plugin can delay the shutdown of {}. The hook "
    "also works if the plugin is turned off.";

Tone verdict_tone(ProtectionVerdict verdict) {
    switch (verdict) {
        case ProtectionVerdict::guarded:
            return Tone::good;
        case ProtectionVerdict::unknown:
            return Tone::doubtful;
        case ProtectionVerdict::too_big:
        case ProtectionVerdict::not_migratable:
        case ProtectionVerdict::strategy:
        case ProtectionVerdict::no_hook:
        case ProtectionVerdict::kubevirt_down:
        case ProtectionVerdict::no_target:
        case ProtectionVerdict::node_not_ready:
            break;
    }
    return Tone::bad;
}

std::string_view group_heading(ProtectionVerdict verdict) {
    switch (verdict) {
        case ProtectionVerdict::guarded:
            return "Protected";
        case ProtectionVerdict::too_big:
            return "Not protected: the migration would take too long";
        case ProtectionVerdict::not_migratable:
            return "Not protected: live migration is not possible";
        case ProtectionVerdict::strategy:
            return "Not protected: the eviction strategy does not start a migration";
        case ProtectionVerdict::no_hook:
            return "Not protected: nothing delays the shutdown for a migration";
        case ProtectionVerdict::kubevirt_down:
            return "Not protected: a part of KubeVirt is not running";
        case ProtectionVerdict::no_target:
            return "Not protected: there is no target node";
        case ProtectionVerdict::node_not_ready:
            return "Not protected: the node is down";
        case ProtectionVerdict::unknown:
            break;
    }
    return "Protection unknown";
}

std::string heading_line(ProtectionVerdict verdict, std::size_t vms, const TableStyle& style) {
    return "\n" + prose(fmt::format("{} ({})", group_heading(verdict), count_of(vms, "VM")), style,
                        0, verdict_tone(verdict));
}

/// One line "PREFIX NAMES: TEXT" for each of the most common texts, or for all with -o wide.
std::string lines_by_text(const VmsByText& groups, std::string_view prefix,
                          const TableStyle& style) {
    std::multimap<std::size_t, std::string, std::greater<>> lines;
    for (const auto& [text, names] : groups) {
        lines.emplace(names.size(),
                      fmt::format("{}{}{}{}", prefix, some_names(names, style, most_vm_names),
                                  text.empty() ? "" : ": ", text));
    }
    std::string out;
    std::size_t count = 0;
    for (const auto& entry : lines) {
        if (!style.wide && count++ == most_note_lines) {
            return out +
                   prose(fmt::format("Use -o wide to see {} more.", lines.size() - most_note_lines),
                         style, group_indent, Tone::faint);
        }
        out += prose(entry.second, style, group_indent);
    }
    return out;
}

/// The fix of the first VM stands for all that have no risks of their own, unless `per_vm`.
std::string fix_lines(std::string_view title, const std::vector<remedy::SubjectAdvice>& all,
                      const TableStyle& style, bool per_vm = false) {
    const auto plain =
        std::ranges::find_if(all, [](const auto& each) { return each.advice.risks.empty(); });
    auto common = remedy::common_advice(all, per_vm || plain == all.end() ? "" : plain->advice.fix);
    if (common.fix.empty()) {
        return {};
    }
    if (plain != all.end()) {
        common.commands = plain->advice.commands;
    }
    VmsByText details;
    for (const auto& [vm, advice] : all) {
        if ((per_vm || !advice.risks.empty()) && common.fix.find(advice.fix) == std::string::npos) {
            details[advice.fix].emplace_back(vm);
        }
    }
    return prose(fix_label(cost_text(common), title) + fix_with_command(common), style,
                 group_indent, Tone::strong) +
           lines_by_text(details, "For ", style);
}

std::vector<remedy::SubjectAdvice> advice_of_cause(const ProtectionCause& cause,
                                                   const cluster::Adviser& adviser) {
    std::vector<remedy::SubjectAdvice> all;
    for (const auto* vm : cause.members) {
        all.insert(vm == cause.example ? all.begin() : all.end(),
                   {.subject = vm->vmi, .advice = adviser.advise(cluster::protection_remedy(*vm))});
    }
    return all;
}

/// One group for each cause, the largest first.
std::string unprotected_groups(const std::vector<VmProtection>& vms,
                               const ProtectionContext& context, const TableStyle& style) {
    std::string out;
    for (const auto& cause : protection_causes(vms)) {
        const auto verdict = cause.example->answer.verdict;
        // The first line of the report already gives this reason.
        const bool needs_install = context.not_installed && verdict == ProtectionVerdict::no_hook;
        const auto fix = needs_install
                             ? prose("Fix: install virt-scout", style, group_indent, Tone::strong)
                             : fix_lines("Fix", advice_of_cause(cause, *context.adviser), style,
                                         cause.example->reserve_too_long);
        out += heading_line(verdict, cause.vms.size(), style) +
               lines_by_text({{needs_install ? "" : cause.reason, cause.vms}}, "", style) + fix;
    }
    return out;
}

/// The clauses of a protected VM's reason that follow its timing. They limit the protection.
std::vector<std::string> limits_of(const VmProtection& vm) {
    constexpr std::string_view separator = "; ";
    const std::string_view why = vm.answer.why;
    const auto start = vm.answer.timing_size + separator.size();
    std::vector<std::string> limits;
    if (start < why.size()) {
        limits.emplace_back(why.substr(start));
    }
    if (vm.with_others == false) {
        limits.emplace_back(queue_caveat);
    }
    return limits;
}

std::string protected_group(const std::vector<VmProtection>& vms, const TableStyle& style) {
    std::vector<std::string> names;
    VmsByText limits;
    VmsByText advice;
    for (const auto& vm : vms) {
        if (vm.answer.verdict == ProtectionVerdict::guarded) {
            names.push_back(vm.vmi);
            for (const auto& limit : limits_of(vm)) {
                limits[limit].push_back(vm.vmi);
            }
            if (!vm.advice.empty()) {
                advice[vm.advice].push_back(vm.vmi);
            }
        }
    }
    if (names.empty()) {
        return {};
    }
    return heading_line(ProtectionVerdict::guarded, names.size(), style) +
           lines_by_text({{"", names}}, "", style) + lines_by_text(limits, "Note for ", style) +
           lines_by_text(advice, "Recommended for ", style);
}

/// Recommends one migration for the VMs that `selects` picks. `text` has a place for their names.
std::string hook_line(const std::vector<VmProtection>& vms, const ProtectionContext& context,
                      bool (*selects)(const VmProtection&), std::string_view text,
                      const TableStyle& style) {
    std::vector<std::string> names;
    std::vector<remedy::SubjectAdvice> all;
    for (const auto& vm : vms) {
        if (selects(vm)) {
            all.push_back({.subject = vm.vmi,
                           .advice = context.adviser->advise(cluster::hook_remedy(vm.vmi))});
            names.push_back(vm.vmi);
        }
    }
    const auto line = fmt::format(fmt::runtime(text), some_names(names, style, most_vm_names));
    return all.empty() ? "" : "\n" + prose(line, style) + fix_lines("Recommended", all, style);
}

/// Unless its group's fix already says so.
bool lacks_hook(const VmProtection& vm) {
    return vm.needs_hook && !vm.advises_hook;
}

/// The best, expected and worst duration, such as "3/5/22 s".
std::string forecast_text(const std::optional<migration::MigrationForecast>& forecast) {
    if (!forecast) {
        return {};
    }
    const auto part = [](const migration::MigrationCourse& course) {
        return course.moved()
                   ? std::to_string(
                         std::chrono::ceil<std::chrono::seconds>(course.duration).count())
                   : "never";
    };
    return fmt::format("{}/{}/{} s", part(forecast->optimistic), part(forecast->expected),
                       part(forecast->pessimistic));
}

std::string vm_table(const std::vector<VmProtection>& vms, const TableStyle& style) {
    Table table(
        {"NAME", "NODE", "VERDICT", "STRATEGY", "TIME-LIMIT", "MIGRATION", "HOOK", "REASON"});
    for (const auto& vm : vms) {
        const auto verdict = vm.answer.verdict;
        table.add(
            {{.text = vm.vmi},
             {.text = vm.node},
             {.text = std::string(protection_label(vm.answer)), .tone = verdict_tone(verdict)},
             {.text = fmt::format("{}{}", to_string(vm.strategy),
                                  vm.strategy_of_cluster ? " (cluster)" : "")},
             {.text = fmt::format("{} s", vm.answer.budget.ends.count())},
             {.text = forecast_text(vm.answer.forecast)},
             {.text = std::string(to_string(vm.mechanism))},
             {.text = vm.answer.why +
                      (vm.with_others == false ? fmt::format("; {}", queue_caveat) : "")}});
    }
    return table.text(style);
}

std::size_t vms_with(const std::vector<VmProtection>& vms, ProtectionVerdict verdict) {
    return static_cast<std::size_t>(std::ranges::count_if(
        vms, [verdict](const auto& vm) { return vm.answer.verdict == verdict; }));
}

/// Such as ", but not against disk pressure or NoExecute taints", with counts if the VMs differ.
std::string causes_clause(const std::vector<VmProtection>& vms) {
    std::map<migration::StopCause, std::size_t> counts;
    for (const auto& vm : vms) {
        if (vm.answer.verdict == ProtectionVerdict::guarded) {
            for (const auto cause : vm.answer.not_against) {
                ++counts[cause];
            }
        }
    }
    const auto all = vms_with(vms, ProtectionVerdict::guarded);
    std::string clause = counts.empty() ? "" : ", but not against ";
    auto left = counts.size();
    for (const auto& [cause, count] : counts) {
        clause += names_of(cause).text;
        clause += count == all ? "" : fmt::format(" ({})", count_of(count, "VM"));
        if (--left > 0) {
            clause += left == 1 ? " or " : ", ";
        }
    }
    return clause;
}

std::string protection_verdict(const std::vector<VmProtection>& vms, std::string_view scope,
                               const TableStyle& style) {
    auto line =
        fmt::format("{} of {} VMs{} are protected{}.", vms_with(vms, ProtectionVerdict::guarded),
                    vms.size(), scope, causes_clause(vms));
    if (const auto unknown = vms_with(vms, ProtectionVerdict::unknown); unknown > 0) {
        line += fmt::format(" The protection of {} is unknown.", count_of(unknown, "VM"));
    }
    if (style.incomplete) {
        line += " The input is incomplete; see the end of this report.";
    }
    return prose(line, style, 0, Tone::strong) +
           prose(
               "A protected VM live-migrates instead of shutting down when its node stops its pod.",
               style, 0, Tone::faint);
}

/// The notes matter only where a verdict depends on a forecast. Two of them are in every answer,
/// and one short sentence replaces them.
std::string protection_notes(const ProtectionListing& answer, const TableStyle& style) {
    const bool timed = vms_with(answer.vms, ProtectionVerdict::guarded) +
                           vms_with(answer.vms, ProtectionVerdict::too_big) >
                       0;
    std::string out = "\n";
    bool has_targets = true;
    for (const auto& note : answer.notes) {
        const auto code = migration::code_of_note(answer.note_kinds, note);
        has_targets = has_targets && code != fleet::target_note_code;
        const bool general = code == fleet::forecast_note_code || code == fleet::target_note_code;
        if (style.wide || (timed && !general)) {
            out += prose("note: " + note, style);
        }
    }
    if (!style.wide) {
        const auto* caveat =
            has_targets ? "Migration times are estimates. "
                        : "Migration times are estimates, and target nodes are not checked. ";
        out += prose(fmt::format("{}Use -o wide for a table of every VM.", timed ? caveat : ""),
                     style, 0, Tone::faint);
    }
    return out;
}

}  // namespace

std::string protection_report(const ProtectionListing& answer, const ProtectionContext& context,
                              const TableStyle& style) {
    const auto& vms = answer.vms;
    if (!style.headers) {
        return vm_table(vms, style);
    }
    std::string out;
    if (context.not_installed) {
        out += prose(
                   "virt-scout is not installed in this cluster. Run 'scoutctl doctor' to see what "
                   "protection needs.",
                   style, 0, Tone::bad) +
               "\n";
    }
    if (vms.empty()) {
        return out + prose(context.none_found, style);
    }
    out += protection_verdict(vms, context.scope, style) + unprotected_groups(vms, context, style) +
           protected_group(vms, style) + hook_line(vms, context, lacks_hook, no_hook_text, style) +
           hook_line(vms, context, cluster::relies_on_older_hook, cluster::older_hook_text, style);
    if (style.wide) {
        out += "\n" + vm_table(vms, style) +
               legend_lines(
                   {"TIME-LIMIT: time from the pod's stop until the guest is killed.",
                    "MIGRATION: best, expected and worst duration of a migration.",
                    "HOOK: what delays the shutdown: a preStop hook, or the KubeVirt plugin."},
                   style);
    }
    return out + protection_notes(answer, style);
}

}  // namespace scout::cli
