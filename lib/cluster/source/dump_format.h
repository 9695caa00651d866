// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

namespace scout::cluster {

/// `format` of a ScoutCollection. Raise it when `collect` starts to keep a field whose absence
/// has a meaning. Format 1, up to 0.8.0, dropped the allowedTopologies of StorageClasses, the
/// nodeTopology of CSIStorageCapacities, and what shows whether a PersistentVolume is free.
inline constexpr std::int64_t dump_format = 2;

/// Is among Dump::kinds if a file has a ScoutCollection of format 1.
inline constexpr std::string_view first_format_kind = "ScoutCollection/1";

}  // namespace scout::cluster
