// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "drain/disks/request.h"
#include "drain/disks/view.h"

/// Which claims have the guest's data, when no running launcher shows it.
namespace scout::drain::disks {

/// Whether the guest has begun to run on the target. The VMI may still name the source node.
[[nodiscard]] bool is_switching(const View& view, const Record& record);

/// Whether the VMI shows that no migration so far has taken the guest away.
[[nodiscard]] bool has_stayed(const View& view, const Record& record);

/// For a VMI that has ended or is being deleted. Each side needs positive evidence: the target
/// reports a switch late, and not at all for such a VMI.
[[nodiscard]] Side good_claims(const View& view, const Record& record);

}  // namespace scout::drain::disks
