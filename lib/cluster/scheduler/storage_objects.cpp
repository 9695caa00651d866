// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/storage_objects.h"

#include <algorithm>
#include <utility>

#include "cluster/scheduler/read_scheduling.h"
#include "kube/objects/read_meta.h"

namespace scout::cluster {
namespace {

std::optional<std::int64_t> bytes_if_set(const std::optional<ByteCount>& count) {
    return count ? std::optional{count->bytes} : std::nullopt;
}

struct StorageLimit {
    std::string type;
    ByteCount min;
    std::optional<ByteCount> max;
};

Status read_json(kube::JsonValue value, StorageLimit& target) {
    return read_members(value, kube::Field{"type", target.type},
                        kube::Nested{"min", kube::Field{"storage", target.min}},
                        kube::Nested{"max", kube::Field{"storage", target.max}});
}

}  // namespace

[[nodiscard]] static Status read_json(kube::JsonValue value, ClaimProperties& target) {
    std::string mode;
    auto status = read_members(value, kube::Field{"accessModes", target.access_modes},
                               kube::Field{"volumeMode", mode});
    target.is_block = mode == "Block";
    return status;
}

bool ClaimProperties::allows(std::string_view access_mode, bool as_block) const {
    return is_block == as_block &&
           std::ranges::count(access_modes, access_mode, &kube::SharedText::view) > 0;
}

Result<StorageCapacity> decode_storage_capacity(kube::JsonObject& object) {
    StorageCapacity out;
    LabelSelectorOf nodes{out.nodes};
    std::optional<ByteCount> capacity;
    std::optional<ByteCount> max_volume;
    auto status =
        object.read(metadata(out.meta), kube::Field{"storageClassName", out.storage_class},
                    kube::Field{"nodeTopology", nodes}, kube::Field{"capacity", capacity},
                    kube::Field{"maximumVolumeSize", max_volume});
    out.capacity = bytes_if_set(capacity);
    out.max_volume = bytes_if_set(max_volume);
    return kube::decoded(std::move(out), std::move(status));
}

Result<StorageProfile> decode_storage_profile(kube::JsonObject& object) {
    StorageProfile out;
    auto status =
        object.read(metadata(out.meta),
                    kube::Nested{"status", kube::Field{"claimPropertySets", out.supported}});
    return kube::decoded(std::move(out), std::move(status));
}

Result<ClaimLimits> decode_claim_limits(kube::JsonObject& object) {
    ClaimLimits out;
    std::vector<StorageLimit> limits;
    auto status =
        object.read(metadata(out.meta), kube::Nested{"spec", kube::Field{"limits", limits}});
    for (const auto& each : limits) {
        if (each.type == "PersistentVolumeClaim") {
            out.min = each.min.bytes;
            out.max = bytes_if_set(each.max);
        }
    }
    return kube::decoded(std::move(out), std::move(status));
}

}  // namespace scout::cluster
