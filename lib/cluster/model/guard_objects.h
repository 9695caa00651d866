// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "base/text/shared_map.h"
#include "base/text/shared_text.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"

namespace scout::cluster {

/// Parts of an object. They stay JSON, so that the guard can apply a patch to them.
struct Excerpt {
    kube::ObjectMeta meta;
    SharedText owner_kind;
    SharedText owner_name;
    SharedText manager;  ///< the tool that deploys it, such as "Argo CD"
    bool is_deleting = false;
    SharedMap conditions;  ///< messages by type, of a VM's true conditions that the guard reads
    SharedMap fields;      ///< JSON by JSON pointer; objects share equal values
    SharedMap annotations = {};  ///< ours only
};

/// What only the guard reads. Each list is in the order of namespaces and names.
struct GuardObjects {
    std::vector<Excerpt> vms;
    std::vector<Excerpt> vmis;
    std::vector<Excerpt> kubevirts;
    // Of these two, only those that are being deleted or that a VMI owns.
    std::vector<Excerpt> claims;
    std::vector<Excerpt> data_volumes;
    bool all_claims = false;  ///< a claim that is not in the input does not exist
    bool is_harvester = false;
    /// With Part::records: when VMIs started, migrated and stopped.
    std::vector<kube::SeenEvent> vmi_events = {};
};

}  // namespace scout::cluster
