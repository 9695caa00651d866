// SPDX-License-Identifier: Apache-2.0
#include "cli/drain/plan_output.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/described_json.h"
#include "base/text/duration.h"
#include "cli/output/cause_entries.h"
#include "cli/output/prose.h"
#include "cli/output/style.h"
#include "cli/output/text.h"
#include "cli/placement/drain_tables.h"
#include "cli/placement/forecast_text.h"
#include "cluster/guard/guard.h"
#include "drain/plan.h"
#include "drain/stop_review.h"
#include "migration/remedy/advice.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/time_text.h"

namespace scout::cli {
namespace {

std::string plan_time(std::optional<std::int64_t> count) {
    return count ? age_text(std::chrono::seconds{*count}) : "-";
}

/// Each VM once.
drain::Names vms_that(const drain::Plan& plan, drain::Action action) {
    drain::Names out;
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            if (vm.action == action) {
                out.insert(vm.vmi);
            }
        }
    }
    return out;
}

std::string plan_headline(const drain::Plan& plan, const TableStyle& style) {
    std::vector<std::string> nodes;
    for (const auto& step : plan.steps) {
        nodes.insert(nodes.end(), step.nodes.begin(), step.nodes.end());
    }
    const auto subject =
        nodes.size() == 1 ? "node " + nodes.front() : count_of(nodes.size(), "node");
    if (const auto stuck = vms_that(plan, drain::Action::unmovable); !stuck.empty()) {
        return prose(fmt::format("The drain of {} is blocked: {} cannot move", subject,
                                 count_of(stuck.size(), "VM")),
                     style, 0, Tone::bad);
    }
    const auto blocker =
        std::ranges::find(plan.warnings, drain::Effect::blocks, &drain::Warning::effect);
    if (blocker != plan.warnings.end()) {
        return prose(
            fmt::format("The drain of {} is blocked by the check {}", subject, blocker->code),
            style, 0, Tone::bad);
    }
    const bool is_certain = plan.verdict == rehearsal::Verdict::completes && !style.uncertain;
    const auto stopped = vms_that(plan, drain::Action::stop).size();
    const auto moves = plan.migrations == 0 ? std::string{"needs no migration"}
                                            : fmt::format("takes {} in about {}",
                                                          count_of(plan.migrations, "migration"),
                                                          rehearsal::estimate_text(plan.seconds));
    return prose(fmt::format("The drain of {} {}{}{}", subject, moves,
                             stopped == 0 ? "" : ", and stops " + count_of(stopped, "VM"),
                             is_certain ? "" : "; it is unknown whether it completes"),
                 style, 0, is_certain && stopped == 0 ? Tone::good : Tone::doubtful);
}

/// The time with the nodes' own upgrades, and what fits into the window.
std::string upgrade_time_lines(const drain::Plan& plan, const TableStyle& style) {
    if (!plan.total_seconds || plan.steps.empty()) {
        return {};
    }
    auto text =
        prose(fmt::format("With the nodes' own upgrades, it takes about {}{}.",
                          rehearsal::estimate_text(*plan.total_seconds),
                          plan.measured_steps == 0
                              ? ""
                              : ", going by " + count_of(plan.measured_steps, "measured step")),
              style);
    if (const auto& window = plan.window) {
        std::size_t nodes = 0;
        for (const auto& step : plan.steps) {
            nodes += step.nodes.size();
        }
        const auto windows = window->windows.value_or(1);
        text += prose(
            fmt::format(
                "A window of {} fits {} of {}.{}", rehearsal::exact_time_text(window->seconds),
                window->nodes, count_of(nodes, "node"),
                windows > 1 ? fmt::format(" The upgrade needs {} such windows.", windows) : ""),
            style, 0, window->nodes == nodes ? Tone::good : Tone::doubtful);
    }
    return text;
}

std::string vm_rows(const drain::Plan& plan, const TableStyle& style) {
    Table table({"VM", "NODE", "ACTION", "TARGET", "DURATION"});
    bool has_rows = false;
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            const bool is_plain =
                vm.action == drain::Action::migrate || vm.action == drain::Action::wait;
            table.add({{.text = vm.vmi},
                       {.text = vm.node},
                       {.text = std::string{to_string(vm.action)} + (vm.disk_bytes ? "+disks" : ""),
                        .tone = is_plain ? Tone::plain : Tone::doubtful},
                       {.text = vm.target.value_or("-")},
                       {.text = plan_time(vm.seconds)}});
            has_rows = true;
        }
    }
    return has_rows ? "\n" + table.text(style) : "";
}

std::string step_rows(const drain::Plan& plan, const TableStyle& style) {
    auto table = plan.total_seconds ? Table({"STEP", "NODES", "VMS", "DURATION", "BACK AFTER"})
                                    : Table({"STEP", "NODES", "VMS", "DURATION"});
    std::size_t number = 0;
    for (const auto& step : plan.steps) {
        std::vector<Cell> row{{.text = std::to_string(++number)},
                              {.text = some_names(step.nodes, style)},
                              {.text = std::to_string(step.vms.size())},
                              {.text = plan_time(step.seconds)}};
        if (const auto& end = step.end_seconds) {
            const bool is_late = plan.window && number > plan.window->steps;
            row.push_back(
                {.text = rehearsal::estimate_text(*end) + (is_late ? " (later window)" : ""),
                 .tone = is_late ? Tone::doubtful : Tone::plain});
        }
        table.add(std::move(row));
    }
    return "\n" + table.text(style) + prose("-o wide shows each VM's target.", style);
}

CopiedBytes planned_copies(const drain::Plan& plan) {
    CopiedBytes out;
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            if (vm.disk_bytes) {
                out[vm.vmi].push_back(*vm.disk_bytes);
            }
        }
    }
    return out;
}

/// A heading, and each chosen VM once with the risks of its stop.
std::string stop_list(const drain::Plan& plan, const TableStyle& style, const std::string& heading,
                      bool (*is_chosen)(const drain::PlannedVm&)) {
    std::map<std::string, std::string> risks;
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            if (is_chosen(vm)) {
                risks.try_emplace(vm.vmi, drain::risks_text(vm.stop_risks));
            }
        }
    }
    auto text = risks.empty() ? "" : "\n" + prose(heading, style, 0, Tone::doubtful);
    for (const auto& [vm, sentences] : risks) {
        text += prose(vm, style, 2);
        text += sentences.empty() ? "" : prose(sentences, style, 4);
    }
    return text;
}

bool has_refused_stop(const drain::PlannedVm& vm) {
    return vm.action == drain::Action::unmovable && vm.stop_cost &&
           !drain::allows_stop(*vm.stop_cost);
}

std::string unmovable_entries(const drain::Plan& plan, const TableStyle& style) {
    std::vector<rehearsal::Blocker> blockers;
    bool may_stop = false;
    bool may_evict = false;
    bool is_fragile = false;
    for (const auto& step : plan.steps) {
        for (const auto& vm : step.vms) {
            if (vm.action == drain::Action::unmovable && !vm.reasons.empty()) {
                blockers.push_back(
                    {.vmi = vm.vmi, .node = vm.node, .reasons = vm.reasons, .cause = vm.cause});
                migration::remedy::set_advice(blockers.back(), migration::remedy::advice_of(vm));
                is_fragile = is_fragile || drain::destroys_data(vm.stop_risks);
                may_stop = may_stop || !has_refused_stop(vm);
                may_evict =
                    may_evict || std::ranges::count(vm.stop_risks, cluster::guest_cluster_node_rule,
                                                    &migration::remedy::Risk::code) > 0;
            }
        }
    }
    auto refused = stop_list(plan, style, "These VMs must not be stopped:", has_refused_stop);
    if (blockers.empty()) {
        return refused;
    }
    auto way_out = fmt::format("To drain anyway, use {}--skip VM.",
                               may_stop ? "--stop VM, --stop-unmovable or " : "");
    if (std::ranges::count(blockers, "rwo-disk", &rehearsal::Blocker::cause) > 0) {
        way_out.insert(0, "To copy ReadWriteOnce disks while their VMs run, try --move-disks. ");
    }
    way_out += may_evict ? " --evict-pods leaves a guest cluster's node to its provider." : "";
    return fit_entries(drain_entries(blockers, {}, false), screen_height, style).text + refused +
           "\n" +
           prose(is_fragile ? "Do not restart their nodes either, until their data is safe."
                            : way_out,
                 style);
}

std::string gate_lines(const drain::Plan& plan, const TableStyle& style) {
    std::vector<std::string> names;
    std::string summaries;
    for (const auto& gate : plan.gates) {
        names.push_back(gate.name + (gate.waived ? " (waived)" : ""));
        summaries += prose(names.back() + ": " + gate.summary, style, 2);
    }
    auto text =
        "\n" + (style.wide ? "Gates:\n" + summaries
                           : prose(fmt::format("Gates: {}", fmt::join(names, ", ")), style));
    if (plan.pods > 0) {
        text += prose(fmt::format("The drain {} {}{}", plan.evicts_pods ? "evicts" : "leaves",
                                  count_of(plan.pods, "other pod"),
                                  plan.evicts_pods ? "." : " in place. --evict-pods evicts them."),
                      style);
    }
    return text;
}

std::string plan_warning_lines(const drain::Plan& plan, const TableStyle& style) {
    constexpr std::array titles{"Warning", "Not checked", "Waits", "Blocked"};
    constexpr int max_lines = 10;
    std::map<std::string, int> counts;
    drain::Names closed;
    std::string text;
    for (const auto& each : plan.warnings) {
        const auto title =
            fmt::format("{} ({}): ", titles.at(static_cast<std::size_t>(each.effect)), each.code);
        if (const int count = ++counts[title]; count <= max_lines || style.wide) {
            text +=
                prose(title + each.text +
                          (each.lists_subjects ? ": " + some_names(each.subjects, style) : ""),
                      style, 0, each.effect == drain::Effect::blocks ? Tone::bad : Tone::doubtful);
        } else if (count == max_lines + 1) {
            text += prose(title + "-o wide shows more", style);
        }
        if (each.holds() &&
            std::ranges::count(plan.gates, each.code, &drain::PlannedGate::name) > 0) {
            closed.insert(each.code);
        }
    }
    return closed.empty() ? text
                          : text + prose(fmt::format("To accept the risk, add --waive {}.",
                                                     fmt::join(closed, ",")),
                                         style);
}

}  // namespace

boost::json::value drain_plan_json(const drain::Plan& plan) {
    return boost::json::parse(
        valid_utf8(boost::json::serialize(described::write(plan, described::Empty::keep))));
}

std::string drain_plan_text(const drain::Plan& plan, const TableStyle& style) {
    std::size_t vms = 0;
    for (const auto& step : plan.steps) {
        vms += step.vms.size();
    }
    const bool shows_vms = plan.steps.size() < 2 || style.wide || vms <= screen_height;
    auto text = plan_headline(plan, style) + upgrade_time_lines(plan, style) +
                (shows_vms ? vm_rows(plan, style) : step_rows(plan, style));
    if (shows_vms && plan.steps.size() > 1) {
        std::vector<std::string> order;
        order.reserve(plan.steps.size());
        for (const auto& step : plan.steps) {
            order.push_back(fmt::format("{}", fmt::join(step.nodes, " and ")));
        }
        text += prose(fmt::format("Order: {}", fmt::join(order, ", ")), style);
    }
    text += disk_copies_text(planned_copies(plan), style);
    text += stop_list(plan, style,
                      "These VMs are stopped, and started again when their node is undrained:",
                      [](const drain::PlannedVm& vm) { return vm.action == drain::Action::stop; });
    text += stop_list(plan, style,
                      "These nodes of guest clusters are evicted. Their provider drains each for "
                      "up to 10 min, and shuts it down:",
                      [](const drain::PlannedVm& vm) { return vm.action == drain::Action::evict; });
    text += gate_lines(plan, style) + plan_warning_lines(plan, style);
    for (const auto& sentence : plan.unknowns) {
        text += prose("Not checked: " + sentence, style, 0, Tone::doubtful);
    }
    for (const auto& note : plan.notes) {
        text += prose("Note: " + note, style, 0, Tone::doubtful);
    }
    return text + unmovable_entries(plan, style);
}

}  // namespace scout::cli
