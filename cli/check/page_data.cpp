// SPDX-License-Identifier: Apache-2.0
#include "cli/check/page_data.h"

#include <cstddef>
#include <map>
#include <ranges>
#include <string_view>
#include <utility>
#include <vector>

#include "base/text/described_json.h"
#include "base/version.h"
#include "check/check.h"
#include "cli/check/check_output.h"
#include "cli/check/page_classes.h"
#include "cli/check/page_events.h"
#include "cli/check/page_pool.h"
#include "cli/check/page_vms.h"
#include "cli/describe/description.h"
#include "cli/evacuation/pressure_report.h"
#include "cli/migrations/activity_output.h"
#include "cli/migrations/dump_activity.h"
#include "cli/output/json_parts.h"
#include "cli/output/text.h"
#include "cli/placement/drain_tables.h"
#include "cluster/scheduler/vm_scheduling.h"
#include "migration/remedy/advice.h"
#include "migration/scheduler/free_resources.h"
#include "rehearsal/causes.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

/// A finding's further subjects show its general text.
constexpr std::size_t max_page_details = 1000;

/// The page shows the cost in words, and needs neither the actions nor the risks.
void shorten_advice(json::value& value, const remedy::Advice& advice) {
    auto& object = value.as_object();
    object.erase("actions");
    object.erase("risks");
    object["costText"] = cost_text(advice);
}

std::string_view subject_name(const rehearsal::Blocker& blocker) {
    if (blocker.object) {
        return *blocker.object;
    }
    return blocker.pod ? *blocker.pod : blocker.vmi;
}

std::string_view subject_name(const rehearsal::Shutdown& shutdown) {
    return shutdown.vmi;
}

/// The summary and the common fix of the blockers or shutdowns, by cause.
json::object page_causes(const auto& list, const auto& general_fix) {
    std::map<std::string_view, std::vector<remedy::SubjectAdvice>> groups;
    for (const auto& each : list) {
        groups[each.cause].push_back(
            {.subject = subject_name(each), .advice = remedy::advice_of(each)});
    }
    json::object out;
    for (const auto& [cause, all] : groups) {
        const auto advice = remedy::common_advice(all, general_fix(cause));
        out[cause] = json::object{{"summary", rehearsal::cause_of(cause).summary},
                                  {"fix", json_text(advice.fix)},
                                  {"costText", cost_text(advice)}};
    }
    return out;
}

json::value page_drain(const rehearsal::Rehearsal& drain) {
    auto out = json::parse(valid_utf8(rehearsal::to_json(drain)));
    const auto shorten = [&out](std::string_view key, const auto& list) {
        for (std::size_t i = 0; i < list.size(); ++i) {
            shorten_advice(out.at(key).at(i), remedy::advice_of(list[i]));
        }
    };
    shorten("blockers", drain.blockers);
    shorten("shutdowns", drain.shutdowns);
    shorten("notConverging", drain.not_converging);
    for (std::size_t i = 0; i < drain.warnings.size(); ++i) {
        out.at("warnings").at(i).as_object()["isNote"] = drain.warnings[i].is_note();
    }
    out.as_object()["causes"] =
        json::object{{"blockers", page_causes(drain.blockers,
                                              [&drain](std::string_view cause) {
                                                  return rehearsal::general_fix(
                                                      cause, drain.follows_strategies());
                                              })},
                     {"shutdowns", page_causes(drain.shutdowns, [](std::string_view cause) {
                          return rehearsal::cause_of(cause).fix;
                      })}};
    return out;
}

json::array page_findings(const Report& report) {
    json::array out;
    for (const auto& each : report.findings) {
        json::array details;
        for (const auto& detail : each.details | std::views::take(max_page_details)) {
            details.push_back(described::write(detail, described::Empty::keep));
            shorten_advice(details.back(), remedy::advice_of(detail));
        }
        out.push_back(json::object{{"code", each.code},
                                   {"severity", to_string(each.severity)},
                                   {"cause", each.cause},
                                   {"summary", each.summary},
                                   {"text", each.text},
                                   {"fix", each.fix},
                                   {"costText", cost_text(remedy::advice_of(each))},
                                   {"subjects", json_list(each.subjects)},
                                   {"who", check::count_subjects_text(each.subjects)},
                                   {"affected", json_list(each.affected)},
                                   {"affects", check::count_subjects_text(each.affected)},
                                   {"details", std::move(details)}});
    }
    return out;
}

/// By subject id. With -n, the VMs and migrations of other namespaces are left out.
json::object page_problems(const check::Evaluation& input) {
    json::object out;
    for (const auto& each : input.assessment().subjects) {
        const bool is_namespaced =
            each.kind == assess::Kind::vm || each.kind == assess::Kind::migration;
        if (!each.problems.empty() &&
            (input.ns.empty() || !is_namespaced || each.name().starts_with(input.ns + "/"))) {
            auto& problems = out[each.id] = described_problems(each);
            for (std::size_t i = 0; i < each.problems.size(); ++i) {
                shorten_advice(problems.at(i), each.problems[i].advice);
            }
        }
    }
    return out;
}

/// Sets `free` and `allocatable` of each node whose pods are known.
void add_node_memory(const cluster::Dump& dump, json::array& nodes) {
    namespace scheduling = migration::scheduling;
    if (dump.objects.scheduling == nullptr ||
        fleet::target_input(dump) != fleet::TargetInput::complete) {
        return;
    }
    const cluster::SchedulingView view(dump.objects);
    const auto placed = scheduling::place(view.cluster());
    for (std::size_t i = 0; i < placed.size(); ++i) {
        const auto& node = *placed[i].node;
        if (node.allocatable && view.why_use_unknown(node.name).empty()) {
            nodes[i].as_object()["free"] = scheduling::free_amount(placed[i], "memory");
            nodes[i].as_object()["allocatable"] =
                scheduling::amount_of(*node.allocatable, "memory");
        }
    }
}

json::array page_nodes(const check::Evaluation& input) {
    const assess::Subject unassessed{.kind = assess::Kind::node, .id = {}, .missing = "its status"};
    json::array out;
    for (const auto& node : input.dump.objects.nodes) {
        const auto* found = input.assessment().find(assess::Kind::node, node.meta.name);
        const auto& subject = found == nullptr ? unassessed : *found;
        out.push_back(json::object{{"name", json_text(node.meta.name)},
                                   {"health", to_string(subject.state)},
                                   {"status", json_text(subject.status)},
                                   {"lacks", json_text(subject.missing)}});
    }
    add_node_memory(input.dump, out);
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

json::value page_activity(const Session& session, const check::Evaluation& input) {
    ActivityReport report{.activity = activity_of(input.dump),
                          .at = input.dump.latest,
                          .scope = input.ns.empty() ? "" : " in namespace " + input.ns,
                          .all_migrations = input.missing.empty(),
                          .all_vms = input.missing.empty()};
    auto& rows = report.activity.migrations;
    std::erase_if(rows, [&ns = input.ns](const auto& row) { return !ns.empty() && row.ns != ns; });
    if (session.has_cluster_aggregator()) {
        add_aggregator_progress(session, rows);
    }
    auto out = activity_json(report);
    out.as_object()["headline"] = json_text(activity_headline(report));
    for (std::size_t i = 0; i < rows.size(); ++i) {
        out.at("migrations").at(i).as_object()["progress"] =
            json_text(migration_progress_text(rows[i], report.at));
    }
    return out;
}

}  // namespace

std::string page_data(const Session& session, const check::Evaluation& input, const Report& report,
                      bool is_filtered) {
    PagePool pool;
    json::object out;
    out["version"] = version;
    out["cluster"] = session.cluster_name();
    out["isDump"] = !session.asks_live();
    out["isFiltered"] = is_filtered;
    out["isComplete"] = input.missing.empty() && !report.hides_unknown;
    out["whereCommand"] = input.commands.query("where");
    out["time"] = input.dump.latest == WallTime{} ? "" : rfc3339(input.dump.latest);
    out["headline"] = check_headline(input, report, is_filtered, {});
    out["findings"] = page_findings(report);
    out["accepted"] = described::write(report.accepted, described::Empty::keep);
    out["unusedAccepts"] = described::write(report.unused_accepts, described::Empty::keep);
    out["problems"] = page_problems(input);
    out["drain"] = page_drain(input.drain());
    out["drainHeadline"] = rehearsal_summary(input.drain(), {});
    out["nodes"] = page_nodes(input);
    out["classes"] = page_classes(input, pool);
    out["vms"] = page_vms(input, pool);
    out["notes"] = json_sentences(input.reach().notes);
    out["pressure"] = page_pressure(input.pressure());
    out["activity"] = page_activity(session, input);
    out["events"] = page_events(input);
    out["pool"] = pool.take();
    return valid_utf8(json::serialize(out));
}

}  // namespace scout::cli
