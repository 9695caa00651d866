// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string_view>

#include <yaml.h>

#include "base/result.h"
#include "base/yaml/yaml_fault.h"

namespace scout {

/// Takes one event, which is valid during the call. False stops the parser.
using YamlEventSink = std::function<bool(const yaml_event_t&)>;

/// Parses the text with libyaml. Nothing if it is valid as far as the sink has read it.
[[nodiscard]] std::optional<YamlFault> find_yaml_fault(std::string_view text,
                                                       const YamlEventSink& sink);

/// The same with a message. Errors: invalid, with the line counted from `first_line`.
[[nodiscard]] Status parse_yaml_events(std::string_view text, std::size_t first_line,
                                       const YamlEventSink& sink);

}  // namespace scout
