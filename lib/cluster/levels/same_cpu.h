// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "migration/cpu/guest.h"
#include "migration/labels/stock_gate.h"
#include "migration/placement/comparison.h"

/// No document describes the CPU of a host-passthrough guest or of an emulated one. Such a guest
/// can still migrate to a node that has the same CPU as its own.
namespace scout::cluster {

/// Equal for nodes whose labels describe the same CPU. Empty if the labels describe none.
[[nodiscard]] std::string cpu_identity(const migration::StockNode& node);

/// Whether host-passthrough or emulation is all that leaves the CPU truth unknown.
[[nodiscard]] bool needs_same_cpu(const migration::Comparison& answer);

/// Decides an answer that needs_same_cpu() by the nodes' labels. Returns whether it accepts the
/// CPU.
bool compare_with_source(const migration::GuestCpu& guest, const migration::StockNode& source,
                         const migration::StockNode& target, migration::Comparison& answer);

/// Whether the guest may crash on the target, because libvirt would not refuse its CPU.
[[nodiscard]] bool endangers_guest(const migration::Comparison& answer);

}  // namespace scout::cluster
