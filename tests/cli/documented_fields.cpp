// SPDX-License-Identifier: Apache-2.0
#include "tests/cli/documented_fields.h"

#include <fstream>
#include <sstream>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "tests/support/test_data.h"

namespace scout::cli::test {
namespace {

void add_required_keys(const boost::json::object& schema, std::set<std::string>& keys) {
    if (const auto* items = schema.if_contains("items")) {
        add_required_keys(items->as_object(), keys);
    } else if (const auto* required = schema.if_contains("required")) {
        for (const auto& key : required->as_array()) {
            keys.emplace(key.as_string());
            add_required_keys(schema.at("properties").at(key.as_string()).as_object(), keys);
        }
    }
}

}  // namespace

std::set<std::string> documented_fields(std::string_view name) {
    const std::ifstream in(scout::test::source_root() / "schemas" / (std::string(name) + ".json"));
    std::ostringstream text;
    text << in.rdbuf();
    const auto schema = boost::json::parse(text.str());
    std::set<std::string> keys;
    add_required_keys(schema.as_object(), keys);
    return keys;
}

void add_fields(const boost::json::value& value, std::set<std::string>& fields) {
    if (const auto* object = value.if_object()) {
        for (const auto& member : *object) {
            const std::string name(member.key());
            fields.insert(name);
            if (name != "labels") {
                add_fields(member.value(), fields);
            }
        }
    } else if (const auto* array = value.if_array()) {
        for (const auto& each : *array) {
            add_fields(each, fields);
        }
    }
}

}  // namespace scout::cli::test
