// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "kube/kubevirt/vmi.h"
#include "migration/evacuation/vm_protection.h"
#include "migration/pressure/node_shutdown.h"

namespace scout::cluster {

[[nodiscard]] bool has_invalid_reserve(const kube::Vmi& vmi);
inline constexpr const char* invalid_reserve_text =
    "the annotation virt-scout.io/reserve-seconds is not a number from 1 to 3600, and is ignored";

/// Whether the VM's launcher pod has too little time, and its next one will have enough.
[[nodiscard]] bool needs_new_launcher(const migration::ProtectionFacts& facts,
                                      const migration::ProtectionAnswer& answer);

/// If only the reserve makes a period of the kubelet too short: a reserve that fits into it.
[[nodiscard]] std::optional<std::chrono::seconds> fitting_reserve(
    const migration::ProtectionFacts& facts, const migration::ProtectionAnswer& answer);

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
