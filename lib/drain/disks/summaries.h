// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "drain/disks/phases.h"
#include "drain/disks/request.h"
#include "drain/disks/view.h"

/// What a disk move reports. `vm` is NAMESPACE/NAME.
namespace scout::drain::disks {

[[nodiscard]] std::string phase_text(const std::string& vm, const Record& record);
/// `record` is null if no move is open.
[[nodiscard]] Summary open_summary(const std::string& vm, const View& view, const Record* record,
                                   const Stop& stop);
[[nodiscard]] Summary closed_summary(const std::string& vm, const View& view, const Record& record);

}  // namespace scout::drain::disks
