// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include "cluster/guard/disk_state.h"
#include "cluster/guard/subject.h"

namespace scout::cluster::guarding {

/// Where a VM records its last volume migration. It stays whether or not the copy finished.
inline constexpr std::string_view recorded_copies =
    "/status/volumeUpdateState/volumeMigrationState/migratedVolumes";

/// scoutctl labels the claims that it knows the guest to have left, or never to have reached.
[[nodiscard]] bool is_given_up(const VolumeClaim* claim);

/// Says whether `volumes` have the data that the VM's earlier VMIs wrote. KubeVirt's status does
/// not show that, so this reads Events and scoutctl's labels. The state is `settled` or
/// `wrong_start`.
[[nodiscard]] DiskComparison compare_with_past(const Subject& vm,
                                               const std::vector<GuestVolume>& volumes);

}  // namespace scout::cluster::guarding
