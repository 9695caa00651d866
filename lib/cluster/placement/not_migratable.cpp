// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/not_migratable.h"

#include <algorithm>
#include <cstddef>
#include <string_view>

#include "cluster/model/kubevirt_version.h"
#include "cluster/model/name_list.h"

namespace scout::cluster {
namespace {

constexpr const char* disks_reason = "DisksNotLiveMigratable";
constexpr const char* reservation_reason = "PersistentReservationNotLiveMigratable";

/// Splits the message of StorageLiveMigratable, "REASON: text, REASON: text". Texts have commas.
std::vector<NotMigratable> listed_reasons(std::string_view message) {
    std::vector<NotMigratable> out;
    while (!message.empty()) {
        const auto piece = message.substr(0, message.find(", "));
        message.remove_prefix(std::min(message.size(), piece.size() + 2));
        const auto word = piece.substr(0, piece.find(' '));
        if (word.ends_with("Migratable:")) {
            out.push_back({std::string{word.substr(0, word.size() - 1)},
                           std::string{piece.substr(std::min(piece.size(), word.size() + 1))}});
        } else if (!out.empty()) {
            out.back().text.append(", ").append(piece);
        }
    }
    return out;
}

/// The checks of calculateLiveMigrationCondition() that the specification alone decides.
std::vector<NotMigratable> specified_reasons(const kube::MigrationTraits& traits,
                                             const kube::KubeVirt* kubevirt) {
    std::vector<NotMigratable> out;
    const auto add = [&out](bool applies, const char* reason, const char* text) {
        if (applies) {
            out.push_back({reason, text});
        }
    };
    const std::size_t migratable_gpus = gate_enabled(kubevirt, "VGPULiveMigration") ? 1 : 0;
    add(traits.pod_bridge, "InterfaceNotLiveMigratable",
        "its pod network uses the bridge binding, and it lacks the annotation "
        "kubevirt.io/allow-pod-bridge-network-live-migration");
    add(traits.host_devices || traits.gpus > migratable_gpus, "HostDeviceNotLiveMigratable",
        "it uses a host device or a GPU");
    add(traits.sev, "SEVNotLiveMigratable", "it uses SEV");
    add(traits.tdx, "TDXNotLiveMigratable", "it uses TDX");
    add(traits.reservation, reservation_reason, "it uses a SCSI persistent reservation");
    add(traits.hyperv_passthrough, "HypervPassthroughNotLiveMigratable",
        "it uses Hyper-V passthrough");
    return out;
}

/// Describes the unshared volumes that KubeVirt's message does not name. Empty if there are none.
std::string unshared_text(const kube::MigrationTraits& traits, std::string_view message) {
    std::vector<std::string> names;
    for (const auto& claim : traits.unshared_claims) {
        if (message.find("PVC " + claim.str() + " ") == std::string_view::npos) {
            names.push_back(claim.str());
        }
    }
    std::string text;
    if (!names.empty()) {
        text = "PVC " + first_names(names) + (names.size() == 1 ? " is" : " are") +
               " not ReadWriteMany";
    }
    if (traits.unshared_host_disk && message.find("HostDisk") == std::string_view::npos) {
        text += (text.empty() ? "" : "; ") + std::string{"a hostDisk is not shared"};
    }
    return text;
}

}  // namespace

std::vector<NotMigratable> not_migratable_reasons(const kube::Vmi& vmi,
                                                  const kube::KubeVirt* kubevirt) {
    const auto* first = kube::find_condition(vmi.conditions, "LiveMigratable");
    if (first != nullptr && first->status == "True") {
        return {};
    }
    std::vector<NotMigratable> out;
    if (first != nullptr && first->status == "False") {
        out.push_back({first->reason.str(),
                       "KubeVirt reports that the VMI is not migratable: " + first->reason.str() +
                           (first->message.empty() ? "" : " (" + first->message.str() + ")")});
    }
    const auto add = [&out](const std::string& reason, const std::string& text) {
        out.push_back(
            {reason, (out.empty() ? "the VMI is not migratable: "
                                  : "the VMI is also not migratable for another reason: ") +
                         reason + " (" + text + ")"});
    };
    // StorageLiveMigratable lists all reasons except the disks.
    const auto* rest = kube::find_condition(vmi.conditions, "StorageLiveMigratable");
    for (const auto& [reason, text] : rest != nullptr ? listed_reasons(rest->message.view())
                                                      : specified_reasons(vmi.traits, kubevirt)) {
        const bool applies =
            reason != reservation_reason || kubevirt_rules(kubevirt).reservation_blocks;
        if (applies && std::ranges::count(out, reason, &NotMigratable::reason) == 0) {
            add(reason, text);
        }
    }
    const auto message = first == nullptr ? std::string_view{} : first->message.view();
    if (const auto text = unshared_text(vmi.traits, message); !text.empty()) {
        add(disks_reason, text);
    }
    return out;
}

}  // namespace scout::cluster
