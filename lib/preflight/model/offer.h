// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "preflight/model/messages.h"
#include "preflight/model/snapshot.h"

/// What the source knows of VMs that are to leave, and what of that it tells. Pure.
namespace scout::preflight {

/// Of the claim with the TPM and EFI state of the VM that it names.
inline constexpr const char* state_label = "persistent-state-for";

/// Of a NetworkAttachmentDefinition: what a launcher asks its node for, once for each interface.
inline constexpr const char* network_resource = "k8s.v1.cni.cncf.io/resourceName";

/// One VM in its cluster. Refers to the snapshot.
struct Departure {
    const kube::Vmi* vmi = nullptr;
    const kube::LauncherPod* launcher = nullptr;  ///< null: not known
    const kube::Node* node = nullptr;             ///< likewise
    Json object;                                  ///< the VMI
    Json pod;
    Json send;                           ///< its migration with sendTo, if there is one
    Json crossed;                        ///< the last that has taken it to or from another cluster
    Json state_claim;                    ///< of its TPM and EFI, if they persist
    bool stays = false;                  ///< it is known to fail, and takes no room from others
    std::map<std::string, Json> claims;  ///< by the names of its volumes; nothing: not known
};

/// Of each of these VMIs.
[[nodiscard]] std::vector<Departure> departures(const Snapshot& source,
                                                const std::vector<const kube::Vmi*>& vmis);
/// Errors: not_found; invalid (the selector, a name of several, more than most_vms).
[[nodiscard]] Result<std::vector<Departure>> choose(const Snapshot& source, const Wish& wish);

/// Takes what is listed and nothing else: no annotations but network_resource, no cloud-init data,
/// images or addresses of guests; of Secrets and ConfigMaps names and digests.
[[nodiscard]] std::string offered_objects(const Snapshot& source,
                                          const std::vector<Departure>& vms);

struct Reference {
    Kind kind{};
    std::string space;
    std::string name;
    bool optional = false;
};
/// What a VMI's specification needs beside claims of volumes.
[[nodiscard]] std::vector<Reference> references(Json spec, const std::string& space);
/// Of an entry of its networks; without a name: that of pods.
[[nodiscard]] Reference network_of(Json network, const std::string& space);
/// Of an entry of its volumes; empty: it has none.
[[nodiscard]] std::string claim_of(Json volume);
/// Whether a migration carries the data of that volume of a specification along: not those of
/// CD-ROMs, read-only disks and virtiofs (live-migration-source.go, getDiskTargetsForMigration()).
[[nodiscard]] bool is_copied(Json spec, std::string_view volume);
/// What a claim holds, or asks for.
[[nodiscard]] std::int64_t size_of(Json claim);
/// What a NetworkAttachmentDefinition says; 0: nothing.
[[nodiscard]] std::int64_t mtu_of(Json network);

}  // namespace scout::preflight
