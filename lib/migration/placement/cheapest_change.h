// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "migration/placement/comparison.h"

namespace scout::migration {

/// The Reason::rule of an exhausted ResourceQuota.
inline constexpr std::string_view quota_rule = "quota";
/// The code of the note that rules out a restart as the cheapest change.
inline constexpr std::string_view restart_refused_note = "restart-refused";

/// Of a guest that can go nowhere: what would have to be done so that it could go to one node, the
/// least that there is, as one clause. A node of which something else cannot be told is named only
/// where there is no other, and that is said. None: it can go somewhere, or nothing short of
/// another CPU or a change of the guest itself would help anywhere, or would lead no further than
/// to another node of which it cannot be told. Pure.
[[nodiscard]] std::optional<std::string> cheapest_change(const Placement& placement);

}  // namespace scout::migration
