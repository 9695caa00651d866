// SPDX-License-Identifier: Apache-2.0
#include "migration/evacuation/vm_protection.h"

#include <algorithm>
#include <utility>

namespace scout::migration {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// What a kubelet gives at a hard threshold (dossier §12.1).
constexpr seconds hard_grace{1};

std::string in_whole_seconds(milliseconds time) {
    return std::to_string(std::chrono::ceil<seconds>(time).count()) + " s";
}

std::string_view who_ends(StopLimit limit) {
    switch (limit) {
        case StopLimit::launcher:
            return "its launcher kills the guest after ";
        case StopLimit::pod:
            return "its pod is killed after ";
        case StopLimit::deletion:
            return "its pod was deleted with a grace period of ";
        case StopLimit::kubelet:
            break;
    }
    return "the kubelet gives it ";
}

/// "its launcher kills the guest after 45 s, of which 10 s are the guest's own"
std::string budget_text(const StopBudget& budget, milliseconds kept) {
    return std::string{who_ends(budget.limit)} + in_whole_seconds(budget.ends) + ", of which " +
           in_whole_seconds(kept) +
           " are reserved for aborting the migration and shutting down the guest";
}

std::string course_text(const MigrationCourse& course) {
    switch (course.end) {
        case MigrationEnd::aborted:
            return "is aborted by KubeVirt after " + in_whole_seconds(course.duration);
        case MigrationEnd::never:
            return "does not converge: the guest writes memory faster than it is copied";
        case MigrationEnd::converged:
        case MigrationEnd::post_copy:
        case MigrationEnd::paused:
            break;
    }
    return "takes " + in_whole_seconds(course.duration);
}

/// Why its strategy keeps it where it is; empty: it does not.
std::string strategy_text(const ProtectionFacts& facts) {
    switch (facts.strategy) {
        case EvictionStrategy::external:
            return "evictionStrategy is External: its stop is held, and an external controller "
                   "must migrate it";
        case EvictionStrategy::none:
            if (facts.strategy_said.empty()) {
                return "neither the VMI nor the KubeVirt object has an evictionStrategy";
            }
            return "evictionStrategy is " + facts.strategy_said +
                   (facts.strategy_said == to_string(EvictionStrategy::none)
                        ? ""
                        : ", which is not a known strategy");
        case EvictionStrategy::live_migrate:
        case EvictionStrategy::live_migrate_if_possible:
            break;
    }
    return {};
}

/// What comes before the question of time; none: nothing does.
std::optional<std::pair<ProtectionVerdict, std::string>> obstacle(const ProtectionFacts& facts) {
    if (!facts.strategy_known) {
        return {{ProtectionVerdict::unknown,
                 "the VMI has no evictionStrategy, and the KubeVirt object that sets the default "
                 "was not read"}};
    }
    if (auto why = strategy_text(facts); !why.empty()) {
        return {{ProtectionVerdict::strategy, std::move(why)}};
    }
    if (!facts.migratable) {
        return {{ProtectionVerdict::unknown,
                 "KubeVirt has not yet reported whether it can be migrated (condition "
                 "LiveMigratable)"}};
    }
    if (wanted_move(facts.strategy, *facts.migratable) != WantedMove::move) {
        return {{ProtectionVerdict::not_migratable,
                 facts.not_migratable.empty() ? "KubeVirt gives no reason" : facts.not_migratable}};
    }
    if (!facts.kubevirt_down.empty()) {
        return {{ProtectionVerdict::kubevirt_down, facts.kubevirt_down}};
    }
    if (!facts.no_hook.empty()) {
        return {{ProtectionVerdict::no_hook, facts.no_hook}};
    }
    if (!facts.missing.empty()) {
        return {{ProtectionVerdict::unknown, facts.missing}};
    }
    if (facts.subject.memory == 0) {
        return {{ProtectionVerdict::unknown, "its spec does not state its memory size"}};
    }
    return std::nullopt;
}

/// At a threshold of the kubelet; empty: there is time at each of them.
std::string evicted_text(const KubeletGraces& kubelet) {
    if (kubelet.soft.value_or(hard_grace) <= hard_grace) {
        return "; it is killed immediately at a kubelet eviction threshold";
    }
    std::string signals;
    for (const auto signal : kubelet.hard_alone) {
        signals += (signals.empty() ? "" : ", ") + std::string{to_string(signal)};
    }
    return signals.empty() ? signals
                           : "; it is killed immediately under pressure on " + signals +
                                 ", for which the kubelet has no soft threshold";
}

std::string shutdown_text(const KubeletGraces& kubelet) {
    if (!kubelet.shutdown) {
        return "; on node shutdown, the kubelet does not wait for pods";
    }
    return kubelet.handler_stops
               ? "; on node shutdown it has " + in_whole_seconds(*kubelet.shutdown) +
                     ", but cannot migrate because virt-handler stops too"
               : std::string{};
}

/// Where most of its time is that of one way to stop, others may leave none.
std::string kubelet_text(const ProtectionFacts& facts) {
    return facts.kubelet ? evicted_text(*facts.kubelet) + shutdown_text(*facts.kubelet)
                         : std::string{};
}

/// The course with another time for everything but the copy.
MigrationCourse with_overhead(MigrationCourse course, const MoveAssumptions& assumed,
                              milliseconds overhead) {
    if (course.end != MigrationEnd::never) {
        course.duration += std::max(overhead, assumed.setup) - assumed.setup;
    }
    return course;
}

/// Of a move that does not end in time by its policy.
void judge_escalated(const ProtectionFacts& facts, const MoveAssumptions& assumed,
                     const EscalatedMove& move, ProtectionAnswer& answer) {
    const auto escalation = facts.subject.escalation;
    const std::string word{to_string(escalation)};
    auto subject = facts.subject;
    subject.settings = escalated(subject.settings, escalation, move.completion_per_gib);
    const auto expected =
        with_overhead(forecast_of(subject, assumed).expected, assumed, facts.overhead.typical);
    if (!expected.moved() || expected.duration > answer.left()) {
        answer.why +=
            "; a migration is attempted with " + word + ", but is not expected to finish in time";
        return;
    }
    if (!facts.escalation_refused.empty()) {
        answer.why +=
            "; with " + word + " it would finish in time, but " + facts.escalation_refused;
        return;
    }
    answer.verdict = ProtectionVerdict::guarded;
    answer.why += "; with " + word + ", which evacuation.escalation allows, it takes " +
                  in_whole_seconds(std::max(move.duration, expected.duration)) +
                  kubelet_text(facts);
}

/// `full_speed`: the course with all memory in use, on the whole link and with the fastest start.
void judge_time(const ProtectionFacts& facts, const MoveAssumptions& assumed,
                const MigrationForecast& forecast, const MigrationCourse& full_speed,
                ProtectionAnswer& answer) {
    const auto& [optimistic, expected, pessimistic] = forecast;
    const auto in_time = [left = answer.left()](const MigrationCourse& course) {
        return course.moved() && course.duration <= left;
    };
    const auto budget = budget_text(answer.budget, answer.kept);
    if (!in_time(full_speed)) {
        answer.verdict = ProtectionVerdict::too_big;
        answer.why = "with all its memory in use, even the fastest migration " +
                     course_text(full_speed) + ", and " + budget;
        answer.timing_size = answer.why.size();
        if (answer.escalated) {
            judge_escalated(facts, assumed, *answer.escalated, answer);
        }
        return;
    }
    answer.verdict = ProtectionVerdict::guarded;
    if (in_time(pessimistic)) {
        answer.why = "a migration takes " + in_whole_seconds(pessimistic.duration) +
                     " at worst, and " + budget;
    } else if (in_time(expected)) {
        answer.why = "a migration takes " + in_whole_seconds(expected.duration) + ", at worst it " +
                     course_text(pessimistic) + "; " + budget;
    } else {
        answer.verdict = ProtectionVerdict::too_big;
        answer.why =
            "a migration is attempted because it takes " + in_whole_seconds(optimistic.duration) +
            " at best; but in the expected case it " + course_text(expected) + ", and " + budget;
    }
    answer.timing_size = answer.why.size();
    answer.why += kubelet_text(facts);
}

std::optional<seconds> needed_for(const MigrationCourse& course, milliseconds kept) {
    return course.moved() ? std::optional{std::chrono::ceil<seconds>(course.duration + kept)}
                          : std::nullopt;
}

/// The causes under which the kubelet's settings leave no time for a migration.
StopCauses causes_without_time(const KubeletGraces& kubelet, milliseconds needed) {
    StopCauses causes;
    if (kubelet.handler_stops || kubelet.shutdown.value_or(hard_grace) < needed) {
        causes.insert(StopCause::shutdown);
    }
    if (kubelet.soft.value_or(hard_grace) < needed) {
        causes.insert({StopCause::disk, StopCause::memory});
    }
    for (const auto signal : kubelet.hard_alone) {
        if (signal == PressureSignal::memory_available ||
            signal == PressureSignal::allocatable_memory_available) {
            causes.insert(StopCause::memory);
        } else if (signal == PressureSignal::nodefs_available ||
                   signal == PressureSignal::imagefs_available) {
            causes.insert(StopCause::disk);
        }
    }
    return causes;
}

void add_causes(const ProtectionFacts& facts, ProtectionAnswer& answer) {
    const bool guarded = answer.verdict == ProtectionVerdict::guarded;
    if (facts.kubelet) {
        answer.not_against = causes_without_time(
            *facts.kubelet, answer.kept + (guarded ? answer.duration() : facts.overhead.typical));
    }
    for (const auto& [pod, causes] : facts.needed_pods) {
        answer.not_against.insert(causes.begin(), causes.end());
        if (guarded) {
            answer.why += "; " + causes_text(causes) + " would also stop " + pod;
        }
    }
}

}  // namespace

std::string_view to_string(ProtectionVerdict verdict) noexcept {
    switch (verdict) {
        case ProtectionVerdict::guarded:
            return "protected";
        case ProtectionVerdict::too_big:
            return "too-big";
        case ProtectionVerdict::not_migratable:
            return "not-migratable";
        case ProtectionVerdict::strategy:
            return "strategy";
        case ProtectionVerdict::no_hook:
            return "no-hook";
        case ProtectionVerdict::kubevirt_down:
            return "kubevirt-down";
        case ProtectionVerdict::no_target:
            return "no-target";
        case ProtectionVerdict::node_not_ready:
            return "node-not-ready";
        case ProtectionVerdict::unknown:
            break;
    }
    return "unknown";
}

ProtectionVerdict protection_verdict_named(std::string_view word) noexcept {
    for (std::size_t i = 0; i < protection_verdicts; ++i) {
        const auto verdict = static_cast<ProtectionVerdict>(i);
        if (to_string(verdict) == word) {
            return verdict;
        }
    }
    return ProtectionVerdict::unknown;
}

std::string causes_text(const StopCauses& causes) {
    std::string text;
    auto left = causes.size();
    for (const auto cause : causes) {
        text += names_of(cause).text;
        --left;
        text += left > 1 ? ", " : left == 1 ? " or " : "";
    }
    return text;
}

seconds longest_grace(const KubeletGraces& kubelet, seconds pod_grace) noexcept {
    const auto soft = std::min(kubelet.soft.value_or(hard_grace), pod_grace);
    const auto shutdown =
        kubelet.handler_stops ? hard_grace : kubelet.shutdown.value_or(hard_grace);
    return std::max({hard_grace, soft, shutdown});
}

ProtectionAnswer judge_protection(const ProtectionFacts& facts, const MoveAssumptions& assumed) {
    auto times = facts.subject.times;
    if (facts.kubelet) {
        times.kubelet_grace =
            longest_grace(*facts.kubelet, times.pod_grace.value_or(times.vmi_grace + pod_patience));
    }
    ProtectionAnswer answer{.verdict = ProtectionVerdict::unknown,
                            .budget = stop_budget(times),
                            .forecast = std::nullopt,
                            .needed = std::nullopt,
                            .escalated = std::nullopt,
                            .why = {},
                            .overhead = facts.overhead,
                            .kept = facts.reserve + outlook_of(facts.subject, assumed).abort_time};
    answer.kept += times.prestop ? hook_overhead : seconds{0};
    const auto plain = forecast_of(facts.subject, assumed);
    if (facts.subject.memory > 0) {
        const auto usual = [&assumed, &facts](const MigrationCourse& course) {
            return with_overhead(course, assumed, facts.overhead.typical);
        };
        answer.forecast = {
            .optimistic = fastest_course(facts.subject, assumed),
            .expected = usual(plain.expected),
            .pessimistic = with_overhead(plain.pessimistic, assumed, facts.overhead.worst)};
        answer.needed = needed_for(
            usual(plain.expected.moved() ? plain.expected : plain.optimistic), answer.kept);
        auto subject = facts.subject;
        subject.left = answer.left();
        answer.escalated = outlook_of(subject, assumed).escalated;
    }
    if (auto found = obstacle(facts)) {
        answer.verdict = found->first;
        answer.why = std::move(found->second);
    } else if (answer.forecast) {
        judge_time(facts, assumed, *answer.forecast, plain.optimistic, answer);
        if (!facts.storage_limit.empty()) {
            answer.why += "; above its ephemeral-storage limit of " + facts.storage_limit +
                          " the kubelet kills it after " + in_whole_seconds(minimum_grace);
        }
        answer.why += facts.copied.empty() ? std::string{} : "; " + facts.copied;
    }
    add_causes(facts, answer);
    return answer;
}

bool judge_targets(const TargetFacts& facts, ProtectionAnswer& answer) {
    const bool guarded = answer.verdict == ProtectionVerdict::guarded;
    if (facts.node_down) {
        answer.verdict = ProtectionVerdict::node_not_ready;
        answer.why = "its node is not ready";
    } else if (guarded && facts.has_target == Verdict::cannot) {
        answer.verdict = ProtectionVerdict::no_target;
        answer.why = "no other node can take it" +
                     (facts.refusals.empty() ? "" : " (" + facts.refusals + ")");
    } else if (guarded && facts.has_target == Verdict::unknown) {
        answer.verdict = ProtectionVerdict::unknown;
        answer.why = "it is not known whether another node can take it";
    } else {
        return false;
    }
    answer.timing_size = 0;
    return true;
}

std::string_view protection_label(const ProtectionAnswer& answer) noexcept {
    return answer.is_partial() ? "partly-protected" : to_string(answer.verdict);
}

}  // namespace scout::migration
