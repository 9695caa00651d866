// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/cause_events.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <string_view>
#include <utility>

#include "cluster/diagnosis/launcher_names.h"
#include "cluster/model/domain_records.h"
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
        const auto guest = guest_event(event);
        if (!launcher.name.empty() &&
            (guest ? guest->pod == launcher.name
                   : event.message.view().find(launcher.name) != std::string_view::npos)) {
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

/// Migrations of one namespace, by name and UID.
using MoveKeys = std::set<std::pair<std::string_view, std::string_view>>;

/// The migrations whose Events name a target pod that `wanted` accepts.
MoveKeys moves_with_target(const Records& records, std::string_view ns, const auto& wanted) {
    constexpr std::string_view created = "Created migration target pod ";
    MoveKeys found;
    for (const auto& event : records.events) {
        const auto text = event.message.view();
        if (event.kind == "VirtualMachineInstanceMigration" && event.space.view() == ns &&
            text.starts_with(created) && wanted(text.substr(created.size()))) {
            found.emplace(event.name.view(), event.uid.view());
        }
    }
    return found;
}

/// The first Event in that time about a migration of this VM that failed because the VMI ended, or
/// null. KubeVirt deletes the migrations of a deleted VMI, so their Events may be all that is left.
const kube::SeenEvent* interrupted_migration(const Records& records, const LauncherSeen& launcher,
                                             WallTime from, WallTime until) {
    std::map<std::string_view, bool> is_own;
    for (const auto& move : records.moves) {
        if (move.meta.space == launcher.space) {
            is_own.emplace(move.meta.name, move.vmi_name == launcher.vmi_name);
        }
    }
    const auto by_target = moves_with_target(
        records, launcher.space,
        [&launcher](std::string_view pod) { return is_launcher_of(pod, launcher.vmi_name); });
    for (const auto& event : records.events) {
        if (!is_migration_failure(event, launcher) || event.at < from || event.at > until ||
            event.message.view().find("vmi shutdown during migration") == std::string::npos) {
            continue;
        }
        const auto known = is_own.find(event.name.view());
        if (known != is_own.end() ? known->second
                                  : by_target.contains({event.name.view(), event.uid.view()})) {
            return &event;
        }
    }
    return nullptr;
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
    const auto* found = stopped ? nullptr : interrupted_migration(records, launcher, from, until);
    if (found == nullptr) {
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

/// The node that an Event places its pod or VMI on; may be empty.
std::string_view node_of_event(const kube::SeenEvent& event) {
    auto text = event.message.view();
    if (text.starts_with("Successfully assigned ") ||
        text.starts_with("The VirtualMachineInstance migrated to node ")) {
        text.remove_suffix(text.ends_with('.') ? 1 : 0);
        return text.substr(text.rfind(' ') + 1);
    }
    return event.host.view();
}

/// Narrows down when the guest came to this launcher, and when its VMI was over at the latest.
void read_lifetime(migration::CauseFacts& facts, const std::string& uid) {
    const auto end = migration::end_of_guest(facts);
    for (const auto& event : facts.events) {
        const bool on_vmi = event.object == migration::EvidenceObject::vmi;
        const bool on_pod = event.object == migration::EvidenceObject::pod;
        const auto first = migration::is_dated(event.first) ? event.first : event.at;
        const bool starts =
            (on_pod && event.reason == "Scheduled") ||
            (on_pod && event.reason == "Started" && event.message.ends_with("compute")) ||
            (on_vmi && (event.reason == "Started" ||
                        event.message.starts_with("Created virtual machine pod")));
        if (starts && (!migration::is_dated(end) || first < end)) {
            facts.guest_started = std::max(facts.guest_started, first);
        }
        const bool cleans_up = event.reason == "SuccessfulDelete" &&
                               (on_vmi ? event.message.starts_with("Deleted virtual machine pod")
                                       : !uid.empty() && event.message.ends_with(uid));
        if (cleans_up && (!migration::is_dated(facts.ended_by) || event.at < facts.ended_by)) {
            facts.ended_by = event.at;
        }
    }
}

void add_vmi_event(migration::CauseFacts& facts, const kube::SeenEvent& event) {
    if (auto guest = guest_event(event); !guest) {
        facts.events.push_back(event_evidence(migration::EvidenceObject::vmi, event));
    } else if (facts.pod.empty() || facts.pod == guest->pod) {
        facts.domain_events.push_back(std::move(guest->event));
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
        if (is_about_launcher(event, launcher) && !node_of_event(event).empty()) {
            return std::string{node_of_event(event)};
        }
    }
    return {};
}

std::string node_of_gone_vmi(const Records& records, const LauncherSeen& launcher,
                             const kube::VmiRecord* vmi) {
    // A migration's other node also posts Events, but not these.
    constexpr std::array<std::string_view, 6> by_holder{"Created",  "Started",      "Migrating",
                                                        "Migrated", "ShuttingDown", "Stopped"};
    const auto uid = launcher_owner(records, launcher, vmi, false);
    const kube::SeenEvent* last = nullptr;
    for (const auto& event : records.events) {
        if (is_about_vmi(event, launcher, uid) && !node_of_event(event).empty() &&
            std::ranges::count(by_holder, event.reason.view()) > 0 &&
            (last == nullptr || event.at > last->at)) {
            last = &event;
        }
    }
    return last == nullptr ? std::string{} : std::string{node_of_event(*last)};
}

bool is_not_last_launcher(const Records& records, const LauncherSeen& gone,
                          const kube::VmiRecord* vmi, bool own) {
    const auto& events = records.events;
    if (std::none_of(events.begin(), events.end(), [&gone](const kube::SeenEvent& event) {
            return is_about_launcher(event, gone) && event.reason != "FailedScheduling";
        })) {
        return true;
    }
    const auto targeted = moves_with_target(
        records, gone.space, [&gone](std::string_view pod) { return pod == gone.name; });
    if (std::ranges::any_of(events, [&targeted, &gone](const kube::SeenEvent& event) {
            return is_migration_failure(event, gone) &&
                   targeted.contains({event.name.view(), event.uid.view()});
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
            add_vmi_event(facts, event);
        } else if (is_about_vm(event, "VirtualMachine", launcher)) {
            facts.events.push_back(event_evidence(migration::EvidenceObject::vm, event));
        } else if (event.kind == "Node" && !facts.node.empty() && event.name == facts.node) {
            facts.events.push_back(event_evidence(migration::EvidenceObject::node, event));
        }
    }
    std::stable_sort(facts.events.begin(), facts.events.end(),
                     [](const auto& a, const auto& b) { return a.at < b.at; });
    // Within one millisecond, a panic or the watchdog comes before the exit that it causes.
    std::ranges::sort(facts.domain_events, [](const auto& a, const auto& b) {
        return a.at != b.at ? a.at < b.at : a.kind > b.kind;
    });
    add_interrupted_migration(facts, records, launcher);
    read_vmi_history(facts, uid);
    read_lifetime(facts, uid);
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
