// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/why_headline.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "base/clock.h"
#include "check/vm_explanation.h"
#include "cli/diagnosis/why_answers.h"
#include "cli/output/style.h"
#include "cluster/diagnosis/cause_story.h"
#include "cluster/diagnosis/own_acts.h"
#include "cluster/guard/disk_text.h"
#include "kube/objects/meta.h"
#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/requester.h"

namespace scout::cli {
namespace {

using check::GuestOutcome;
using cluster::CauseStory;
using migration::Cause;

/// " because …", or " for an unknown reason".
std::string because_clause(const VmWhy& answer) {
    const auto reason = answer.cause_text().reason;
    return reason.empty() ? " for an unknown reason"
                          : fmt::format("{} because {}",
                                        answer.story.answer.certain ? "" : ", probably", reason);
}

std::string end_time_clause(const CauseStory& story) {
    return story.ended && *story.ended != WallTime{} ? " at " + rfc3339(*story.ended) : "";
}

/// The text of the first present problem or of a disk move, after a space. May be empty.
std::string first_problem_text(const VmWhy& answer) {
    if (answer.present) {
        for (const auto& each : answer.present->problems) {
            if (each.problem.cause != "crashed") {  // The headline tells of the crash itself.
                return " " + each.problem.text;
            }
        }
        const auto& disks = answer.present->disks;
        if (disks.cause != cluster::DiskCause::none) {
            return " " + disk_text(disks);
        }
    }
    return {};
}

/// The migration that took the guest from the launcher's node. May be null.
const cluster::PastMove* saving_migration(const CauseStory& story) {
    const auto found = std::ranges::find_if(story.moves, [&story](const auto& move) {
        return move.phase == "Succeeded" && move.source == story.node &&
               (!story.ended || move.created <= story.ended);
    });
    return found == story.moves.end() ? nullptr : &*found;
}

/// An evacuation's name does not show who requested it, so this also looks for virt-scout's Event.
bool was_saved_by_scout(const CauseStory& story, const cluster::PastMove& move) {
    const auto began_it = [&move](const cluster::OwnAct& act) {
        constexpr std::chrono::seconds event_delay{10};
        return act.reason == "EvacuationBegan" && move.created &&
               std::chrono::abs(act.at - *move.created) <= event_delay;
    };
    return move.name.starts_with(migration::own_move_prefix) ||
           std::ranges::any_of(story.acts, began_it);
}

/// Whether virt-scout's evacuation was under way or given up when the guest ended.
bool was_evacuation_lost(const CauseStory& story) {
    const auto act = std::ranges::find_if(story.acts, [&story](const cluster::OwnAct& each) {
        constexpr std::chrono::minutes longest_stop{5};
        return (each.reason == "EvacuationBegan" || each.reason == "EvacuationGivenUp") &&
               story.ended && each.at <= *story.ended && each.at + longest_stop >= *story.ended;
    });
    return act != story.acts.end() && story.answer.cause != Cause::owner_delete &&
           story.answer.cause != Cause::guest_shutdown &&
           story.answer.cause != Cause::guest_crash &&
           std::ranges::none_of(story.moves, [&act](const cluster::PastMove& move) {
               return move.phase == "Succeeded" && move.ended >= act->at;
           });
}

std::string survival_text(const VmWhy& answer) {
    const auto& story = answer.story;
    const auto* move = saving_migration(story);
    const bool by_scout = move != nullptr && was_saved_by_scout(story, *move);
    auto text = fmt::format("{} kept running: {}{}.", story.vmi,
                            by_scout ? "virt-scout migrated it" : "it migrated",
                            move == nullptr || move->target.empty() ? "" : " to " + move->target);
    if (story.answer.cause) {
        text += fmt::format(" Its old pod {}{}{}.", story.answer.ended ? "ended" : "is ending",
                            end_time_clause(story), because_clause(answer));
    }
    return text;
}

/// " It ended at … because …." Empty if no end is known.
std::string end_sentences(const VmWhy& answer) {
    const auto& story = answer.story;
    if (!story.answer.cause || story.answer.unseen) {
        return {};
    }
    if (story.answer.cause == Cause::start_failure) {
        return fmt::format(" {}{}.",
                           story.replaced ? "An earlier start failed" : "It failed to start",
                           because_clause(answer));
    }
    std::string_view evacuation;
    if (was_evacuation_lost(story)) {
        evacuation = " virt-scout's evacuation failed.";
    }
    return fmt::format(" It ended{}{}.{}", end_time_clause(story), because_clause(answer),
                       evacuation);
}

std::string down_text(const VmWhy& answer) {
    const auto& story = answer.story;
    const auto cause = story.answer.cause;
    const bool is_over = story.answer.ended || kube::is_final_phase(story.vmi_phase);
    if (answer.has_status("stopped")) {
        return story.vmi + " is stopped." + end_sentences(answer) + first_problem_text(answer);
    }
    if (cause == Cause::node_unresponsive && !is_over) {
        return fmt::format("{} is down or unreachable{}.", story.vmi, because_clause(answer));
    }
    if (cause == Cause::io_error) {
        return fmt::format("{} is down. It is paused{}.", story.vmi, because_clause(answer));
    }
    const bool has_end =
        !answer.cause_text().reason.empty() || (cause && kube::is_final_phase(story.vmi_phase));
    // An earlier stop does not explain why the VM is down now.
    const bool explains = has_end && !story.survived && !story.replaced &&
                          (cause != Cause::owner_delete || !story.vmi_phase.empty());
    if (answer.present && answer.present->down && !explains) {
        return story.vmi + " is down." + first_problem_text(answer);
    }
    const bool starts = story.replaced && !kube::is_final_phase(story.vmi_phase);
    const bool hangs = answer.has_status("stopping");
    return story.vmi + (starts ? " is down, and is starting again." : " is down.") +
           end_sentences(answer) + (hangs ? first_problem_text(answer) : "");
}

/// For a VM of which no stop is known.
WhyHeadline state_headline(const VmWhy& answer) {
    const auto& story = answer.story;
    auto text = story.vmi;
    if (story.answer.ended) {
        text = fmt::format("A launcher pod of {} ended{} because the VM migrated away", story.vmi,
                           end_time_clause(story));
    } else if (story.vmi_phase == "Running") {
        text += " is running" + (story.node.empty() ? "" : " on " + story.node);
    } else if (story.vmi_phase.empty() && story.pod_phase == "Running") {
        text += " has a running launcher pod, but no VMI was found";
    } else {
        text +=
            " is not running" + (story.vmi_phase.empty() ? "" : "; its VMI is " + story.vmi_phase);
    }
    if (const auto* move = answer.troubled_move()) {
        text += move->phase == "Failed" ? ", but a migration failed" : ", but a migration is stuck";
    }
    const auto problem = first_problem_text(answer);
    return {.text = text + "." + problem, .tone = problem.empty() ? Tone::strong : Tone::bad};
}

/// For a stop whose outcome is open or not known.
WhyHeadline open_headline(const VmWhy& answer) {
    const auto& story = answer.story;
    const bool runs = story.vmi_phase == "Running";
    if (story.answer.cause == Cause::start_failure) {
        return {.text = story.vmi + " is running." + end_sentences(answer), .tone = Tone::strong};
    }
    if (story.answer.ended) {
        return {.text = fmt::format("A launcher pod of {} ended{}{}.{}", story.vmi,
                                    end_time_clause(story), because_clause(answer),
                                    runs ? " The VMI is Running now." : "")};
    }
    if (story.answer.cause != Cause::unknown) {
        return {.text = fmt::format("{} is being stopped{}.", story.vmi, because_clause(answer))};
    }
    return {
        .text =
            (runs ? fmt::format(
                        "The VMI {} is Running, but it is unknown whether a launcher pod ended.",
                        story.vmi)
                  : fmt::format("It is unknown whether or why {} ended.", story.vmi)) +
            first_problem_text(answer),
        .tone = Tone::doubtful};
}

/// For a VM whose present state matters more than its last end.
std::optional<WhyHeadline> present_headline(const VmWhy& answer) {
    const auto& story = answer.story;
    const bool has_end =
        story.answer.ended && !story.survived && !answer.cause_text().reason.empty();
    const auto earlier = has_end ? fmt::format(" An earlier run ended{}{}.", end_time_clause(story),
                                               because_clause(answer))
                                 : "";
    if (answer.present && answer.present->gap) {
        const auto* detail =
            answer.has_status(assess::not_created) ? " The input has only its manifest." : "";
        return WhyHeadline{
            .text = fmt::format("The state of {} is unknown.{}{}", story.vmi, detail, earlier),
            .tone = Tone::doubtful};
    }
    if (answer.down_problem() != nullptr) {
        // The problem names the step at which the start failed.
        const bool never_ran = answer.not_started || story.answer.cause == Cause::start_failure;
        return never_ran ? std::optional{WhyHeadline{.text = story.vmi + " is down." +
                                                             first_problem_text(answer)}}
                         : std::nullopt;
    }
    std::string state;
    if (answer.not_started) {
        state = "is starting, but so far " + answer.not_started->summary;
    } else if (answer.has_status("provisioning")) {
        state = "waits for its disks, which are being prepared";
    } else if (answer.has_status("starting") && !answer.outcome()) {
        state = "is starting";
    } else if (answer.has_status("paused") &&
               (story.answer.ended || answer.cause_text().reason.empty())) {
        state = "is paused";
    } else {
        return std::nullopt;
    }
    return WhyHeadline{
        .text = fmt::format("{} {}.{}{}", story.vmi, state, first_problem_text(answer), earlier),
        .tone = Tone::strong};
}

}  // namespace

WhyHeadline why_headline(const VmWhy& answer) {
    const auto& story = answer.story;
    if (const auto headline = present_headline(answer)) {
        return *headline;
    }
    const auto outcome = answer.outcome();
    if (outcome == GuestOutcome::survived) {
        return {.text = survival_text(answer) + first_problem_text(answer), .tone = Tone::strong};
    }
    if (outcome == GuestOutcome::restarted) {
        return {.text = story.vmi + " was restarted." + end_sentences(answer) +
                        first_problem_text(answer)};
    }
    if (outcome == GuestOutcome::down) {
        const bool is_wanted = answer.has_status("stopped");
        return {.text = down_text(answer), .tone = is_wanted ? Tone::strong : Tone::bad};
    }
    return story.answer.cause ? open_headline(answer) : state_headline(answer);
}

}  // namespace scout::cli
