// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

/// Translates the objects of KubeVirt distributions to those of upstream KubeVirt.
namespace scout::cluster {

/// The JSON of an object with KubeVirt's kinds, groups and label keys in place of those that
/// Deckhouse gives them. Returns nothing if the object has no such name.
[[nodiscard]] std::optional<std::string> with_upstream_names(std::string_view json);

/// The KubeVirt kind that an object of an unknown API group seems to stand for, or "".
[[nodiscard]] std::string_view kind_of_unknown_group(std::string_view group, std::string_view kind);

struct DerivedKubeVirt {
    std::string json;
    bool patched = false;  ///< the operator also applies a JSON patch, which `json` lacks
};

/// The KubeVirt object that the HyperConverged operator makes from its own object (v1beta1 or v1).
[[nodiscard]] Result<DerivedKubeVirt> kubevirt_of_hyperconverged(std::string_view json);

}  // namespace scout::cluster
