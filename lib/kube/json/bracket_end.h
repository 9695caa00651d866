// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string_view>

namespace scout::kube {

/// The offset after the first bracket, from `at` on, that leaves no bracket open; npos if there is
/// none. Brackets within JSON strings do not count. Nothing else of the syntax is checked.
[[nodiscard]] std::size_t bracket_end(std::string_view text, std::size_t at) noexcept;

}  // namespace scout::kube
