// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>

#include "cluster/source/records.h"
#include "kube/client/resource.h"

namespace scout::cli {

/// Whether the absence of a migration means that there is none.
[[nodiscard]] inline bool migrations_were_read(const cluster::RecordDump& dump) {
    const auto kind = kube::display_name(kube::resources::migrations());
    const bool is_live = dump.files == 0;
    return !dump.records.moves.empty() || dump.kinds.contains("VirtualMachineInstanceMigration") ||
           (is_live && std::ranges::count(dump.left_out, kind, &cluster::LeftOut::place) == 0);
}

}  // namespace scout::cli
