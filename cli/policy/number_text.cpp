// SPDX-License-Identifier: Apache-2.0
#include "cli/output/number_text.h"

#include <type_traits>
#include <variant>

#include <boost/json/serialize.hpp>

#include "cli/output/json_parts.h"
#include "cli/output/text.h"

namespace scout::cli {

boost::json::value json_value(const cluster::NumberInForce& number) {
    return std::visit(
        [](const auto& value) -> boost::json::value {
            using Value = std::decay_t<decltype(value)>;
            if constexpr (std::is_same_v<Value, std::monostate>) {
                return nullptr;
            } else if constexpr (std::is_same_v<Value, std::string>) {
                return json_text(value);
            } else {
                return value;
            }
        },
        number.value);
}

std::string value_text(const cluster::NumberInForce& number) {
    if (std::holds_alternative<std::monostate>(number.value)) {
        return number.name == "bandwidthMiBps"             ? "no limit"
               : number.name == "completionTimeoutSeconds" ? "unknown"
                                                           : "pod network";
    }
    const auto value = json_value(number);
    return value.is_string() ? shown(std::string{value.get_string()})
                             : boost::json::serialize(value);
}

}  // namespace scout::cli
