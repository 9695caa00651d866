// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/dump_builder.h"

#include <algorithm>
#include <cstring>
#include <iterator>
#include <numeric>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/model/find_vmi.h"
#include "cluster/platform/platforms.h"
#include "cluster/scheduler/state_claims.h"
#include "cluster/source/collection.h"
#include "cluster/source/decoded_objects.h"
#include "cluster/source/dump_format.h"
#include "kube/json/json.h"

namespace scout::cluster {
namespace {

/// The text from the word's first occurrence on; empty if there is none.
std::string_view from_word(std::string_view text, std::string_view word) {
    const auto* found =
        static_cast<const char*>(::memmem(text.data(), text.size(), word.data(), word.size()));
    return text.substr(found == nullptr ? text.size()
                                        : static_cast<std::size_t>(found - text.data()));
}

/// A cheap test that saves decoding the pods of other workloads.
bool may_have_role(std::string_view json, const std::vector<std::string_view>& roles) {
    constexpr std::string_view common = "virt-";  // One pass finds all roles that begin so.
    for (auto rest = from_word(json, common); !rest.empty();
         rest = from_word(rest.substr(common.size()), common)) {
        if (std::ranges::any_of(roles, [rest](auto role) { return rest.starts_with(role); })) {
            return true;
        }
    }
    // A dump may identify a launcher only by the label kubevirt.io/created-by.
    return std::ranges::any_of(roles, [json, common](std::string_view role) {
        const auto word = role == "virt-launcher" ? "created-by" : role;
        return !word.starts_with(common) && !from_word(json, word).empty();
    });
}

WallTime latest_node_time(const DumpDraft& draft) {
    WallTime latest;
    for (const auto& heartbeat : draft.heartbeats) {
        latest = std::max(latest, heartbeat.time);
    }
    for (const auto& node : draft.objects.nodes) {
        for (const auto& taint : node.taints) {
            latest = std::max(latest, taint.added.value_or(WallTime{}));
        }
        for (const auto& condition : node.conditions) {
            latest = std::max(latest, condition.since);
        }
    }
    return latest;
}

void remark_on_second_kubevirt(DumpDraft& draft) {
    const auto* used = kubevirt_in_force(draft.objects.kubevirts);
    for (const auto& kubevirt : draft.objects.kubevirts) {
        if (used != nullptr && !kubevirt.phase.empty() && &kubevirt != used) {
            draft.remarks.emplace(
                full_name(kubevirt.meta),
                "a second KubeVirt object has a phase, but a cluster has only one; " +
                    full_name(used->meta) + " is used");
        }
    }
}

void add_remarks(const DumpDraft& draft, std::vector<LeftOut>& left_out) {
    const auto most = DumpLimits{}.left_out;
    for (const auto& [place, reason] : draft.remarks | std::views::take(most)) {
        left_out.push_back({.place = place, .reason = reason, .loss = Loss::none});
    }
    if (draft.remarks.size() > most) {
        left_out.push_back({.place = fmt::format("and {} more", draft.remarks.size() - most),
                            .reason = "too many to list",
                            .loss = Loss::none});
    }
}

void share_scheduling(DumpDraft& draft, const KindNames& kinds) {
    if (kinds.contains(first_format_kind)) {
        forget_doubtful_state_class(draft.scheduling);
        draft.scheduling.storage.is_first_format = true;
    }
    const auto scheduling = std::make_shared<SchedulingObjects>(std::move(draft.scheduling));
    draft.objects.scheduling = scheduling;
    if (!recognise_platform(draft.objects).raises_quotas) {
        for (auto& quota : scheduling->quotas) {
            quota.is_scalable = false;
        }
    }
}

bool is_lifecycle_event(const kube::SeenEvent& event) {
    return event.kind == "VirtualMachineInstance" &&
           (event.reason == "Migrated" || event.reason == "Migrating" ||
            event.reason == "Started" || event.reason == "Stopped");
}

bool lost_objects_of(const Dump& dump, std::string_view kind) {
    return std::ranges::any_of(dump.left_out, [kind](const LeftOut& each) {
        return each.loss != Loss::none && each.kind == kind;
    });
}

KindNames complete_kinds(const Dump& dump, const DumpBuilder& builder) {
    auto out = lost_objects_of(dump, "") ? KindNames{} : dump.kinds;
    std::erase_if(out, [&dump, &builder](const std::string& kind) {
        return builder.find("", kind) == nullptr || lost_objects_of(dump, kind);
    });
    return out;
}

}  // namespace

std::vector<std::size_t> places_by_name(const std::vector<const kube::ObjectMeta*>& objects) {
    std::vector<std::size_t> order(objects.size());
    std::iota(order.begin(), order.end(), std::size_t{0});
    std::ranges::sort(order, {}, [&objects](std::size_t i) { return object_name(*objects[i]); });
    std::vector<std::size_t> places(order.size());
    for (std::size_t i = 0; i < order.size(); ++i) {
        places[order[i]] = i;
    }
    return places;
}

void remark_on_twins(const kube::ObjectMeta& meta, DumpDraft& draft) {
    draft.remarks.emplace(
        meta.space.empty() ? meta.name : full_name(meta),
        "appears twice with different UIDs (from two clusters, or recreated); the one with the "
        "higher resourceVersion is used: provide objects from one cluster at one point in time");
}

KindObjects::KindObjects(const KnownKind& kind, Parts parts, DumpDraft& draft)
    : kind_(&kind), draft_(&draft) {
    for (const auto& decoder : kind.decoders) {
        if (parts.has(decoder.part)) {
            decoded_.push_back({.decoder = &decoder, .objects = decoder.make()});
        }
    }
}

KindObjects::~KindObjects() = default;

std::string KindObjects::selector() const {
    std::set<std::string_view> roles;
    for (const auto& each : decoded_) {
        if (each.decoder->roles.empty()) {
            return {};
        }
        roles.insert(each.decoder->roles.begin(), each.decoder->roles.end());
    }
    return roles.size() == 1 ? fmt::format("kubevirt.io={}", *roles.begin())
                             : fmt::format("kubevirt.io in ({})", fmt::join(roles, ","));
}

std::string KindObjects::field_selector() const {
    return decoded_.size() == 1 ? std::string{decoded_.front().decoder->fields} : std::string{};
}

bool KindObjects::is_optional() const {
    return std::ranges::all_of(decoded_,
                               [](const auto& each) { return each.decoder->is_optional; });
}

Status KindObjects::add(kube::JsonObject& object) {
    for (const auto& [decoder, objects] : decoded_) {
        const auto& words = decoder->roles.empty() ? decoder->words : decoder->roles;
        if (!words.empty() && !may_have_role(object.document(), words)) {
            continue;
        }
        const auto again = object.restart();
        if (auto added = again ? objects->add(object, *draft_) : again; !added) {
            return added;
        }
    }
    return {};
}

void KindObjects::remove(const kube::ObjectIdentity& identity) {
    for (const auto& each : decoded_) {
        each.objects->remove(identity);
    }
}

void KindObjects::clear() {
    for (auto& each : decoded_) {
        each.objects = each.decoder->make();
    }
}

void KindObjects::move_to_draft() {
    for (const auto& each : decoded_) {
        each.objects->move_to(*draft_);
    }
}

void KindObjects::copy_to(DumpDraft& draft) const {
    for (const auto& each : decoded_) {
        each.objects->copy_to(draft);
    }
}

DumpBuilder::DumpBuilder(Parts parts) : parts_(parts), draft_(std::make_unique<DumpDraft>()) {
    const auto is_needed = [parts](const Decoder& decoder) { return parts.has(decoder.part); };
    for (const auto& kind : known_kinds()) {
        if (std::ranges::any_of(kind.decoders, is_needed)) {
            kinds_.push_back(std::make_unique<KindObjects>(kind, parts, *draft_));
        }
    }
}

DumpBuilder::~DumpBuilder() = default;

KindObjects* DumpBuilder::find(std::string_view group, std::string_view kind) const {
    const auto found = std::ranges::find_if(kinds_, [group, kind](const auto& each) {
        const auto& resource = each->kind().resource;
        return resource.kind == kind && (group.empty() || resource.group == group);
    });
    return found == kinds_.end() ? nullptr : found->get();
}

void DumpBuilder::move_to(Dump& dump, ListScope networks) {
    for (const auto& kind : kinds_) {
        kind->move_to_draft();
    }
    finish(*draft_, dump, std::move(networks));
}

void DumpBuilder::copy_to(Dump& dump, ListScope networks) const {
    auto draft = *draft_;
    for (const auto& kind : kinds_) {
        kind->copy_to(draft);
    }
    finish(draft, dump, std::move(networks));
}

bool DumpBuilder::has_recovered() const {
    return draft_->has_recovered;
}

void DumpBuilder::finish(DumpDraft& draft, Dump& dump, ListScope networks) const {
    remark_on_second_kubevirt(draft);
    add_remarks(draft, dump.left_out);
    const auto is_complete = [&dump](std::string_view kind) {
        return dump.kinds.contains(kind) && !lost_objects_of(dump, kind);
    };
    dump.parts = parts_;
    dump.latest = latest_time(draft.records);
    dump.moment = parts_.has(Part::objects) ? latest_node_time(draft) : dump.latest;
    if (!draft.all_components || lost_objects_of(dump, "Pod")) {
        draft.objects.components.clear();
    }
    if (parts_.has(Part::webhooks) && is_complete("ValidatingWebhookConfiguration") &&
        !lost_objects_of(dump, "")) {
        dump.webhooks = std::move(draft.webhooks);
    }
    if (is_complete(network_kind) && !lost_objects_of(dump, "")) {
        draft.scheduling.all_networks = networks.is_cluster;
        draft.scheduling.network_namespaces = std::move(networks.namespaces);
    }
    if (parts_.has(Part::pods)) {
        draft.scheduling.knows_budgets =
            parts_.has(Part::budgets) && is_complete("PodDisruptionBudget");
        draft.scheduling.knows_replicas = is_complete("Replica") && !lost_objects_of(dump, "");
        draft.scheduling.storage.listed = complete_kinds(dump, *this);
        share_scheduling(draft, dump.kinds);
    }
    if (parts_.has(Part::guard)) {
        std::ranges::copy_if(draft.records.events, std::back_inserter(draft.guard.vmi_events),
                             &is_lifecycle_event);
        draft.guard.all_claims = has_whole_lists(dump) && is_complete("PersistentVolumeClaim");
        draft.guard.is_harvester = recognise_platform(draft.objects).name == "harvester";
        draft.objects.guard = std::make_shared<GuardObjects>(std::move(draft.guard));
    }
    dump.objects = std::move(draft.objects);
    dump.records = std::move(draft.records);
}

}  // namespace scout::cluster
