// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "migration/evacuation/vm_protection.h"
#include "migration/pressure/node_shutdown.h"

namespace scout::cluster {

/// What an admin can do for a VM of which this is the answer; empty: nothing has to be done, or
/// nothing helps. `is_own`: the strategy is the VM's, and not the cluster's. Pure.
[[nodiscard]] std::string protection_advice(const migration::ProtectionFacts& facts,
                                            const migration::ProtectionAnswer& answer, bool is_own);

/// What an admin can do about the causes that a protected VM is not protected against. Empty if
/// there are none. `hotplugged`: the VM has a hotplugged disk.
[[nodiscard]] std::string causes_advice(const migration::ProtectionAnswer& answer, bool hotplugged);

/// Corrects the advice for a VM that gets too little time from its kubelet, if logind shortens the
/// node's shutdown. Returns any other advice unchanged.
[[nodiscard]] std::string with_logind_advice(std::string advice,
                                             const migration::ProtectionAnswer& answer,
                                             const migration::KubeletGraces& kubelet,
                                             const migration::ShutdownDelay& delay);

}  // namespace scout::cluster
