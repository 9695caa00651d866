// SPDX-License-Identifier: Apache-2.0
// Records YAML events, to compare the block parser with libyaml.
#pragma once

#include <string>
#include <vector>

#include "base/yaml/yaml_events.h"

namespace scout::cluster::yaml_test {

inline std::string text_of(const yaml_char_t* text) {
    return text == nullptr ? "" : reinterpret_cast<const char*>(text);
}

/// What the JSON writer uses of an event.
inline std::string describe(const yaml_event_t& event) {
    const auto& data = event.data;
    switch (event.type) {
        case YAML_SCALAR_EVENT:
            return text_of(data.scalar.anchor) + text_of(data.scalar.tag) +
                   (data.scalar.style == YAML_PLAIN_SCALAR_STYLE ? "=" : "'") +
                   std::string{reinterpret_cast<const char*>(data.scalar.value),
                               data.scalar.length};
        case YAML_ALIAS_EVENT:
            return "*" + text_of(data.alias.anchor);
        case YAML_MAPPING_START_EVENT:
            return "{" + text_of(data.mapping_start.anchor);
        case YAML_SEQUENCE_START_EVENT:
            return "[" + text_of(data.sequence_start.anchor);
        case YAML_MAPPING_END_EVENT:
        case YAML_SEQUENCE_END_EVENT:
            return "end";
        default:
            return "";
    }
}

/// The events of each document that is not empty.
struct Documents {
    std::vector<std::vector<std::string>> complete;
    std::vector<std::string> open;

    YamlEventSink sink() {
        return [this](const yaml_event_t& event) {
            if (event.type == YAML_DOCUMENT_END_EVENT) {
                if (open != std::vector<std::string>{"="}) {
                    complete.push_back(open);
                }
                open.clear();
            } else if (const auto text = describe(event); !text.empty()) {
                open.push_back(text);
            }
            return true;
        };
    }
};

}  // namespace scout::cluster::yaml_test
