// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "cli/diagnosis/why_answers.h"

namespace scout::cli {

/// What became of a VM's guest.
enum class GuestOutcome : std::uint8_t { survived, restarted, down };
[[nodiscard]] std::string_view to_string(GuestOutcome outcome);

/// Returns nothing if the guest was not stopped, its stop is not over, or the input does not tell.
[[nodiscard]] std::optional<GuestOutcome> outcome_of(const VmWhy& answer);

}  // namespace scout::cli
