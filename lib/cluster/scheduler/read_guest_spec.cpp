// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/scheduler/read_scheduling.h"
#include "kube/kubevirt/read_migration_settings.h"
#include "migration/core/quantity.h"

namespace scout::cluster {

using kube::Field;
using kube::JsonValue;
using kube::Nested;
using kube::PresentMember;

namespace {

struct GuestInterface {
    std::string name;
    std::string state;
    std::string model;
    std::string binding;
    bool sriov = false;
    bool passt = false;
};
Status read_json(JsonValue value, GuestInterface& target) {
    PresentMember sriov{target.sriov};
    PresentMember passt{target.passt};
    return read_members(value, Field{"name", target.name}, Field{"state", target.state},
                        Field{"model", target.model}, Field{"sriov", sriov},
                        Field{"passtBinding", passt},
                        Nested{"binding", Field{"name", target.binding}});
}

struct PassedDevice {
    std::string resource;
};
Status read_json(JsonValue value, PassedDevice& target) {
    return read_members(value, Field{"deviceName", target.resource});
}

/// A feature that is on unless it says otherwise.
struct FeatureSwitch {
    bool enabled = true;
};
Status read_json(JsonValue value, FeatureSwitch& target) {
    return read_members(value, Field{"enabled", target.enabled});
}

struct GuestDevices {
    std::vector<GuestInterface> interfaces;
    std::vector<PassedDevice> gpus;
    std::vector<PassedDevice> host_devices;
    std::optional<FeatureSwitch> tpm;
    std::optional<bool> console_log;
    bool console = true;
    bool graphics = true;
    bool pod_interface = true;
    bool vsock = false;
};
Status read_json(JsonValue value, GuestDevices& target) {
    return read_members(value, Field{"interfaces", target.interfaces}, Field{"gpus", target.gpus},
                        Field{"hostDevices", target.host_devices}, Field{"tpm", target.tpm},
                        Field{"logSerialConsole", target.console_log},
                        Field{"autoattachSerialConsole", target.console},
                        Field{"autoattachGraphicsDevice", target.graphics},
                        Field{"autoattachPodInterface", target.pod_interface},
                        Field{"autoattachVSOCK", target.vsock});
}

struct HypervOf {
    std::vector<std::string>& names;
};
Status read_json(JsonValue value, HypervOf& target) {
    static constexpr std::array<std::string_view, 9> labelled{
        "vpindex",     "runtime",         "reset",    "synic", "synictimer",
        "frequencies", "reenlightenment", "tlbflush", "ipi"};
    return read_map(value, [&target](std::string_view name, JsonValue item) -> Status {
        if (std::ranges::count(labelled, name) == 0 || item.is_null().value_or(true)) {
            return {};
        }
        FeatureSwitch feature;
        auto done = read_json(item, feature);
        if (feature.enabled) {
            target.names.emplace_back(name);
        }
        return done;
    });
}

struct GuestTopology {
    GuestSpec& guest;
};
Status read_json(JsonValue value, GuestTopology& target) {
    constexpr std::int64_t most = 1 << 16;
    std::array<std::int64_t, 3> counts{};
    auto done = read_members(value, Field{"sockets", counts[0]}, Field{"cores", counts[1]},
                             Field{"threads", counts[2]},
                             Field{"dedicatedCpuPlacement", target.guest.dedicated_cpus},
                             Field{"isolateEmulatorThread", target.guest.isolated_emulator});
    for (const auto count : counts) {
        target.guest.vcpus *= std::clamp<std::int64_t>(count, 1, most);
    }
    return done;
}

/// The overheads are those of KubeVirt's GetMemoryOverhead().
void take_guest_devices(const GuestDevices& devices, bool sev, GuestSpec& guest) {
    bool vfio = !devices.gpus.empty() || !devices.host_devices.empty();
    for (const auto& each : devices.interfaces) {
        vfio = vfio || each.sriov;
        guest.passt = guest.passt || each.passt;
        guest.needs_vhost_net |= each.model.empty() || each.model == "virtio";
        if (!each.binding.empty() && std::ranges::count(guest.bindings, each.binding) == 0) {
            guest.bindings.push_back(each.binding);
        }
    }
    for (const auto* list : {&devices.gpus, &devices.host_devices}) {
        for (const auto& device : *list) {
            if (!device.resource.empty()) {
                ++guest.devices[device.resource];
            }
        }
    }
    const bool tpm = devices.tpm && devices.tpm->enabled;
    const std::int64_t mebibytes =
        (devices.graphics ? 32 : 0) + (vfio ? 1024 : 0) + (tpm ? 53 : 0) + (sev ? 256 : 0);
    guest.device_overhead += mebibytes << 20U;
    guest.needs_tun = devices.pod_interface || !devices.interfaces.empty();
    guest.needs_vsock = devices.vsock;
    guest.console_log = devices.console ? devices.console_log : false;
}

}  // namespace

Status read_json(JsonValue value, ByteCount& target) {
    constexpr std::uint64_t most = std::uint64_t{1} << 56U;
    kube::SharedText text;
    kube::QuantityText quantity{text};
    if (read_json(value, quantity)) {
        const auto amount = migration::Quantity::parse(text.view());
        target.bytes = amount ? static_cast<std::int64_t>(std::min(amount->rounded_up(), most)) : 0;
    }
    return {};
}

Status read_json(JsonValue value, DomainOf& target) {
    auto& guest = target.guest;
    Amounts requests{guest.requests};
    Amounts limits{guest.limits};
    GuestTopology topology{guest};
    HypervOf hyperv{guest.hyperv};
    GuestDevices devices;
    ByteCount memory;
    ByteCount reserved;
    bool sev = false;
    PresentMember has_sev{sev};
    PresentMember kernel{guest.boots_from_image};
    const auto done =
        read_members(value, Field{"cpu", topology}, Field{"devices", devices},
                     Nested{"resources", Field{"requests", requests}, Field{"limits", limits},
                            Field{"overcommitGuestOverhead", guest.overcommits_overhead}},
                     Nested{"memory", Field{"guest", memory},
                            Nested{"hugepages", Field{"pageSize", guest.page_size}},
                            Nested{"reservedOverhead", Field{"addedOverhead", reserved}}},
                     Nested{"ioThreads", Field{"supplementalPoolThreadCount", guest.io_threads}},
                     Nested{"features", Field{"hyperv", hyperv}},
                     Nested{"firmware", Nested{"kernelBoot", Field{"container", kernel}}},
                     Nested{"launchSecurity", Field{"sev", has_sev}, Field{"snp", has_sev}});
    if (!done) {
        guest = {};
        return {};
    }
    for (const auto& each : devices.interfaces) {
        if (each.state == "absent") {
            target.unplugged.push_back(each.name);
        }
    }
    guest.memory = memory.bytes;
    guest.device_overhead = reserved.bytes;
    take_guest_devices(devices, sev, guest);
    return {};
}

}  // namespace scout::cluster
