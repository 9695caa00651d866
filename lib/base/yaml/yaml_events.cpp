// SPDX-License-Identifier: Apache-2.0
#include "base/yaml/yaml_events.h"

#include <algorithm>
#include <memory>
#include <string>

namespace scout {
namespace {

YamlFault parser_fault(const yaml_parser_t& parser, std::string_view text) {
    // The reader, which checks the characters, gives an offset instead of a line.
    const auto line = parser.error == YAML_READER_ERROR
                          ? static_cast<std::size_t>(
                                std::ranges::count(text.substr(0, parser.problem_offset), '\n'))
                          : parser.problem_mark.line;
    std::string why = parser.problem == nullptr ? "out of memory" : parser.problem;
    if (parser.context != nullptr) {
        why.append(" ").append(parser.context);
    }
    return {.line = line + 1, .column = parser.problem_mark.column, .problem = why};
}

}  // namespace

std::optional<YamlFault> find_yaml_fault(std::string_view text, const YamlEventSink& sink) {
    if (text.empty()) {
        return std::nullopt;
    }
    yaml_parser_t parser;
    if (yaml_parser_initialize(&parser) == 0) {
        return YamlFault{.problem = "out of memory"};
    }
    const std::unique_ptr<yaml_parser_t, decltype(&yaml_parser_delete)> owner{&parser,
                                                                              &yaml_parser_delete};
    yaml_parser_set_input_string(&parser, reinterpret_cast<const unsigned char*>(&text.front()),
                                 text.size());
    for (bool goes_on = true; goes_on;) {
        yaml_event_t event;
        if (yaml_parser_parse(&parser, &event) == 0) {
            return parser_fault(parser, text);
        }
        goes_on = sink(event) && event.type != YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
    }
    return std::nullopt;
}

Status parse_yaml_events(std::string_view text, std::size_t first_line, const YamlEventSink& sink) {
    if (const auto fault = find_yaml_fault(text, sink)) {
        return fail(Errc::invalid, "line " + std::to_string(fault->line - 1 + first_line) +
                                       ": expected YAML: " + fault->problem);
    }
    return {};
}

}  // namespace scout
