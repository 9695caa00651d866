// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "check/evaluation.h"
#include "check/vm_explanation.h"
#include "cli/diagnosis/log_evidence.h"
#include "cli/diagnosis/name_candidates.h"
#include "cli/diagnosis/time_option.h"
#include "cli/diagnosis/why_details.h"
#include "cli/diagnosis/why_history.h"
#include "cli/output/progress.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "cli/session/printed_commands.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/parts.h"

namespace scout::cli {
namespace {

struct WhyOptions {
    std::string subject;
    std::string at;
};

/// What the argument can mean. VMs come first: a namespace may be called "vmim".
struct WhySubject {
    std::vector<std::string> vms;  ///< VMs or launcher pods, in the order in which to try them
    std::optional<cluster::MoveName> migration;
};

Result<WhySubject> parse_why_subject(const Session& session, const std::string& text) {
    auto migration = cluster::parse_move_name(text);
    if (!migration) {
        auto names = name_candidates(session, text);
        if (!names) {
            return fail(std::move(names.error()));
        }
        return WhySubject{.vms = std::move(*names), .migration = std::nullopt};
    }
    const auto& ns = session.input().selection.ns;
    if (!ns.empty() && !migration->ns.empty() && migration->ns != ns) {
        return fail(Errc::invalid,
                    fmt::format("'{}' is not in the namespace '{}' that -n names", text, ns));
    }
    WhySubject subject;
    if (migration->ns.empty() && ns.empty()) {
        subject.vms.push_back(text);
    } else if (migration->ns.empty()) {
        migration->ns = ns;
    }
    subject.migration = std::move(migration);
    return subject;
}

/// The history that the cluster's aggregator keeps, if there is an aggregator.
class History {
public:
    explicit History(Session& session) : session_(&session) {
        if (auto opened = session.cluster_aggregator()) {
            aggregator_ = std::move(*opened);
        } else if (!session.asks_dump()) {
            failure_ = opened.error().message;
        }
    }

    /// `name` is NAMESPACE/NAME of a VM or a launcher pod.
    [[nodiscard]] std::optional<cluster::CauseStory> find(const std::string& name) {
        if (!aggregator_ || name.find('/') == std::string::npos) {
            return std::nullopt;
        }
        auto story = aggregator_->why(name);
        failure_ = story || story.error().code == Errc::not_found ? "" : story.error().message;
        return story ? std::optional{std::move(*story)} : std::nullopt;
    }

    /// Says on stderr if the last query failed, because the VM may exist in the history.
    void report_failure() const {
        if (available() && !failure_.empty()) {
            session_->tell("failed to read the aggregator's history: " + failure_);
        }
    }

    /// Why there is no aggregator, or why its last query failed; empty otherwise.
    [[nodiscard]] const std::string& failure() const { return failure_; }

    [[nodiscard]] bool available() const { return aggregator_ != nullptr; }

private:
    Session* session_;
    std::unique_ptr<Fleet> aggregator_;
    std::string failure_;
};

/// Removes the commands that need a VMI from the advice about its past migrations.
void drop_vmi_commands(cluster::CauseStory& story) {
    for (auto& move : story.moves) {
        if (move.diagnosis) {
            auto& step = move.diagnosis->next_step;
            step.resize(std::min(step.size(), move.diagnosis->vmi_command_at));
        }
    }
}

int show_vm_why(Session& session, check::VmExplanation explained, cluster::Dump dump = {}) {
    VmWhy answer{std::move(explained)};
    if (answer.present && answer.present->gap) {
        session.add_gap(*answer.present->gap);
    }
    if (answer.story.answer.unseen && dump.files > 0 && !dump.kinds.contains("Pod")) {
        session.add_gap({.kind = "Pod", .text = "the input has no pods"});
    }
    if (answer.story.vmi_phase.empty() && !session.style().incomplete) {
        drop_vmi_commands(answer.story);
    }
    answer.commands = printed_commands(session.input());
    return show_with_logs(session, with_node_reasons(session, dump, std::move(answer)), dump);
}

int show_migration_why(Session& session, cluster::MoveStory story, cluster::Dump dump = {}) {
    return show_with_logs(
        session, with_node_reasons(session, dump, MoveWhy{.story = std::move(story)}), dump);
}

/// The VM's name, or the launcher pod's if the user named the pod.
std::string history_key(const std::string& asked, const cluster::CauseStory& story) {
    const bool names_pod = asked == story.pod || asked.ends_with("/" + story.pod);
    return names_pod ? story.vmi.substr(0, story.vmi.find('/') + 1) + story.pod : story.vmi;
}

std::optional<WallTime> vmi_creation(const cluster::Records& records, const std::string& name) {
    for (const auto& vmi : records.vmis) {
        if (cluster::full_name(vmi.meta) == name) {
            return vmi.creation;
        }
    }
    return std::nullopt;
}

Result<cluster::CauseStory> find_vm_story(Session& session, const std::string& name,
                                          const check::Evaluation& evaluation, History& history) {
    const auto& records = evaluation.dump.records;
    auto story = cluster::find_story(records, name);
    if (!story) {
        return fail(std::move(story.error()));
    }
    cluster::diagnose_moves(*story, records, evaluation.now(), evaluation.commands);
    if (const auto kept = history.find(history_key(name, *story))) {
        add_history(*story, *kept, vmi_creation(records, story->vmi));
        // The aggregator has seen the objects that this user cannot read.
        if (kube::is_final_phase(story->vmi_phase) && story->pod == kept->pod &&
            kept->answer.certain && story->answer.cause == kept->answer.cause) {
            session.ignore_gaps();
        }
    }
    return story;
}

int explain_migration(Session& session, const cluster::MoveName& name,
                      check::Evaluation& evaluation, History& history) {
    const auto& records = evaluation.dump.records;
    const auto& commands = evaluation.commands;
    const auto at = evaluation.now();
    const auto ns = name.ns.empty() ? preferred_namespace(session) : name.ns;
    auto story = cluster::find_move_story(records, {.ns = ns, .name = name.name}, at, commands);
    if (!story && ns != name.ns) {
        story = cluster::find_move_story(records, name, at, commands);
    }
    if (!story) {
        if (story.error().code == Errc::not_found && history.available()) {
            // A user who cannot list migrations in all namespaces may be able to in this one.
            if (auto asked = ask_about_move(session, {.ns = ns, .name = name.name})) {
                session.expect({});
                return show_migration_why(session, std::move(*asked));
            }
            story.error().message += "; 'scoutctl why VM -o wide' also lists deleted migrations";
        }
        return session.fail_with(story.error());
    }
    if (const auto kept = history.find(story->vmi)) {
        add_history(story->move, *kept);
    }
    const auto* assessed = evaluation.assessment().find(
        assess::Kind::migration, story->vmi.substr(0, story->vmi.find('/') + 1) + story->move.name);
    if (assessed != nullptr && assessed->state == assess::State::unknown) {
        session.add_gap(assessed->gap());
        story->move.diagnosis.reset();
    }
    check::explain_wait(evaluation, story->vmi, story->move);
    return show_migration_why(session, std::move(*story), std::move(evaluation.dump));
}

/// Explains where else a VM that was not found may be known.
std::string history_hint(const Session& session, const History& history, const std::string& name) {
    if (history.available()) {
        return name.find('/') == std::string::npos
                   ? "; for a deleted VM in another namespace, set -n"
                   : "";
    }
    return session.input().live ? "; run without --live to search the aggregator's history too"
                                : "";
}

int why_from_objects(Session& session, const WhySubject& subject, std::optional<WallTime> asked) {
    History history(session);
    auto dump = session.records(assess::assessed_parts);
    check::Evaluation evaluation({.dump = dump ? std::move(*dump) : cluster::Dump{},
                                  .commands = printed_commands(session.input()),
                                  .at = asked});
    auto error = dump ? Error{Errc::not_found, {}} : Error{dump.error()}.within("why");
    for (const auto& name : subject.vms) {
        if (dump) {
            auto story = find_vm_story(session, name, evaluation, history);
            if (story) {
                auto explained = check::explain_vm(evaluation, std::move(*story));
                return show_vm_why(session, std::move(explained), std::move(evaluation.dump));
            }
            error = std::move(story.error());
        }
        if (auto kept = history.find(name)) {
            // The aggregator's answer does not depend on objects that this user cannot read.
            session.expect({});
            if (!dump) {
                session.tell("only the aggregator's history is shown: " + dump.error().message);
            }
            return show_vm_why(session, {.story = with_inferred_fate(std::move(*kept))},
                               std::move(evaluation.dump));
        }
    }
    if (dump && subject.migration) {
        return explain_migration(session, *subject.migration, evaluation, history);
    }
    if (dump && error.code == Errc::not_found) {
        history.report_failure();
        error.message += history_hint(session, history, subject.vms.back());
    }
    return session.fail_with(with_aggregator_failure(error, history.failure()));
}

Result<cluster::CauseStory> ask_for_vm(Session& session, const std::vector<std::string>& names) {
    auto aggregator = session.fleet();
    if (!aggregator) {
        return fail(std::move(aggregator.error()).within("why"));
    }
    const Progress progress(session.waits_for(), session.progress());
    auto story = (*aggregator)->why(names.front());
    for (std::size_t i = 1; i < names.size() && !story; ++i) {
        // The aggregator needs a namespace.
        if (names[i].find('/') != std::string::npos) {
            story = (*aggregator)->why(names[i]);
        }
    }
    return story;
}

int why_from_aggregator(Session& session, const WhySubject& subject) {
    if (!subject.vms.empty()) {
        auto story = ask_for_vm(session, subject.vms);
        if (story) {
            return show_vm_why(session, {.story = with_inferred_fate(std::move(*story))});
        }
        if (!subject.migration) {
            return session.fail_with(story.error());
        }
    }
    auto story = ask_about_move(session, subject.migration.value_or(cluster::MoveName{}));
    return story ? show_migration_why(session, std::move(*story))
                 : session.fail_with(std::move(story.error()).within("why"));
}

int run_why(Session& session, const WhyOptions& options) {
    const auto at = parse_at_option(options.at);
    const auto subject = at ? parse_why_subject(session, options.subject) : fail(at.error());
    if (!subject) {
        return session.fail_with(subject.error());
    }
    session.expect(needs::question(
        {needs::any_vmis, needs::any_migrations, needs::any_pods, needs::any_events},
        std::string{without_pod_kind(options.subject)}));
    return session.reads_objects() ? why_from_objects(session, *subject, *at)
                                   : why_from_aggregator(session, *subject);
}

}  // namespace

void add_why_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "why",
                      .group = Group::everyday,
                      .summary = "Show why a VM ended or does not start, or a migration failed",
                      .examples = "  scoutctl why web-2 -n shop\n"
                                  "  scoutctl why pod/virt-launcher-web-2-x7k2p -n shop\n"
                                  "  scoutctl why vmim/kubevirt-evacuation-x7k2p -n shop\n"
                                  "  scoutctl why shop/web-2 --from must-gather/ -o json\n",
                      .in_namespace = true},
                     &run_why);
    command
        .add_option("VM", options.subject,
                    "a VM (NAME, NAMESPACE/NAME, vm/NAME or vmi/NAME), a launcher pod (pod/NAME) "
                    "or a migration (vmim/NAME)")
        ->type_name("VM")
        ->required();
    commands.add_namespace_option(command);
    commands.add_source_options(command);
    command
        .add_option("--at", options.at,
                    "evaluate at this time (default: now, or the time of the dump)")
        ->type_name("RFC3339");
}

}  // namespace scout::cli
