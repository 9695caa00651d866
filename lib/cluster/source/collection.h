// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/source/dump.h"

namespace scout::kube {
class JsonObject;
}  // namespace scout::kube

namespace scout::cluster {

/// The kind of the object with which `scoutctl collect` ends a dump.
inline constexpr std::string_view collection_kind = "ScoutCollection";

/// The result of listing one kind.
struct CollectedKind {
    std::string kind;
    std::string resource;  ///< "virtualmachines.kubevirt.io"
    std::int64_t objects = 0;
    bool served = true;
    std::string error = {};  ///< empty if the list is complete
    bool forbidden = false;
};

/// When a dump was collected, and which of its lists are complete.
struct Collection {
    WallTime time;
    std::vector<CollectedKind> kinds;

    /// What a reader of the API server would have reported.
    [[nodiscard]] std::vector<LeftOut> losses() const;
};

[[nodiscard]] std::string encode_collection(const Collection& collection);
[[nodiscard]] Result<Collection> decode_collection(kube::JsonObject& object);

/// Whether a Dump holds an API server's lists, apart from what it reports as left
/// out. An object that such an input lacks did not exist.
[[nodiscard]] inline bool has_whole_lists(const Dump& input) {
    return input.files == 0 || (input.files == 1 && input.kinds.contains(collection_kind));
}

/// Whether the input has whole lists, and left out nothing that could be a pod.
[[nodiscard]] bool has_all_pods(const Dump& dump);

}  // namespace scout::cluster
