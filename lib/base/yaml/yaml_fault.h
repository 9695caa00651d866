// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

namespace scout {

/// Where and why a text is not valid YAML.
struct YamlFault {
    std::size_t line = 1;    ///< from 1
    std::size_t column = 0;  ///< in characters, from 0
    std::string problem;
};

}  // namespace scout
