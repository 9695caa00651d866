// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/end_timeline.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/diagnosis/launcher_names.h"
#include "cluster/model/find_vmi.h"
#include "migration/diagnosis/signatures.h"

namespace scout::cluster {
namespace {

using migration::EvidenceObject;
using migration::Happening;
using migration::TimelineEntry;

class TimelineBuilder {
public:
    TimelineBuilder(const Records& records, const LauncherSeen& launcher,
                    const migration::CauseFacts& facts)
        : records_(&records), launcher_(&launcher), facts_(&facts) {}

    [[nodiscard]] std::vector<TimelineEntry> build() && {
        add_node();
        add_handlers();
        find_claims();
        add_volumes();
        add_migrations();
        add_own_events();
        for (const auto& event : records_->events) {
            add_event(event);
        }
        std::ranges::stable_sort(entries_, {}, &TimelineEntry::at);
        return std::move(entries_);
    }

private:
    using NameSet = std::set<std::string, std::less<>>;

    void add_node();
    void add_handlers();
    void find_claims();
    void add_volumes();
    void add_migrations();
    void add_own_events();
    void add_event(const kube::SeenEvent& event);
    void add_report(EvidenceObject role, const kube::SeenEvent& event, std::string object = {});
    [[nodiscard]] std::optional<std::string> claim_behind(const kube::SeenEvent& event) const;

    [[nodiscard]] bool is_own(const kube::ObjectMeta& meta) const {
        return meta.space == launcher_->space && meta.name == launcher_->vmi_name;
    }
    /// Whether a later VMI has started, which takes working volumes.
    [[nodiscard]] bool has_run_again() const {
        return !facts_->vmi_there && std::ranges::any_of(records_->vmis, [this](const auto& vmi) {
            return is_own(vmi.meta) && vmi.phase == "Running";
        });
    }
    [[nodiscard]] bool names_launcher(const kube::SeenEvent& event) const {
        return !launcher_->name.empty() &&
               event.message.view().find(launcher_->name) != std::string_view::npos;
    }

    const Records* records_;
    const LauncherSeen* launcher_;
    const migration::CauseFacts* facts_;
    NameSet handlers_;
    NameSet claims_;
    NameSet attachment_pods_;
    NameSet migrations_;
    /// The claim of each PersistentVolume and storage system's volume; empty if it is not known.
    std::map<std::string, std::string, std::less<>> volumes_;
    std::vector<TimelineEntry> entries_;
};

void TimelineBuilder::add_node() {
    for (const auto& node : records_->nodes) {
        const auto* ready = node.meta.name == facts_->node
                                ? kube::find_condition(node.conditions, "Ready")
                                : nullptr;
        if (ready != nullptr && is_true(ready)) {
            entries_.push_back({.happening = Happening::node_returned,
                                .what = "node " + facts_->node + " became ready",
                                .at = ready->since});
        }
    }
}

void TimelineBuilder::add_handlers() {
    for (const auto& pod : records_->handlers) {
        if (facts_->node.empty() || pod.node != facts_->node) {
            continue;
        }
        handlers_.insert(pod.meta.name);
        const auto add = [this, &pod](Happening happening, const std::string& verb,
                                      std::optional<WallTime> at) {
            entries_.push_back(
                {.happening = happening,
                 .object = full_name(pod.meta),
                 .what = "pod " + pod.meta.name + " on node " + facts_->node + " " + verb,
                 .at = at.value_or(WallTime{})});
        };
        add(Happening::handler_started, "was created", pod.creation);
        for (const auto& container : pod.containers) {
            if (container.name != "virt-handler") {
                continue;
            }
            add(Happening::handler_started, "started", container.started);
            // After a reboot, the runtime knows of no container why it ended.
            add(container.last_reason == "Unknown" ? Happening::node_returned
                                                   : Happening::handler_started,
                "ended (" + container.last_reason.str() + ")", container.last_finished);
        }
    }
}

/// If the launcher's VMI is gone, the VM and its next VMI most likely have the same claims.
void TimelineBuilder::find_claims() {
    const auto add = [this](const std::vector<kube::VolumeRecord>& volumes) {
        for (const auto& volume : volumes) {
            claims_.insert(volume.claim.str());
        }
    };
    for (const auto& vmi : records_->vmis) {
        if (is_own(vmi.meta)) {
            add(vmi.volumes);
            for (const auto& volume : vmi.hotplugged) {
                attachment_pods_.insert(volume.pod.str());
            }
        }
    }
    for (const auto& vm : records_->vms) {
        if (is_own(vm.meta) && !facts_->vmi_there) {
            add(vm.volumes);
        }
    }
    claims_.erase("");
}

void TimelineBuilder::add_volumes() {
    for (const auto& claim : records_->claims) {
        if (claim.meta.space == launcher_->space && claims_.contains(claim.meta.name) &&
            !claim.volume.empty()) {
            volumes_.emplace(claim.volume.str(), claim.meta.name);
        }
    }
    for (const auto& volume : records_->storage_volumes) {
        if (volume.claim_space == launcher_->space && claims_.contains(volume.claim.view())) {
            volumes_.emplace(volume.meta.name, volume.claim.str());
        }
        const auto own = volumes_.find(volume.meta.name);
        if (own != volumes_.end() && volume.robustness == "faulted" && !has_run_again()) {
            entries_.push_back({.happening = Happening::volume_faulted_now,
                                .object = own->second,
                                .what = "Longhorn's volume " + own->first + " is faulted now"});
        }
        if (own != volumes_.end() && volume.remount_requested) {
            entries_.push_back({.happening = Happening::volume_remounted,
                                .object = own->second,
                                .what = "Longhorn requested a remount of volume " + own->first,
                                .at = *volume.remount_requested});
        }
    }
}

void TimelineBuilder::add_migrations() {
    NameSet seen;
    const auto add = [this, &seen](const std::string& what, const kube::MoveState& state) {
        if (!state.failed || !seen.insert(state.uid).second) {
            return;
        }
        const auto named =
            migration::happening_of({.source = migration::EvidenceSource::failure_reason,
                                     .object = EvidenceObject::migration,
                                     .message = state.failure.str()});
        entries_.push_back(
            {.happening = state.mode == "PostCopy" ? Happening::migration_lost_guest
                                                   : named.value_or(Happening::other),
             .what = what + (state.mode == "PostCopy" ? " failed in post-copy mode" : " failed"),
             .message = state.failure.str(),
             .at = state.end.value_or(WallTime{})});
    };
    for (const auto& move : records_->moves) {
        if (move.meta.space == launcher_->space && move.vmi_name == launcher_->vmi_name) {
            migrations_.insert(move.meta.name);
            add("migration " + move.meta.name, move.state.value_or(kube::MoveState{}));
        }
    }
    for (const auto& vmi : records_->vmis) {
        if (is_own(vmi.meta) && vmi.move) {
            add("its last migration", *vmi.move);
        }
    }
    for (const auto& event : records_->events) {
        constexpr std::string_view created = "Created migration target pod ";
        const auto text = event.message.view();
        if (event.space == launcher_->space && text.starts_with(created) &&
            is_launcher_of(text.substr(created.size()), launcher_->vmi_name)) {
            migrations_.insert(event.name.str());
        }
    }
}

/// The Events of the VMI and its pod also report on neighbours, and name some that are gone.
void TimelineBuilder::add_own_events() {
    for (const auto& event : facts_->events) {
        const auto& text = event.message;
        if (text.starts_with("Created attachment pod ")) {
            attachment_pods_.insert(text.substr(text.rfind(' ') + 1));
        } else if (const auto open = text.find('"');
                   event.reason == "SuccessfulAttachVolume" && open != std::string::npos) {
            volumes_.emplace(text.substr(open + 1, text.find('"', open + 1) - open - 1), "");
        }
        const auto happening = migration::happening_of(event);
        if (happening && event.object != EvidenceObject::node) {
            entries_.push_back({.happening = *happening,
                                .what = migration::cite_without_time(
                                    {.object = event.object, .reason = event.reason}),
                                .message = text,
                                .at = event.at,
                                .first = event.first});
        }
    }
}

/// Longhorn names its engines, replicas and share managers after their volume.
std::optional<std::string> TimelineBuilder::claim_behind(const kube::SeenEvent& event) const {
    const auto name = event.name.view();
    if (event.kind == "PersistentVolumeClaim" || event.kind == "DataVolume") {
        return event.space == launcher_->space && claims_.contains(name)
                   ? std::optional{event.name.str()}
                   : std::nullopt;
    }
    constexpr std::string_view share_manager = "share-manager-";
    std::string_view volume;
    if (event.kind == "Engine" || event.kind == "Replica") {
        volume = name.substr(0, name.rfind(event.kind == "Engine" ? "-e-" : "-r-"));
    } else if (event.kind == "Pod" && name.starts_with(share_manager)) {
        volume = name.substr(share_manager.size());
    } else if (event.kind.view().ends_with("Volume")) {
        volume = name;
    }
    if (const auto found = volumes_.find(volume); !volume.empty() && found != volumes_.end()) {
        return found->second;
    }
    return !volume.empty() && names_launcher(event) ? std::optional{std::string{}} : std::nullopt;
}

/// A warning that has no signature is still evidence.
void TimelineBuilder::add_report(EvidenceObject role, const kube::SeenEvent& event,
                                 std::string object) {
    auto happening = migration::happening_of(
        {.object = role, .reason = event.reason.str(), .message = event.message.str()});
    if (role == EvidenceObject::migration && event.reason == "SuccessfulDelete" &&
        names_launcher(event) && facts_->held_guest) {
        happening = Happening::migration_lost_guest;
    }
    if (happening || event.warning) {
        // A volume survives the loss of a replica.
        entries_.push_back(
            {.happening =
                 event.kind == "Replica" ? Happening::other : happening.value_or(Happening::other),
             .object = std::move(object),
             .what = event.kind.str() + " " + event.name.str() + " event " + event.reason.str(),
             .message = event.message.str(),
             .at = event.at,
             .first = event.first});
    }
}

void TimelineBuilder::add_event(const kube::SeenEvent& event) {
    const auto name = event.name.view();
    const bool is_pod = event.kind == "Pod";
    const bool is_near = event.space == launcher_->space;
    const bool on_node = !facts_->node.empty() && event.host == facts_->node;
    if (event.kind == "Node" && name == facts_->node) {
        add_report(EvidenceObject::node, event);
    } else if (is_pod &&
               (handlers_.contains(name) || (on_node && name.starts_with("virt-handler-")))) {
        add_report(EvidenceObject::handler, event, event.space.str() + "/" + event.name.str());
    } else if (is_pod && is_near && attachment_pods_.contains(name)) {
        add_report(EvidenceObject::attachment_pod, event);
    } else if (event.kind == "VirtualMachineInstanceMigration" && is_near &&
               migrations_.contains(name)) {
        add_report(EvidenceObject::migration, event);
    } else if (auto claim = claim_behind(event)) {
        add_report(EvidenceObject::volume, event, *std::move(claim));
    }
}

}  // namespace

std::vector<TimelineEntry> end_timeline(const Records& records, const LauncherSeen& launcher,
                                        const migration::CauseFacts& facts) {
    return TimelineBuilder(records, launcher, facts).build();
}

}  // namespace scout::cluster
