// SPDX-License-Identifier: Apache-2.0
// The peers of dump_numbers.py: each reads a file with a library alone and does nothing with it.
#include <cstdio>
#include <string_view>

#include <simdjson.h>
#include <yaml.h>

namespace {

bool scan_yaml(const char* path) {
    std::FILE* const file = std::fopen(path, "rb");
    if (file == nullptr) {
        return false;
    }
    yaml_parser_t parser;
    yaml_parser_initialize(&parser);
    yaml_parser_set_input_file(&parser, file);
    bool ended = false;
    for (yaml_token_t token; !ended && yaml_parser_scan(&parser, &token) != 0;) {
        ended = token.type == YAML_STREAM_END_TOKEN;
        yaml_token_delete(&token);
    }
    yaml_parser_delete(&parser);
    std::fclose(file);
    return ended;
}

bool parse_json(const char* path) {
    simdjson::dom::parser parser;
    return parser.load(path).error() == simdjson::SUCCESS;
}

}  // namespace

int main(int count, char** words) {
    const std::string_view peer = count == 3 ? words[1] : "";
    if (peer == "libyaml-scan") {
        return scan_yaml(words[2]) ? 0 : 1;
    }
    if (peer == "simdjson-parse") {
        return parse_json(words[2]) ? 0 : 1;
    }
    std::fputs("usage: dump_peer libyaml-scan|simdjson-parse FILE\n", stderr);
    return 2;
}
