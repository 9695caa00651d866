// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cluster/source/dump.h"
#include "fleet/answers.h"
#include "fleet/status.h"

namespace scout::fleet {

[[nodiscard]] migration::KubeletGraces graces_in(const KubeletStatus& kubelet);

/// The kubelet settings in a dump's AggregatorStatus, of the agents that were reporting. Empty if
/// the dump has no readable status.
[[nodiscard]] ToldPressures collected_kubelets(const cluster::Dump& dump);

}  // namespace scout::fleet
