// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/cause_events.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <ranges>
#include <string_view>

#include "cluster/diagnosis/launcher_names.h"
#include "migration/diagnosis/cause_order.h"

namespace scout::cluster {
namespace {

/// A node's Events outside of this span around a launcher's end are not shown.
constexpr std::chrono::minutes node_events_before{30};
constexpr std::chrono::minutes node_events_after{5};

bool is_about_vm(const kube::SeenEvent& event, std::string_view kind,
                 const LauncherSeen& launcher) {
    return event.kind.view() == kind && event.space == launcher.space &&
           event.name == launcher.vmi_name;
}

bool is_about_vmi(const kube::SeenEvent& event, const LauncherSeen& launcher,
                  const std::string& uid) {
    return is_about_vm(event, "VirtualMachineInstance", launcher) &&
           (event.uid.empty() || event.uid == uid);
}

/// The uid of the launcher's VMI. All VMIs of a VM share a name. For a VMI that is gone, an Event
/// that names the pod decides, or else the Event nearest to the pod's last one.
std::string launcher_owner(const Records& records, const LauncherSeen& launcher,
                           const kube::VmiRecord* vmi, bool own) {
    if (launcher.pod != nullptr && !launcher.pod->vmi_uid.empty()) {
        return launcher.pod->vmi_uid;
    }
    if (own && vmi != nullptr) {
        return vmi->meta.uid;
    }
    WallTime last;
    for (const auto& event : records.events) {
        last = is_about_launcher(event, launcher) ? std::max(last, event.at) : last;
    }
    const auto is_better = [last](const kube::SeenEvent& a, const kube::SeenEvent& b) {
        return migration::is_dated(last)
                   ? std::chrono::abs(a.at - last) < std::chrono::abs(b.at - last)
                   : a.at > b.at;
    };
    const kube::SeenEvent* best = nullptr;
    for (const auto& event : records.events) {
        if (!is_about_vm(event, "VirtualMachineInstance", launcher) ||
            (vmi != nullptr && event.uid == vmi->meta.uid)) {
            continue;
        }
        if (!launcher.name.empty() &&
            event.message.view().find(launcher.name) != std::string_view::npos) {
            return event.uid.str();
        }
        best = best == nullptr || is_better(event, *best) ? &event : best;
    }
    return best == nullptr ? std::string{} : best->uid.str();
}

bool is_migration_failure(const kube::SeenEvent& event, const LauncherSeen& launcher) {
    return event.kind == "VirtualMachineInstanceMigration" && event.space == launcher.space &&
           event.reason == "FailedMigration";
}

/// The target pod of the migration that this Event is about; empty if no Event names it.
std::string_view target_pod_of(const Records& records, const kube::SeenEvent& about) {
    constexpr std::string_view created = "Created migration target pod ";
    for (const auto& event : records.events) {
        if (event.kind == about.kind && event.space == about.space && event.name == about.name &&
            event.uid == about.uid && event.message.view().starts_with(created)) {
            return event.message.view().substr(created.size());
        }
    }
    return {};
}

/// KubeVirt deletes the migrations of a deleted VMI, so their Events may be all that is left.
bool is_migration_of_vm(const Records& records, const kube::SeenEvent& event,
                        const LauncherSeen& launcher) {
    for (const auto& move : records.moves) {
        if (move.meta.space == event.space && event.name == move.meta.name) {
            return move.vmi_name == launcher.vmi_name;
        }
    }
    return is_launcher_of(target_pod_of(records, event), launcher.vmi_name);
}

/// Adds the Event of a migration that failed because this VMI had ended. If virt-controller failed
/// the VMI, nothing else dates that end. The VMI's Events must be sorted.
void add_interrupted_migration(migration::CauseFacts& facts, const Records& records,
                               const LauncherSeen& launcher) {
    auto of_vmi = facts.events | std::views::filter([](const migration::Evidence& event) {
                      return event.object == migration::EvidenceObject::vmi;
                  });
    if (of_vmi.empty() || (facts.vmi_there && facts.vmi_phase != "Failed")) {
        return;
    }
    const auto from = of_vmi.front().at;
    const auto until = of_vmi.back().at + migration::clocks_differ;
    const bool stopped = std::ranges::count(of_vmi, "Stopped", &migration::Evidence::reason) > 0;
    const auto found = std::ranges::find_if(records.events, [&records, &launcher, from,
                                                             until](const kube::SeenEvent& event) {
        return is_migration_failure(event, launcher) && event.at >= from && event.at <= until &&
               event.message.view().find("vmi shutdown during migration") != std::string::npos &&
               is_migration_of_vm(records, event, launcher);
    });
    if (stopped || found == records.events.end()) {
        return;
    }
    facts.events.push_back(event_evidence(migration::EvidenceObject::vmi, *found));
    if (!migration::is_dated(facts.vmi_ended_at)) {
        facts.vmi_ended_at = migration::is_dated(found->first) ? found->first : found->at;
    }
}

/// Fills in when the VMI ended and was deleted, and whether its guest ran. KubeVirt deletes a
/// launcher only after its VMI was deleted (sync() in pkg/virt-controller/watch/vmi/lifecycle.go).
void read_vmi_history(migration::CauseFacts& facts, const std::string& uid) {
    std::optional<WallTime> deleted;
    bool created = false;
    bool started = false;
    bool signalled = false;
    for (const auto& event : facts.events) {
        const bool on_vmi = event.object == migration::EvidenceObject::vmi;
        const bool on_vm = event.object == migration::EvidenceObject::vm;
        if (on_vmi && event.reason == "Stopped" && !migration::is_dated(facts.vmi_ended_at) &&
            facts.vmi_phase != "Running") {
            facts.vmi_ended_at = event.at;
        }
        const bool deletes =
            (on_vmi && event.message == "Deleted virtual machine pod " + facts.pod) ||
            (on_vm && !uid.empty() && event.message.ends_with(uid));
        if (event.reason == "SuccessfulDelete" && deletes && !deleted) {
            deleted = event.at;
        }
        facts.vmi_controlled = facts.vmi_controlled || (on_vm && !facts.vmi_there);
        created = created || (on_vmi && event.message.starts_with("Created virtual machine pod"));
        started = started || (on_vmi && event.reason == "Started");
        signalled = signalled || (on_vmi && event.reason == "ShuttingDown");
    }
    if (!facts.vmi_there && deleted && (signalled || migration::is_dated(facts.vmi_ended_at))) {
        facts.vmi_deleting = true;
        facts.vmi_deleted_at = *deleted;
    }
    if (!facts.guest_ran && (created || started)) {
        facts.guest_ran = started || signalled;
    }
}

}  // namespace

migration::Evidence event_evidence(migration::EvidenceObject object, const kube::SeenEvent& event) {
    return {.object = object,
            .reason = event.reason.str(),
            .message = event.message.str(),
            .starved = event.starved.str(),
            .at = event.at,
            .first = event.first};
}

bool is_about_launcher(const kube::SeenEvent& event, const LauncherSeen& launcher) {
    return event.kind == "Pod" && event.space == launcher.space && event.name == launcher.name &&
           (event.uid.empty() || launcher.uid().empty() || event.uid == launcher.uid());
}

std::string node_in_events(const Records& records, const LauncherSeen& launcher) {
    for (const auto& event : records.events) {
        if (!event.host.empty() && is_about_launcher(event, launcher)) {
            return event.host.str();
        }
    }
    return {};
}

bool is_not_last_launcher(const Records& records, const LauncherSeen& gone,
                          const kube::VmiRecord* vmi, bool own) {
    const auto& events = records.events;
    if (std::none_of(events.begin(), events.end(), [&gone](const kube::SeenEvent& event) {
            return is_about_launcher(event, gone) && event.reason != "FailedScheduling";
        })) {
        return true;
    }
    if (std::ranges::any_of(events, [&records, &gone](const kube::SeenEvent& event) {
            return is_migration_failure(event, gone) && target_pod_of(records, event) == gone.name;
        })) {
        return true;
    }
    std::string last_node;
    if (own && vmi != nullptr && (vmi->phase == "Succeeded" || vmi->phase == "Failed")) {
        last_node = vmi->node.str();
    } else if (!own) {
        const auto uid = launcher_owner(records, gone, vmi, own);
        for (const auto& event : events) {
            if (event.reason == "Stopped" && is_about_vmi(event, gone, uid)) {
                last_node = event.host.str();
            }
        }
    }
    const auto node = node_in_events(records, gone);
    return !node.empty() && !last_node.empty() && node != last_node;
}

void add_cause_events(migration::CauseFacts& facts, const Records& records,
                      const LauncherSeen& launcher, const kube::VmiRecord* vmi) {
    const auto uid = launcher_owner(records, launcher, vmi, facts.vmi_there);
    for (const auto& event : records.events) {
        if (is_about_launcher(event, launcher)) {
            facts.events.push_back(event_evidence(migration::EvidenceObject::pod, event));
        } else if (is_about_vmi(event, launcher, uid)) {
            facts.events.push_back(event_evidence(migration::EvidenceObject::vmi, event));
        } else if (is_about_vm(event, "VirtualMachine", launcher)) {
            facts.events.push_back(event_evidence(migration::EvidenceObject::vm, event));
        } else if (event.kind == "Node" && !facts.node.empty() && event.name == facts.node) {
            facts.events.push_back(event_evidence(migration::EvidenceObject::node, event));
        }
    }
    std::stable_sort(facts.events.begin(), facts.events.end(),
                     [](const auto& a, const auto& b) { return a.at < b.at; });
    add_interrupted_migration(facts, records, launcher);
    read_vmi_history(facts, uid);
    const auto end = migration::end_of_guest(facts);
    const bool dated = migration::is_dated(end);
    std::erase_if(facts.events, [end, dated](const migration::Evidence& event) {
        return dated && event.object == migration::EvidenceObject::node &&
               migration::is_dated(event.at) &&
               (event.at < end - node_events_before || event.first > end + node_events_after);
    });
    // Events expire, so those that were read may all be younger than the end.
    facts.events_known = std::any_of(records.events.begin(), records.events.end(),
                                     [end, dated](const kube::SeenEvent& event) {
                                         return !dated || event.at <= end + node_events_after;
                                     });
}

}  // namespace scout::cluster
