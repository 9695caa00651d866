// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace scout::test {

/// The size of a slow test, such as its number of random rounds. Optimised builds, which tools/full
/// tests, use `full`. The others use `reduced`.
template <typename Number>
[[nodiscard]] constexpr Number size_for_build([[maybe_unused]] Number full,
                                              [[maybe_unused]] Number reduced) {
#ifdef NDEBUG
    return full;
#else
    return reduced;
#endif
}

}  // namespace scout::test
