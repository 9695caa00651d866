// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/cause_timeline.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "migration/diagnosis/cause_order.h"
#include "migration/diagnosis/causes.h"

namespace scout::migration {
namespace {
namespace timeline {

using namespace std::chrono_literals;

/// How an end looks on the VM and its pod, if they do not explain it.
enum Symptom : std::uint8_t {
    explained = 0,
    failure = 1U << 0U,    ///< the VMI failed, and nothing had stopped it
    own_error = 1U << 1U,  ///< the launcher exited with an error first
    deletion = 1U << 2U,   ///< somebody stopped or deleted something
    clean_up = 1U << 3U,   ///< Kubernetes removed or rejected the pod, as it does after an outage
    lost = 1U << 4U,       ///< the runtime found the container dead, and does not know why
    shut_down = 1U << 5U,  ///< virt-handler shut the guest down, and nothing had asked for that
};

struct Rule {
    Happening happening{};
    unsigned explains = 0;
    std::chrono::seconds before{};  ///< how long before the end it still counts
    std::chrono::seconds after{};
    Cause cause{};
    std::string_view variant = {};  ///< of the cause's row
};

/// The first rule that fits decides. A node's restart also restarts its virt-handler and breaks its
/// volumes and migrations, and the node reports it only when it is back.
// clang-format off
constexpr auto rules = std::to_array<Rule>({
    {Happening::node_rebooted, failure | deletion | clean_up, 30min, 30s, Cause::node_shutdown, "reboot"},
    {Happening::node_rebooted, own_error, 5min, clocks_differ, Cause::node_shutdown, "reboot"},
    {Happening::node_rebooted, lost, 30min, 30min, Cause::node_shutdown, "reboot"},
    {Happening::node_returned, lost, 5min, 5min, Cause::node_shutdown, "reboot"},
    {Happening::node_lost, failure | deletion, 7min, clocks_differ, Cause::node_unresponsive},
    {Happening::volume_remounted, failure | own_error | deletion, 5min, clocks_differ, Cause::volume_failure, "remount"},
    {Happening::volume_failed, failure | own_error | deletion, 5min, clocks_differ, Cause::volume_failure},
    {Happening::migration_lost_guest, failure | deletion, 5min, clocks_differ, Cause::migration_failure},
    {Happening::migration_lost_guest, own_error, 5min, -1s, Cause::migration_failure},
    {Happening::handler_started, failure | shut_down, 2min, 0s, Cause::handler_restart},
    // A guest's crash fails its migration too, so that failure must clearly come first.
    {Happening::migration_failed, failure, 30s, -clocks_differ, Cause::migration_failure},
});
// clang-format on

WallTime earliest(std::initializer_list<WallTime> times) {
    WallTime first;
    for (const auto time : times) {
        first = is_dated(time) && (!is_dated(first) || time < first) ? time : first;
    }
    return first;
}

const ContainerEnd* launcher_end(const CauseFacts& facts) {
    const auto found = std::ranges::find_if(facts.ends, &ContainerEnd::is_launcher);
    return found == facts.ends.end() ? nullptr : &*found;
}

bool is_lost(const ContainerEnd* end) {
    return end != nullptr && end->reason.ends_with("Unknown");
}

WallTime time_of(const CauseFacts& facts, const EvidencePattern& pattern) {
    const auto found = std::ranges::find_if(
        facts.events, [&pattern](const Evidence& each) { return pattern.match(each).has_value(); });
    return found == facts.events.end() ? WallTime{} : found->at;
}

/// When something first asked the launcher or its guest to stop.
WallTime first_request(const CauseFacts& facts) {
    const auto* stop = launcher_stop(facts);
    return earliest(
        {stop == nullptr ? WallTime{} : stop->at, facts.pod_deleted_at, facts.vmi_deleted_at,
         time_of(facts, {.place = {.object = EvidenceObject::vmi}, .reason = "ShuttingDown"})});
}

/// The first sign of the end, or of the pause on a disk error.
WallTime first_sign(const CauseFacts& facts) {
    const auto* end = launcher_end(facts);
    const auto paused =
        std::ranges::find(facts.vmi_conditions, "PausedIOError", &CauseCondition::reason);
    const auto sign =
        earliest({first_request(facts), facts.vmi_ended_at, end == nullptr ? WallTime{} : end->at,
                  paused == facts.vmi_conditions.end() ? WallTime{} : paused->since});
    return is_dated(sign) ? sign : facts.ended_by;
}

/// The end of a launcher that failed unasked while it held the guest, or null.
/// virt-launcher-monitor passes its exit code on, after it has waited for QEMU.
const ContainerEnd* launcher_error(const CauseFacts& facts, const Testimony& said) {
    constexpr std::array<std::int64_t, 3> not_own{0, 137, 143};  // SIGKILL and SIGTERM
    const auto* end = launcher_end(facts);
    if (end == nullptr || is_lost(end) || end->reason == "OOMKilled" || !facts.held_guest ||
        said.guest_ended || std::ranges::count(not_own, end->exit_code) > 0) {
        return nullptr;
    }
    const auto asked = first_request(facts);
    const auto failed = facts.vmi_ended_at;
    const bool was_asked = is_dated(asked)
                               ? asked <= end->at && (!is_dated(failed) || asked < failed)
                               : facts.pod_deleting || facts.told_to_stop;
    return was_asked || (is_dated(failed) && end->at > failed + 30s) ? nullptr : end;
}

unsigned symptom_of_cause(const CauseFacts& facts, const Testimony& said,
                          const CauseAnswer& answer) {
    const bool stopped = launcher_stop(facts) != nullptr || is_pod_deleted_first(facts);
    switch (answer.cause.value_or(Cause::unknown)) {
        case Cause::unknown:
            if (said.guest_ended && !stopped) {
                return unsigned{deletion} | shut_down;
            }
            return stopped ? deletion : failure;
        case Cause::guest_crash:
            return said.told.empty() ? failure : explained;
        case Cause::launcher_crash:
            return own_error;
        case Cause::pod_delete:
            return deletion;
        case Cause::api_eviction:
            return said.told.empty() ? deletion : explained;
        case Cause::owner_delete:
            // KubeVirt also deletes a VMI that failed, and may leave no Event of that failure.
            return !said.guest_ended && facts.vm_status != "Stopped" &&
                           (!answer.certain || (!facts.vmi_there && !is_dated(end_of_guest(facts))))
                       ? failure
                       : explained;
        case Cause::kubelet_readmission:
        case Cause::node_unresponsive:
            return answer.ended ? clean_up : explained;
        default:
            return explained;
    }
}

unsigned symptoms(const CauseFacts& facts, const Testimony& said, const CauseAnswer& answer) {
    const auto symptom = symptom_of_cause(facts, said, answer);
    if (said.lost_at_handover || !facts.guest_ran.value_or(true)) {
        return explained;
    }
    const auto* error = launcher_error(facts, said);
    // A launcher's crash in post-copy also fails the migration.
    const bool in_post_copy = answer.cause == Cause::migration_failure && facts.post_copy_failed;
    if (error != nullptr && ((symptom & (failure | deletion)) != 0 || in_post_copy)) {
        const bool came_later = is_dated(facts.vmi_ended_at) && facts.vmi_ended_at < error->at;
        return came_later ? own_error | failure : own_error;
    }
    return symptom != explained && is_lost(launcher_end(facts)) ? symptom | lost : symptom;
}

bool is_between(const TimelineEntry& entry, WallTime from, WallTime until) {
    const auto fits = [from, until](WallTime at) {
        return is_dated(at) && at >= from && at <= until;
    };
    return fits(entry.first) || fits(entry.at);
}

/// The kubelet or virt-handler reported the end, so the node was up then.
bool was_witnessed(const CauseFacts& facts) {
    return launcher_end(facts) != nullptr || launcher_stop(facts) != nullptr ||
           is_dated(time_of(facts, {.place = {.object = EvidenceObject::vmi},
                                    .reason = "Stopped|ShuttingDown"}));
}

/// Whether the node was back well before the end.
bool had_recovered(const CauseFacts& facts, const TimelineEntry& outage, WallTime end) {
    return std::ranges::any_of(facts.timeline, [&outage, end](const TimelineEntry& each) {
        return each.happening == Happening::node_returned &&
               is_between(each, outage.at, end - 1min);
    });
}

const TimelineEntry* entry_for(const Rule& rule, const CauseFacts& facts, WallTime end) {
    const bool reports_late = rule.happening == Happening::node_rebooted && !was_witnessed(facts);
    const auto until = end + (reports_late ? std::chrono::seconds{15min} : rule.after);
    const auto from = std::max(end - rule.before, facts.guest_started);
    const TimelineEntry* latest = nullptr;
    for (const auto& each : facts.timeline) {
        if (each.happening == rule.happening && is_between(each, from, until) &&
            (each.happening != Happening::node_lost || !had_recovered(facts, each, end))) {
            latest = &each;
        }
    }
    return latest;
}

void set_cause(CauseAnswer& answer, Cause cause, std::string object, std::string evidence) {
    for (const auto& each : std::exchange(answer.contradictions, {})) {
        std::erase(answer.evidence, each);
    }
    std::erase(answer.evidence, evidence);
    answer.evidence.insert(answer.evidence.begin(), std::move(evidence));
    answer.cause = cause;
    answer.certain = false;
    answer.object = std::move(object);
    answer.resource.clear();
    answer.advice.clear();
}

bool quotes(const std::string& sentence, const TimelineEntry& entry) {
    return !entry.message.empty() && sentence.find(": " + entry.message) != std::string::npos;
}

std::string text_of(const TimelineEntry& entry) {
    const bool repeats = is_dated(entry.first) && entry.first < entry.at;
    return cite(entry.what, repeats ? "since " + rfc3339(entry.first) + ", last" : "",
                entry.message, entry.at);
}

bool blame_neighbour(const CauseFacts& facts, unsigned seen, WallTime end, CauseAnswer& answer) {
    for (const auto& rule : rules) {
        const auto* entry = (rule.explains & seen) == 0 ? nullptr : entry_for(rule, facts, end);
        if (entry == nullptr) {
            continue;
        }
        std::erase_if(answer.evidence, [entry](const auto& each) { return quotes(each, *entry); });
        set_cause(answer, rule.cause, entry->object, text_of(*entry));
        answer.by_neighbour = true;
        answer.advice = variant_fix(rule.cause, rule.variant, entry->object);
        return true;
    }
    return false;
}

/// Whether the volume's failure is reported only for a time well after the end. Longhorn takes a
/// while to give a volume up.
bool failed_later(const CauseFacts& facts, const std::string& claim, WallTime end) {
    WallTime first;
    for (const auto& each : facts.timeline) {
        const bool is_failure = each.happening == Happening::volume_failed ||
                                each.happening == Happening::volume_remounted;
        if (is_failure && each.object == claim && each.at >= end) {
            first = earliest({first, each.first, each.at});
        }
    }
    return first > end + 30s;
}

/// A volume's status does not say since when it is faulted, so every dated cause comes first.
void blame_faulted_volume(const CauseFacts& facts, WallTime end, CauseAnswer& answer) {
    const auto faulted =
        std::ranges::find_if(facts.timeline, [&facts, end](const TimelineEntry& each) {
            return each.happening == Happening::volume_faulted_now &&
                   !failed_later(facts, each.object, end);
        });
    if (faulted != facts.timeline.end() && answer.cause != Cause::owner_delete) {
        set_cause(answer, Cause::volume_failure, faulted->object, text_of(*faulted));
        answer.by_neighbour = true;
        answer.advice = variant_fix(Cause::volume_failure, {}, faulted->object);
    }
}

/// The type in supportContainerResources of a container that serves the guest, and that nothing
/// restarts. Empty for others, such as the console log, which only reads.
std::string_view support_type(std::string_view container) {
    if (container.starts_with("virtiofs-")) {
        return "virtiofs";
    }
    if (container.starts_with("volume")) {
        return "container-disk";
    }
    return container.starts_with("hook-sidecar-") ? "sidecar" : "";
}

void blame_side_container(const CauseFacts& facts, WallTime end, CauseAnswer& answer) {
    const auto killed = std::ranges::find_if(facts.ends, [end](const ContainerEnd& each) {
        return !support_type(each.name).empty() && each.reason == "OOMKilled" &&
               each.memory_limit && each.at >= end - 2min && each.at <= end;
    });
    if (killed != facts.ends.end()) {
        std::erase_if(answer.evidence, [&killed](const std::string& each) {
            return each.starts_with("container " + killed->name + " ");
        });
        set_cause(answer, Cause::own_limit, {}, cite_exit(*killed));
        answer.resource = "memory";
        answer.advice = variant_fix(Cause::own_limit, "side-container", support_type(killed->name));
    }
}

void add_evidence(const CauseFacts& facts, WallTime end, std::vector<std::string>& evidence) {
    constexpr std::size_t max_entries = 8;
    const auto from = std::max(end - 5min, facts.guest_started);
    std::vector<std::string> more;
    for (const auto& entry : facts.timeline) {
        auto text = text_of(entry);
        const auto repeats = [&entry, &text](const std::string& each) {
            return each == text || quotes(each, entry);
        };
        if (is_between(entry, from, end + clocks_differ) &&
            std::ranges::none_of(evidence, repeats)) {
            more.push_back(std::move(text));
        }
    }
    const auto count = static_cast<std::ptrdiff_t>(std::min(more.size(), max_entries));
    evidence.insert(evidence.end(), more.end() - count, more.end());
}

}  // namespace timeline
}  // namespace

void weigh_timeline(const CauseFacts& facts, const Testimony& said, CauseAnswer& answer) {
    if (!answer.cause || answer.unseen || has_only_migrated(facts)) {
        return;
    }
    const auto seen = timeline::symptoms(facts, said, answer) &
                      (has_left(facts) ? unsigned{timeline::deletion} : ~0U);
    const auto end = timeline::first_sign(facts);
    const auto* error = timeline::launcher_end(facts);
    const bool blamed = is_dated(end) && timeline::blame_neighbour(facts, seen, end, answer);
    if (!blamed && (seen & timeline::own_error) != 0 && error != nullptr) {
        timeline::set_cause(answer, Cause::launcher_crash, facts.pod, cite_exit(*error));
        answer.evidence.front() += error->exit_code == 2 ? ", which is that of a Go panic" : "";
    } else if (!blamed && (seen & timeline::failure) != 0 && is_dated(end)) {
        timeline::blame_faulted_volume(facts, end, answer);
        timeline::blame_side_container(facts, end, answer);
    }
    if (is_dated(end)) {
        timeline::add_evidence(facts, end, answer.evidence);
    }
}

}  // namespace scout::migration
