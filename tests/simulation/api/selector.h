// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "simulation/api/store.h"

namespace scout::simulation {

/// The objects that a list or a watch asks for.
class ApiSelector {
public:
    ApiSelector() = default;
    /// Understands `key=value` and `key in (a,b)`. Throws std::logic_error for other terms.
    ApiSelector(std::string ns, std::string_view labels, std::string_view fields);

    [[nodiscard]] bool matches(const ApiObject& object) const;

private:
    struct Term {
        std::string key;
        std::vector<std::string> values;
    };

    [[nodiscard]] static std::vector<Term> parse(std::string_view text);

    std::string ns_;
    std::vector<Term> labels_;
    std::vector<Term> fields_;
};

/// Removes the text up to and including the first separator, and returns the part before it.
std::string_view take_until(std::string_view& text, char separator);

}  // namespace scout::simulation
