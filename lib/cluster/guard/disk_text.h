// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "cluster/guard/disk_state.h"

/// The words for a DiskComparison, which findings and the guard's risks share.
namespace scout::cluster {

/// Such as "disk-half-copied". Empty for DiskCause::none.
[[nodiscard]] std::string_view to_string(DiskCause cause);
/// A noun phrase without names.
[[nodiscard]] std::string_view summary_of(DiskCause cause);

/// Sentences that say what has happened, and which claims have the guest's data.
[[nodiscard]] std::string disk_text(const DiskComparison& disks);
/// The steps that are safe in this state. It begins in lower case, and has no full stop.
[[nodiscard]] std::string way_back(const DiskComparison& disks);

/// "the claim NAME", or a description if no name is known.
[[nodiscard]] std::string current_claims(const DiskComparison& disks);
[[nodiscard]] std::string next_claims(const DiskComparison& disks);

}  // namespace scout::cluster
