// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kube/objects/meta.h"
#include "migration/scheduler/label_selector.h"

namespace scout::kube {
class JsonObject;
}  // namespace scout::kube

/// The objects that decide whether a new claim gets a volume. Sizes are in bytes.
namespace scout::cluster {

inline constexpr std::string_view selected_node_annotation = "volume.kubernetes.io/selected-node";

/// A storage.k8s.io/v1 CSIStorageCapacity.
struct StorageCapacity {
    kube::ObjectMeta meta;
    kube::SharedText storage_class;
    std::optional<migration::scheduling::LabelSelector> nodes;  ///< none: no node
    std::optional<std::int64_t> capacity;
    std::optional<std::int64_t> max_volume;
};
[[nodiscard]] Result<StorageCapacity> decode_storage_capacity(kube::JsonObject& object);

struct ClaimProperties {
    std::vector<kube::SharedText> access_modes;
    bool is_block = false;

    [[nodiscard]] bool allows(std::string_view access_mode, bool as_block) const;
};

/// A cdi.kubevirt.io StorageProfile. It has the name of its class.
struct StorageProfile {
    kube::ObjectMeta meta;
    std::vector<ClaimProperties> supported;
};
[[nodiscard]] Result<StorageProfile> decode_storage_profile(kube::JsonObject& object);

/// What a v1 LimitRange allows a claim to request.
struct ClaimLimits {
    kube::ObjectMeta meta;
    std::int64_t min = 0;
    std::optional<std::int64_t> max;
};
[[nodiscard]] Result<ClaimLimits> decode_claim_limits(kube::JsonObject& object);

/// What Part::disks adds. Each list is in the order of namespaces and names.
struct StorageObjects {
    std::vector<StorageCapacity> capacities;
    std::vector<StorageProfile> profiles;
    std::vector<ClaimLimits> limits;
    std::set<std::string, std::less<>> listed;  ///< the kinds that were read without a loss
    bool is_first_format = false;               ///< see dump_format.h
};

}  // namespace scout::cluster
