// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "cluster/source/records.h"
#include "migration/diagnosis/move_diagnosis.h"

namespace scout::cluster {

/// Why the launcher of a VM (NAMESPACE/NAME) is not created or gets no node. Returns nothing if
/// the VM has a node, or no object shows a reason. Pure.
[[nodiscard]] std::optional<migration::MoveDiagnosis> diagnose_start(const Records& records,
                                                                     std::string_view vm);

}  // namespace scout::cluster
