// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <vector>

#include "kube/kubevirt/migration.h"
#include "migration/evacuation/vm_protection.h"

namespace scout::cluster {

/// libvirt starts QEMU on the target within the time that KubeVirt reports as the transfer.
inline constexpr std::chrono::seconds qemu_start_time{3};

/// How long the latest 20 successes took apart from their copying, or else the default. Pure.
[[nodiscard]] migration::MigrationOverhead learn_overhead(
    std::vector<const kube::Migration*> migrations);

}  // namespace scout::cluster
