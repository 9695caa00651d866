// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

namespace scout::rehearsal {

/// A time that the user has given: "90 s", "5 min", "4 h", "2 h 30 min".
[[nodiscard]] std::string exact_time_text(std::int64_t seconds);

/// A forecast, rounded up: to a minute from 2 minutes on, and to 5 minutes from 2 hours on.
[[nodiscard]] std::string estimate_text(std::int64_t seconds);

}  // namespace scout::rehearsal
