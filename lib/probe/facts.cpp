// SPDX-License-Identifier: Apache-2.0
#include "probe/facts.h"

#include <array>
#include <cstddef>

namespace scout::probe {

std::string_view to_string(Reach reach) noexcept {
    constexpr std::array words{"untried", "open",   "refused",    "filtered",
                               "reset",   "silent", "unroutable", "unresolved"};
    return words[static_cast<std::size_t>(reach)];
}

}  // namespace scout::probe
