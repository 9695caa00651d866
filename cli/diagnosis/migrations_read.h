// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/source/dump.h"

namespace scout::cli {

/// Whether the absence of a migration means that there is none.
[[nodiscard]] inline bool migrations_were_read(const cluster::Dump& dump) {
    return !dump.records.moves.empty() || dump.kinds.contains("VirtualMachineInstanceMigration");
}

}  // namespace scout::cli
