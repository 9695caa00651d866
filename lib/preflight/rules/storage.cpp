// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/storage.h"

#include <algorithm>
#include <functional>
#include <utility>

#include <fmt/core.h>

#include "base/text/byte_text.h"
#include "cluster/scheduler/scheduling_objects.h"

namespace scout::preflight {
namespace {

/// More than there is, and far from the end of 63 bits.
constexpr std::int64_t endless = std::int64_t{1} << 61U;

std::string size_text(std::int64_t bytes) {
    return byte_text(static_cast<std::uint64_t>(std::max<std::int64_t>(bytes, 0)));
}

/// A provisioner may give more than is asked, and a block device is copied whole.
void judge_size(const std::string& name, std::int64_t bytes, Json mode, Json source, Say say) {
    const bool certain = bytes < source["spec.resources.requests.storage"].amount();
    if (bytes == 0) {
        say.warn("not-known", fmt::format("PVC {} does not specify a size", name));
    } else if (bytes < size_of(source)) {
        say.at(certain || source["spec.volumeMode"] == "Block" ? Severity::fail : Severity::warning,
               "volume-size",
               fmt::format("PVC {} is {} in the target and {} in the source: make the target PVC "
                           "at least as large",
                           name, size_text(bytes), size_text(size_of(source))));
    } else if (source["spec.volumeMode"] == "Block" && mode != "Block" &&
               bytes < size_of(source) + size_of(source) / 17) {
        say.warn("volume-size",
                 fmt::format("PVC {} uses Filesystem mode in the target, which adds overhead: make "
                             "it 6% larger than the source's block device ({})",
                             name, size_text(size_of(source))));
    }
}

auto users_of(const Snapshot& cluster) {
    std::map<std::pair<std::string, std::string>, std::set<std::string>> users;
    for (const auto kind : {Kind::vm, Kind::vmi}) {
        for (const auto vm : cluster.all(kind)) {
            for (const auto volume : vm["spec.template"].or_else(vm)["spec.volumes"].items()) {
                users[{vm.space(), claim_of(volume)}].insert(vm.name());
            }
        }
    }
    for (const auto& each : cluster.dump.objects.scheduling->pods) {
        for (const auto& claim : each.pod.claims) {
            if (!each.final && !each.pod.labels.contains("kubevirt.io") &&
                !each.pod.labels.contains("cdi.kubevirt.io")) {
                users[{each.pod.space, claim}].emplace();
            }
        }
    }
    return users;
}

}  // namespace

Storage::Storage(const Snapshot& target, const std::map<std::string, std::int64_t>& pools)
    : target_(target), users_(users_of(target)) {
    for (const auto* mark : {"storageclass.kubernetes.io/is-default-class",
                             "storageclass.kubevirt.io/is-default-virt-class"}) {
        for (const auto each : target.all(Kind::storage_class)) {
            default_class_ = each.annotation(mark) == "true" ? each.name() : default_class_;
        }
    }
    for (const auto each : target.all(Kind::capacity)) {
        rooms_[each["storageClassName"].text()].push_back(
            {each["capacity"].or_else(each["maximumVolumeSize"]).amount(),
             each["maximumVolumeSize"].or_else(each["capacity"]).amount()});
    }
    for (const auto& [name, bytes] : pools) {
        rooms_.try_emplace(name, 1, Room{bytes, bytes});
    }
}

std::vector<NewClaim> Storage::judge(Arrival& vm) const {
    const auto say = vm.say(category::capacity);
    std::vector<NewClaim> claims;
    for (const auto& [volume, source] : vm.from.claims) {
        const auto name = claim_of(vm.model["spec.volumes"].find("name", volume));
        if (name.empty()) {
            vm.say(category::vm_state)
                .fail("spec-differs",
                      fmt::format("volume {} has a PVC in the source but not in the receiver",
                                  volume));
            continue;
        }
        if (!source) {
            say.warn(
                "not-known",
                fmt::format("the source PVC of volume {} is unknown, so its size was not checked",
                            volume));
        }
        if (auto claim = is_copied(vm.from.object["spec"], volume)
                             ? judge_volume(vm, name, source)
                             : judge_uncopied(vm, volume, name)) {
            claims.push_back(*std::move(claim));
        }
    }
    for (const auto volume : vm.model["spec.volumes"].items()) {
        if (vm.has_receiver() && !claim_of(volume).empty()) {
            judge_others(vm, volume);
        }
    }
    judge_room(claims, say);
    judge_persistent_state(vm);
    return claims;
}

std::optional<NewClaim> Storage::judge_uncopied(Arrival& vm, const std::string& volume,
                                                const std::string& name) const {
    const auto claim = target_.find(Kind::claim, vm.space, name);
    const bool loses_files =
        vm.from.object["spec.domain.devices.filesystems"].find("name", volume) &&
        target_.knows(Kind::claim) && claim["status.phase"] != "Bound";
    vm.say(category::vm_state)
        .at(loses_files ? Severity::fail : Severity::warning, "not-copied",
            fmt::format("KubeVirt does not copy CD-ROMs, read-only disks or virtiofs volumes: make "
                        "sure that PVC {} in the target already holds the data of volume {}",
                        name, volume));
    const auto data = target_.find(Kind::data_volume, vm.space, name);
    if (!claim && !data) {
        return judge_volume(vm, name, vm.from.claims.at(volume));
    }
    return claim["status.phase"] == "Bound" ? std::nullopt : judge_new(vm, name, {}, data["spec"]);
}

/// A migration writes over the receiver's claims, whoever else has data there.
void Storage::judge_others(Arrival& vm, Json volume) const {
    const auto name = claim_of(volume);
    if (!vm.from.claims.contains(volume["name"].text())) {
        vm.say(category::vm_state)
            .fail("spec-differs",
                  fmt::format("volume {} has a PVC in the receiver but not in the source",
                              volume["name"].text()));
    }
    const auto users = users_.find({vm.space, name});
    if (users != users_.end() && users->second.size() > users->second.count(vm.name) &&
        is_copied(vm.from.object["spec"], volume["name"].text())) {
        vm.say(category::readiness)
            .fail("name-taken",
                  fmt::format("another VM or pod in the target uses PVC {}, which the migration "
                              "would overwrite: give the receiver its own PVC",
                              name));
    }
    const auto claim = target_.find(Kind::claim, vm.space, name);
    if (claim.is_deleted() || claim["status.phase"] == "Lost" ||
        target_.find(Kind::data_volume, vm.space, name)["status.phase"] == "Failed") {
        vm.say(category::capacity)
            .fail("missing",
                  fmt::format(
                      "the receiver's PVC {} is lost, has failed or is being deleted: recreate it",
                      name));
    }
}

std::optional<NewClaim> Storage::judge_volume(Arrival& vm, const std::string& name,
                                              Json source) const {
    const auto say = vm.say(category::capacity);
    const auto claim = target_.find(Kind::claim, vm.space, name);
    const auto data = target_.find(Kind::data_volume, vm.space, name);
    const auto model = vm.vm["spec.dataVolumeTemplates"].find("metadata.name", name);
    const auto there = data.or_else(claim);
    if (there && (!vm.has_receiver() ||
                  (model && !there["metadata.ownerReferences"].find("name", vm.name)))) {
        vm.say(category::readiness)
            .fail("name-taken",
                  fmt::format("{} {}/{} already exists in the target and does not belong to the "
                              "receiver: remove it, or use a different name in the receiver",
                              there["kind"].text(), vm.space, name));
        return std::nullopt;
    }
    if (claim["status.phase"] == "Bound") {
        judge_size(name, size_of(claim), claim["spec.volumeMode"], source, say);
        return std::nullopt;
    }
    return judge_new(vm, name, source, data.or_else(model)["spec"]);
}

/// `made_of`: the specification of its DataVolume, if it has one.
std::optional<NewClaim> Storage::judge_new(Arrival& vm, const std::string& name, Json source,
                                           Json made_of) const {
    const auto say = vm.say(category::capacity);
    const auto claim = target_.find(Kind::claim, vm.space, name);
    const bool stated = vm.has_receiver() || claim || made_of;
    const auto spec =
        stated ? claim["spec"].or_else(made_of["storage"]).or_else(made_of["pvc"]) : source["spec"];
    if (!spec) {
        if (vm.has_receiver()) {
            say.at(
                target_.knows(Kind::claim) ? Severity::fail : Severity::warning, "missing",
                fmt::format("the receiver's PVC {} was not found in the target: create it", name));
        }
        return std::nullopt;
    }
    NewClaim made{.name = name,
                  .storage_class =
                      spec["storageClassName"] ? spec["storageClassName"].text() : default_class_,
                  .bytes = stated ? spec["resources.requests.storage"].amount() : size_of(source),
                  .in_quota = bool{claim}};
    // To the size in spec.storage CDI adds what a file system takes.
    const bool by_cdi = !claim && made_of["storage"];
    const auto mode = spec["volumeMode"].or_else(by_cdi ? source["spec.volumeMode"] : Json{});
    judge_size(name, made.bytes + (by_cdi && mode != "Block" ? made.bytes / 14 : 0), mode, source,
               say);
    if (!judge_class(made, spec, say)) {
        made.storage_class.clear();
    }
    return made;
}

bool Storage::judge_class(const NewClaim& claim, Json spec, Say say) const {
    if (!target_.find(Kind::storage_class, {}, claim.storage_class)) {
        const bool by_hand = spec["storageClassName"] && claim.storage_class.empty();
        say.at(target_.knows(Kind::storage_class) && !by_hand ? Severity::fail : Severity::warning,
               "storage-class",
               fmt::format("storage class {} was not found in the target for PVC {}: give the "
                           "receiver an existing storage class or a PersistentVolume",
                           claim.storage_class.empty() ? "(default)" : claim.storage_class,
                           claim.name));
        return false;
    }
    for (const auto& access : spec["accessModes"].texts()) {
        const auto offered = offers(claim.storage_class, access, spec["volumeMode"].text());
        // Profiles list what is best, and leave out what every class can.
        if (!offered.value_or(false) && !access.starts_with("ReadWriteOnce")) {
            say.at(offered ? Severity::fail : Severity::warning, "access-mode",
                   fmt::format("no StorageProfile shows that storage class {} supports {}, which "
                               "PVC {} requests",
                               claim.storage_class, access, claim.name));
        }
    }
    return true;
}

std::optional<bool> Storage::offers(const std::string& storage_class, std::string_view access,
                                    std::string_view mode) const {
    const auto sets =
        target_.find(Kind::storage_profile, {}, storage_class)["status.claimPropertySets"].items();
    if (sets.empty()) {
        return std::nullopt;
    }
    return std::ranges::any_of(sets, [access, mode](Json each) {
        return each["accessModes"].contains(access) && (mode.empty() || each["volumeMode"] == mode);
    });
}

std::map<std::string, Storage::Room> Storage::needs_of(const std::vector<NewClaim>& claims) {
    std::map<std::string, Room> needs;
    for (const auto& claim : claims) {
        auto& need = needs[claim.storage_class];
        need = {std::min(endless, need.all + claim.bytes), std::max(need.largest, claim.bytes)};
    }
    needs.erase("");
    return needs;
}

void Storage::judge_room(const std::vector<NewClaim>& claims, Say say) const {
    for (const auto& [name, need] : needs_of(claims)) {
        const auto room = rooms_.find(name);
        if (room == rooms_.end()) {
            say.warn(
                "storage-unknown",
                fmt::format(
                    "the free capacity of storage class {} is unknown ({} needed): it has no "
                    "CSIStorageCapacity, and no value was available from preflight.prometheusURL",
                    name, size_text(need.all)));
        } else if (std::ranges::none_of(room->second, std::bind_front(&Room::fits, need))) {
            const auto most = std::ranges::max(room->second, {}, &Room::all);
            say.fail("storage-full",
                     fmt::format("{} of storage class {} is needed, but at most {} is available to "
                                 "one node, and at most {} for a single volume",
                                 size_text(need.all), name, size_text(most.all),
                                 size_text(std::min(most.largest, most.all))));
        }
        say.detail(fmt::format("storageBytes.{}", name), need.all);
    }
}

void Storage::book(const std::vector<NewClaim>& claims) {
    for (const auto& [name, need] : needs_of(claims)) {
        if (const auto room = rooms_.find(name); room != rooms_.end()) {
            // The smallest that will do, for the sake of larger VMs.
            std::ranges::sort(room->second, {}, &Room::all);
            const auto segment =
                std::ranges::find_if(room->second, std::bind_front(&Room::fits, need));
            if (segment != room->second.end()) {
                segment->all -= need.all;
            }
        }
    }
}

/// libvirt takes state on a shared file system on both ends for one and the same, and does not
/// send it. KubeVirt makes the claim ReadWriteMany where the class offers that, or is configured.
void Storage::judge_persistent_state(Arrival& vm) const {
    const auto domain = vm.from.object["spec.domain"];
    const bool of_tpm = domain["devices.tpm.persistent"] == "true";
    if (!of_tpm && domain["firmware.bootloader.efi.persistent"] != "true") {
        return;
    }
    const auto configured = target_.kubevirt()["spec.configuration.vmStateStorageClass"].text();
    const NewClaim state{"(persistent VM state)", configured.empty() ? default_class_ : configured};
    const auto claims = target_.all(Kind::claim, vm.space);
    const auto made = std::ranges::find_if(
        claims, [&vm](Json each) { return each.label(state_label) == vm.name; });
    const bool shared = made != claims.end()
                            ? (*made)["spec.accessModes"].contains("ReadWriteMany")
                            : judge_class(state, {}, vm.say(category::capacity)) &&
                                  offers(state.storage_class, "ReadWriteMany", "Filesystem")
                                      .value_or(!configured.empty());
    const auto say = vm.say(category::vm_state);
    if (of_tpm && shared && !vm.from.state_claim) {
        say.warn("not-known",
                 "the source PVC of the VM's persistent TPM is unknown: if it is ReadWriteMany, as "
                 "in the target, the TPM state is not migrated");
    } else if (of_tpm && shared &&
               vm.from.state_claim["spec.accessModes"].contains("ReadWriteMany")) {
        say.fail("tpm-state",
                 "the VM's persistent TPM uses ReadWriteMany (RWX) PVCs in both clusters, so its "
                 "state is not migrated: give the target a vmStateStorageClass with ReadWriteOnce");
    }
}

}  // namespace scout::preflight
