// SPDX-License-Identifier: Apache-2.0
#include "drain/disks/view.h"

#include <algorithm>
#include <string>
#include <utility>

namespace scout::drain::disks {
namespace {

const json::value& missing() {
    static const json::value none;
    return none;
}

std::string_view member_text(const json::value& object, std::string_view key) {
    const auto* found = object.is_object() ? object.get_object().if_contains(key) : nullptr;
    return found == nullptr ? std::string_view{} : text(*found, "");
}

/// `names` says whether a disk has the given claim.
template <class Names>
Side side_by(const Record& record, Names names) {
    const auto all = [&record, &names](std::string Disk::* claim) {
        return std::ranges::all_of(
            record.disks, [&names, claim](const Disk& disk) { return names(disk, disk.*claim); });
    };
    if (all(&Disk::old_claim) == all(&Disk::new_claim)) {
        return Side::unknown;
    }
    return all(&Disk::old_claim) ? Side::old_claims : Side::new_claims;
}

Side volumes_side(std::span<const json::value> volumes, const Record& record) {
    return side_by(record, [volumes](const Disk& disk, std::string_view claim) {
        return claim_of(find_by(volumes, "/name", disk.volume)) == claim;
    });
}

}  // namespace

bool View::is_alive() const {
    return !vmi.is_null() && !is_final(vmi) && !is_deleted(vmi);
}

bool View::has_vmi_of(const Record& record) const {
    return !vmi.is_null() && text(vmi, "/metadata/uid") == record.vmi_uid;
}

const json::value& View::launcher() const {
    constexpr std::string_view created = "/metadata/creationTimestamp";
    const auto* out = &missing();
    for (const auto& pod : pods) {
        if (text(pod, "/spec/nodeName") == text(vmi, "/status/nodeName") &&
            (out->is_null() || std::pair{!is_final(pod), text(pod, created)} >
                                   std::pair{!is_final(*out), text(*out, created)})) {
            out = &pod;
        }
    }
    return *out;
}

const json::value& View::claim(std::string_view name) const {
    return find_by(claims, "/metadata/name", name);
}

bool View::has_made(const Record& record, const Disk& disk) const {
    const auto& made = claim(disk.new_claim);
    return annotation(made, stored::id_annotation) == record.id &&
           annotation(made, stored::vm_annotation) == text(vm, "/metadata/name") &&
           annotation(made, origin_annotation) == disk.old_claim;
}

bool View::has_request(std::string_view action) const {
    return !find_by(items(vm, "/status/stateChangeRequests"), "/action", action).is_null();
}

bool View::is_observed() const {
    // observedGeneration stands still after any live update of the template.
    const auto& seen = at(vm, "/status/desiredGeneration");
    return seen.is_null() || seen == at(vm, "/metadata/generation");
}

bool View::is_handed_off() const {
    const auto& state = at(vmi, "/status/migrationState");
    return has(state, "/migrationUid") && !is_true(state, "/completed") &&
           !is_true(state, "/failed");
}

bool View::has_pending_copy() const {
    return !items(vmi, "/status/migratedVolumes").empty() || has_condition(vmi, "VolumesChange");
}

Side View::vm_side(const Record& record) const {
    return volumes_side(items(vm, vm_volumes), record);
}

Side View::vmi_side(const Record& record) const {
    return volumes_side(items(vmi, "/spec/volumes"), record);
}

Side View::guest_side(const Record& record) const {
    const bool runs = is_alive() && text(vmi, "/status/phase") == "Running" &&
                      text(launcher(), "/status/phase") == "Running";
    return runs ? pod_side(launcher(), record) : Side::unknown;
}

Side pod_side(const json::value& pod, const Record& record) {
    return side_by(record, [&pod](const Disk& /*disk*/, std::string_view claim) {
        return std::ranges::count(items(pod, "/spec/volumes"), claim, claim_of) > 0;
    });
}

std::string_view claim_of(const json::value& volume) {
    return text(volume, has(volume, "/dataVolume") ? "/dataVolume/name"
                                                   : "/persistentVolumeClaim/claimName");
}

std::string_view run_strategy_of(const json::value& vm) {
    if (has(vm, "/spec/runStrategy")) {
        return text(vm, "/spec/runStrategy");
    }
    return is_true(vm, "/spec/running") ? "Always" : "Halted";
}

const json::value& find_by(std::span<const json::value> list, std::string_view path,
                           std::string_view value) {
    const auto found = std::ranges::find_if(
        list, [path, value](const json::value& each) { return text(each, path) == value; });
    return found == list.end() ? missing() : *found;
}

const json::value& condition(const json::value& object, std::string_view type) {
    return find_by(items(object, "/status/conditions"), "/type", type);
}

bool has_condition(const json::value& object, std::string_view type) {
    return text(condition(object, type), "/status") == "True";
}

std::string_view annotation(const json::value& object, std::string_view key) {
    return member_text(at(object, "/metadata/annotations"), key);
}

std::string_view role_of(const json::value& claim) {
    return member_text(at(claim, "/metadata/labels"), stored::role_label);
}

kube::ObjectMeta meta_of(const json::value& object) {
    return {.space = kube::SharedText{text(object, "/metadata/namespace")},
            .name = std::string{text(object, "/metadata/name")},
            .uid = std::string{text(object, "/metadata/uid")},
            .version = std::string{text(object, "/metadata/resourceVersion")}};
}

bool is_final(const json::value& object) {
    return kube::is_final_phase(text(object, "/status/phase"));
}

bool is_deleted(const json::value& object) {
    return has(object, "/metadata/deletionTimestamp");
}

bool is_fence(const json::value& migration) {
    return text(migration, "/metadata/name").starts_with(stored::fence_prefix);
}

}  // namespace scout::drain::disks
