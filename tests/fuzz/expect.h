// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdlib>

namespace scout::fuzz {

/// Aborts if the condition is false, so that libFuzzer saves the input.
inline void expect(bool condition) {
    if (!condition) {
        std::abort();
    }
}

/// Checks that a parser which rejects its input says why.
template <class Parsed>
void expect_value_or_message(const Parsed& parsed) {
    expect(parsed.has_value() || !parsed.error().message.empty());
}

}  // namespace scout::fuzz
