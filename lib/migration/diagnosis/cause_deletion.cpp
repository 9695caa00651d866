// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/cause_deletion.h"

#include <algorithm>
#include <chrono>
#include <string_view>

#include "migration/diagnosis/cause_order.h"

namespace scout::migration {
namespace {

/// How long after a cordon a drain may reach a pod.
constexpr std::chrono::minutes drain_window{30};
/// The kubelet reports a cordon with its next status update.
constexpr std::chrono::seconds cordon_report_delay{15};

/// Returns whether the VMI's deletion is, or may be, what stopped the launcher.
bool add_vmi_deletion(const CauseFacts& facts, Testimony& out) {
    const auto said = cite("the VMI was deleted", {}, {}, facts.vmi_deleted_at);
    const std::string close = ", within seconds of its end; clock skew makes the order uncertain";
    switch (deletion_of(facts)) {
        case Deletion::owners:
            out.tell(Cause::owner_delete, said, {}, facts.vmi_deleted_at);
            return true;
        case Deletion::perhaps_owners:
            out.hint(Cause::owner_delete, said + close, {}, Weight::deletion);
            return true;
        case Deletion::perhaps_after:
            out.say(said + close);
            break;
        case Deletion::after_the_end:
            out.say(said + ", after the guest had ended");
            break;
        case Deletion::while_stopping:
            out.say(said + ", after its launcher was told to stop");
            break;
    }
    return false;
}

/// The aggregator saw the pod before it went, and wrote "its launcher POD[ on NODE] ended:
/// CAUSE[, RESOURCE][ (not certain)]; EVIDENCE" on the VMI. Only a certain cause is taken over, and
/// a launcher's crash, whose exit code went with the pod.
void add_recorded_end(const CauseFacts& facts, Testimony& out) {
    constexpr std::string_view ended = " ended: ";
    const auto prefix = "its launcher " + (facts.pod.empty() ? "" : facts.pod + " ");
    for (auto event = facts.events.rbegin(); event != facts.events.rend(); ++event) {
        const auto head = std::string_view{event->message}.substr(0, event->message.find(';'));
        const auto at = head.find(ended);
        if (event->reason != "LauncherEnded" || !head.starts_with(prefix) ||
            at == std::string_view::npos || event->at + clocks_differ < facts.vmi_ended_at) {
            continue;
        }
        const auto words = head.substr(at + ended.size());
        const auto comma = words.find(", ");
        const bool crashed = words.starts_with(to_string(Cause::launcher_crash));
        const auto cause = crashed ? Cause::launcher_crash : cause_named(words.substr(0, comma));
        if (cause && (crashed || !head.ends_with("(not certain)"))) {
            out.doubtful = out.doubtful || crashed;
            out.recorded = true;
            out.tell(*cause, cite(*event),
                     std::string{comma == std::string_view::npos ? "" : words.substr(comma + 2)});
            return;
        }
    }
}

/// KubeVirt refuses to evict the launcher of a VM that it migrates instead.
bool allows_eviction(const CauseFacts& facts) {
    const auto& strategy = facts.eviction_strategy;
    return strategy != "LiveMigrate" && strategy != "External" &&
           (strategy != "LiveMigrateIfPossible" || !facts.not_migratable.empty());
}

/// Cites a cordon that a drain at that time could have set; empty if there is none.
std::string cordon_before(const CauseFacts& facts, WallTime stop) {
    const auto is_cordon = [&facts, stop](WallTime at) {
        const auto lifts = [at, stop](const Evidence& event) {
            return event.reason == "NodeSchedulable" && event.at > at && event.at < stop;
        };
        return at >= stop - drain_window && at <= stop + cordon_report_delay &&
               std::none_of(facts.events.begin(), facts.events.end(), lifts);
    };
    if (facts.cordoned && is_cordon(*facts.cordoned)) {
        return cite("node " + facts.node + " was cordoned", {}, {}, *facts.cordoned);
    }
    for (const auto& event : facts.events) {
        if (event.reason == "NodeNotSchedulable" &&
            (is_cordon(event.at) || is_cordon(event.first))) {
            return cite(event);
        }
    }
    return {};
}

/// Cites the descheduler's eviction of the pod at that time; empty if there is none.
std::string descheduler_eviction(const CauseFacts& facts, WallTime stop) {
    for (const auto& event : facts.events) {
        if (event.object == EvidenceObject::pod &&
            std::chrono::abs(event.at - stop) <= clocks_differ &&
            event.message.find("sigs.k8s.io/descheduler") != std::string::npos) {
            return cite(event);
        }
    }
    return {};
}

/// The pod is gone, or the time of its deletion is lost. The eviction API leaves no Event.
void infer_pod_deletion(const CauseFacts& facts, Testimony& out) {
    const auto* stop = launcher_stop(facts);
    const bool removed = facts.pod_there ? facts.deletion_rewritten : facts.pods_known;
    const bool is_over = is_dated(facts.vmi_ended_at) || has_left(facts);
    if (stop == nullptr || !removed || !is_over || !out.hinted.empty()) {
        return;
    }
    const auto said = "the launcher was told to stop at " + rfc3339(stop->at) +
                      " while its VMI ran, and its pod was removed";
    const auto cordon = cordon_before(facts, stop->at);
    // A forced deletion fails the VMI at once. So does the eviction of a VM without a grace period,
    // but never before the kubelet stops the launcher.
    const bool failed_at_once =
        facts.vmi_phase == "Failed" && facts.vmi_ended_at <= stop->at + clocks_differ;
    if (facts.pod_there || !allows_eviction(facts)) {
        out.hint(Cause::pod_delete, said + ": somebody deleted the pod itself");
    } else if (const auto sign = descheduler_eviction(facts, stop->at); !sign.empty()) {
        out.hint(Cause::api_eviction, said + "; " + sign);
    } else if (failed_at_once && facts.vmi_ended_at < stop->at) {
        out.hint(Cause::pod_delete, "the VMI failed before the launcher was told to stop at " +
                                        rfc3339(stop->at) +
                                        ", and its pod is gone: somebody deleted the pod by force");
    } else if (!cordon.empty() && !failed_at_once) {
        out.hint(Cause::api_eviction, said + "; " + cordon);
    } else if (!cordon.empty() || (facts.cordoned && *facts.cordoned <= stop->at)) {
        out.say(said + " from a cordoned node: somebody deleted the pod, or drained the node");
    } else {
        out.hint(Cause::pod_delete,
                 said + ": somebody deleted the pod itself, or evicted it without a drain");
    }
}

void add_pod_deletion(const CauseFacts& facts, Testimony& out) {
    if (!is_pod_deleted_first(facts) || is_kubelets_stop(facts)) {
        infer_pod_deletion(facts, out);
        return;
    }
    const auto said = cite("the pod was deleted", {}, {}, facts.pod_deleted_at);
    if (has_lost_node(facts) || facts.node_silent) {
        out.say(said);  // that is how people clean up after a lost node
    } else if (facts.vmi_there) {
        // A pod that just vanished may have been evicted unobserved.
        out.doubtful = !is_dated(facts.pod_deleted_at);
        out.tell(Cause::pod_delete, said + " and its VMI was not: somebody deleted the pod itself");
    } else if (facts.vmis_known) {
        out.hint(Cause::owner_delete, said + " and its VMI is gone");
    } else {
        out.say(said + ", and its VMI was not read");
    }
}

std::string taint_detail(const CauseFacts& facts) {
    std::string out;
    for (const auto& taint : facts.node_taints) {
        if (began_after_stop(facts, taint.added)) {
            continue;
        }
        out += (out.empty() ? "node " : "; node ") + facts.node + " has the taint " + taint.name +
               ":NoExecute" + (is_dated(taint.added) ? " since " + rfc3339(taint.added) : "");
        if (taint.tolerated_seconds) {
            out +=
                ", which the pod tolerates for " + std::to_string(*taint.tolerated_seconds) + " s";
        } else if (facts.pod_there) {
            out += ", which the pod does not tolerate";
        }
    }
    return out;
}

std::string strategy_detail(const CauseFacts& facts) {
    if (!facts.vmi_there || !allows_eviction(facts)) {
        return {};
    }
    auto setting = facts.eviction_strategy.empty() ? std::string{"no evictionStrategy"}
                                                   : "evictionStrategy: " + facts.eviction_strategy;
    if (facts.eviction_strategy == "LiveMigrateIfPossible") {
        setting += " and cannot migrate (" + facts.not_migratable + ")";
    }
    return "the VMI has " + setting + ", so an eviction ends it instead of migrating it";
}

}  // namespace

void add_deletions(const CauseFacts& facts, Testimony& out) {
    const bool by_owner = facts.vmi_deleting && add_vmi_deletion(facts, out);
    if (has_only_migrated(facts)) {
        return;
    }
    if (out.told.empty() && out.ended && !facts.pod_there) {
        add_recorded_end(facts, out);
    }
    if (out.told.empty() && !by_owner && facts.disruption.empty()) {
        add_pod_deletion(facts, out);
    }
}

std::string deletion_detail(const CauseFacts& facts, Cause cause) {
    if (cause == Cause::taint && facts.disruption != "DeletionByDeviceTaintManager") {
        return taint_detail(facts);
    }
    return cause == Cause::api_eviction ? strategy_detail(facts) : std::string{};
}

}  // namespace scout::migration
