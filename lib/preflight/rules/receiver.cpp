// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/receiver.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/core.h>

#include "base/text/byte_text.h"
#include "preflight/rules/path.h"

namespace scout::preflight {
namespace {

/// What a guest sees of a specification, by the paths of the fields.
using GuestView = std::map<std::string, std::string>;

void flatten(Json value, const std::string& path, GuestView& view) {
    constexpr std::size_t longest_path = 256;
    if (!value || path.size() > longest_path || value == "[]" || value["enabled"] == "false") {
        return;
    }
    const auto text = value.text();
    view[path] = text.starts_with('{') || text.starts_with('[') ? "set" : text;
    for (const auto& [key, member] : value.members()) {
        flatten(member, fmt::format("{}.{}", path, key), view);
    }
    for (const auto item : value.items()) {
        flatten(item, fmt::format("{}[{}]", path, item["name"].text()), view);
    }
}

void add_devices(Json domain, const char* list, std::initializer_list<const char*> fields,
                 GuestView& view) {
    for (const auto device : domain["devices"][list].items()) {
        auto& order = view[list];
        order += (order.empty() ? "" : ", ") + device["name"].text();
        for (const auto* field : fields) {
            flatten(device[field], fmt::format("{}[{}].{}", list, device["name"].text(), field),
                    view);
        }
    }
}

/// Claims are compared with their storage, and the guest sees no memory dump.
void add_volumes(Json spec, GuestView& view) {
    for (const auto volume : spec["volumes"].items()) {
        for (const auto& [kind, source] : volume.members()) {
            if (kind != "name" && kind != "memoryDump" && claim_of(volume).empty()) {
                view[fmt::format("volumes[{}]", volume["name"].text())] = kind;
            }
        }
    }
}

GuestView guest_view(Json spec) {
    GuestView view;
    const auto domain = spec["domain"];
    if (const auto memory = domain["memory.guest"]
                                .or_else(domain["resources.requests.memory"])
                                .or_else(domain["resources.limits.memory"])) {
        view["memory"] =
            fmt::format("{} ({} bytes)", byte_text(static_cast<std::uint64_t>(memory.amount())),
                        memory.amount());
    }
    flatten(spec["architecture"], "architecture", view);
    if (const auto most = domain["memory.maxGuest"]) {
        view["memory.maxGuest"] = std::to_string(most.amount());
    }
    for (const auto& [kind, terms] : domain["launchSecurity"].members()) {
        view["launchSecurity"] = kind;
    }
    for (const auto network : spec["networks"].items()) {
        view[fmt::format("networks[{}]", network["name"].text())] =
            network["pod"] ? "pod" : "multus";
    }
    for (const auto* field :
         {"cpu.model", "cpu.sockets", "cpu.cores", "cpu.threads", "cpu.features",
          "cpu.dedicatedCpuPlacement", "cpu.numa", "memory.hugepages", "machine.type",
          "firmware.bootloader.efi", "firmware.uuid", "devices.tpm", "devices.rng",
          "cpu.maxSockets", "features.smm", "features.hyperv", "devices.networkInterfaceMultiqueue",
          "devices.blockMultiQueue", "devices.autoattachVSOCK"}) {
        flatten(domain[field], field, view);
    }
    add_volumes(spec, view);
    add_devices(domain, "disks", {"disk.bus", "cdrom.bus", "lun.bus", "serial"}, view);
    add_devices(domain, "interfaces",
                {"model", "macAddress", "pciAddress", "bridge", "masquerade", "sriov", "binding"},
                view);
    for (const auto* list : {"gpus", "hostDevices", "filesystems"}) {
        add_devices(domain, list, {}, view);
    }
    return view;
}

/// What it means that the field is not there.
std::string unstated(std::string_view path) {
    constexpr std::array<std::pair<std::string_view, const char*>, 13> defaults{
        {{"cpu.model", "host-model"},
         {".sockets", "1"},
         {".cores", "1"},
         {".threads", "1"},
         {"].model", "virtio"},
         {".policy", "require"},
         {".secureBoot", "true"},
         {".enabled", "true"},
         {".persistent", "false"},
         {"Multiqueue", "false"},
         {"MultiQueue", "false"},
         {"VSOCK", "false"},
         {".dedicatedCpuPlacement", "false"}}};
    const auto* found = std::ranges::find_if(
        defaults, [path](const auto& each) { return path.ends_with(each.first); });
    return found == defaults.end() ? "not set" : found->second;
}

/// A template is not complete yet: defaults and instance types come when its VMI is made.
void compare_specs(Arrival& vm, Say say) {
    const auto here = guest_view(vm.from.object["spec"]);
    const auto there = guest_view(vm.model["spec"]);
    auto fields = there;
    if (vm.vmi) {
        fields.insert(here.begin(), here.end());
    }
    std::string told = "?";
    for (const auto& [path, any] : fields) {
        const auto ours = here.contains(path) ? here.at(path) : unstated(path);
        const auto theirs = there.contains(path) ? there.at(path) : unstated(path);
        const bool runs_so = path == "machine.type" && vm.from.vmi->machine == theirs;
        if (ours == theirs || runs_so || path.starts_with(told)) {
            continue;
        }
        told = path;
        const bool of_identity =
            path.ends_with(".uuid") || path.ends_with(".macAddress") || path.ends_with(".serial");
        say.at(
            of_identity ? Severity::warning : Severity::fail, "spec-differs",
            fmt::format("{} is {} in the source and {} in the receiver: use the same value in both",
                        path, ours, theirs));
    }
}

void judge_ids(const Arrival& vm, Say say) {
    const auto sent = vm.from.send["spec.sendTo.migrationID"].text();
    const auto awaited = vm.receive["spec.receive.migrationID"].text();
    if (vm.from.send && !vm.receive) {
        say.warn(
            "no-receiver",
            fmt::format(
                "no VMIM in the target receives migrationID {}: the source would wait indefinitely",
                sent));
    } else if (vm.from.send && sent != awaited) {
        say.fail("ids-differ", fmt::format("the source sends migrationID {}, but VMIM {} in the "
                                           "target expects a different ID: use the same ID in both",
                                           sent, vm.receive.name()));
    }
}

void judge_reference(Arrival& vm, const Reference& needed, const Snapshot& offered,
                     const Snapshot& target) {
    const bool of_device =
        needed.kind == Kind::resource_claim || needed.kind == Kind::resource_claim_template;
    const auto say = vm.say(of_device ? category::special : category::readiness);
    const auto what = fmt::format("{} {}{}{}", resource_of(needed.kind).kind, needed.space,
                                  needed.space.empty() ? "" : "/", needed.name);
    const auto there = target.find(needed.kind, needed.space, needed.name);
    const auto here = offered.find(needed.kind, vm.from.object.space(), needed.name);
    if (!there &&
        !target.knows(needed.kind,
                      target.live || needed.kind == Kind::config_map ? needed.space : "")) {
        say.warn("not-known", what + " was not read from the target: make sure that it exists");
    } else if (!there && (here || !needed.optional)) {
        say.at(needed.optional ? Severity::warning : Severity::fail, "missing",
               what + " is missing in the target: create it");
    } else if (there["digest"] && !here) {
        say.warn("not-known", what + " was not read from the source, so it was not compared");
    } else if (there["digest"] != here["digest"].text()) {
        say.warn(
            "content-differs",
            what + " differs between the source and the target: the guest will see different data");
    } else if (of_device) {
        say.warn("not-known", what + " exists, but device availability was not checked");
    }
}

void judge_networks(Arrival& vm, Json kubevirt) {
    for (const auto& [name, source, target] : vm.networks) {
        const auto here = mtu_of(source);
        const auto there = mtu_of(target);
        judge_guest_mtu(name, here, there, here > 0 && there > 0, vm.say(category::network));
    }
    for (const auto interface : vm.model["spec.domain.devices.interfaces"].items()) {
        if (const auto plugin = interface["binding.name"].text();
            kubevirt && !plugin.empty() &&
            !kubevirt["spec.configuration.network.binding"].member(plugin)) {
            vm.say(category::readiness)
                .fail("missing", fmt::format("binding plugin {} is missing in the target: add it "
                                             "to network.binding in the target's KubeVirt object",
                                             plugin));
        }
    }
}

}  // namespace

void judge_receiver(Arrival& vm) {
    const auto say = vm.say(category::vm_state);
    judge_ids(vm, say);
    if (!vm.has_receiver()) {
        say.pass("no receiver was found: assuming a copy of the source VM");
        return;
    }
    const auto name = vm.space + "/" + vm.name;
    if (const auto strategy = vm.vm["spec.runStrategy"]; vm.vm && strategy != "WaitAsReceiver") {
        vm.say(category::readiness)
            .fail("run-strategy",
                  fmt::format("VM {} in the target has run strategy {}, expected WaitAsReceiver: "
                              "change it, unless this is an unrelated VM with the same name",
                              name, strategy ? strategy.text() : "set by spec.running"));
    }
    const auto phase = vm.vmi["status.phase"].text();
    if (vm.vm.is_deleted() || vm.vmi.is_deleted() || kube::is_final_phase(phase)) {
        say.fail("receiver-ended",
                 fmt::format("receiver {} has terminated or is being deleted: recreate it", name));
    } else if (!vm.vmi) {
        say.warn("no-receiver", fmt::format("VM {} in the target has no VMI yet: only the fields "
                                            "set in its template were compared",
                                            name));
    } else if (phase == "Running") {
        say.fail("receiver-running",
                 fmt::format("VMI {} in the target is a running VM, not a receiver: migrating into "
                             "it would start a second launcher pod",
                             name));
    } else if (vm.vmi.annotation("kubevirt.io/create-migration-target") != "true") {
        say.fail("receiver-unmarked",
                 fmt::format("VMI {} in the target lacks the annotation "
                             "kubevirt.io/create-migration-target, so it will start on its own",
                             name));
    } else {
        say.pass("the receiver is waiting and has the same CPU, memory, firmware and devices");
    }
    compare_specs(vm, say);
}

void judge_references(Arrival& vm, const Snapshot& offered, const Snapshot& target) {
    const auto say = vm.say(category::readiness);
    const auto space = target.find(Kind::space, {}, vm.space);
    if (!space) {
        say.at(target.knows(Kind::space) ? Severity::fail : Severity::warning, "namespace",
               fmt::format("namespace {} was not found in the target: create it", vm.space));
    } else if (space.is_deleted() || space["status.phase"] == "Terminating") {
        say.fail(
            "namespace",
            fmt::format("namespace {} in the target is terminating: nothing can be created in it",
                        vm.space));
    } else {
        say.pass(fmt::format("namespace {} can accept the VM", vm.space));
    }
    for (const auto& needed : references(vm.model["spec"], vm.space)) {
        judge_reference(vm, needed, offered, target);
    }
    judge_networks(vm, target.kubevirt());
}

}  // namespace scout::preflight
