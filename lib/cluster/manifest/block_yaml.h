// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "base/yaml/yaml_events.h"

namespace scout::cluster {

/// A faster source of libyaml's node and document-end events, for block-style YAML as kubectl
/// prints it. It reads only "- " and "key: value" with a simple value on one line, and passes every
/// other entry to libyaml. False if the sink stopped it or the text has another structure, or an
/// error; the caller then starts again with parse_yaml_events().
[[nodiscard]] bool parse_block_yaml(std::string_view text, const YamlEventSink& sink);

}  // namespace scout::cluster
