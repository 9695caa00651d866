// SPDX-License-Identifier: Apache-2.0
#include "cli/output/advice_parts.h"

#include <string>
#include <string_view>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/text/described_json.h"
#include "cli/output/text.h"
#include "migration/remedy/advice.h"

namespace scout::cli {

void add_advice_keys(boost::json::object& object, const remedy::Advice& advice) {
    // Advice quotes names and messages, which may hold any bytes.
    const auto all = boost::json::parse(
        valid_utf8(boost::json::serialize(described::write(advice, described::Empty::keep))));
    for (const auto* key : {"commands", "actions", "cost", "risks"}) {
        object[key] = all.at(key);
    }
}

std::string fix_label(std::string_view cost, std::string_view title) {
    return cost.empty() ? fmt::format("{}: ", title) : fmt::format("{} ({}): ", title, cost);
}

std::string fix_with_command(const remedy::Advice& advice) {
    if (advice.commands.empty()) {
        return advice.fix;
    }
    const auto& first = advice.commands.front();
    const bool inspects = advice.actions.back().type == "inspect";
    return fmt::format("{}; {}run: {}", advice.fix, inspects ? "for details, " : "", first);
}

}  // namespace scout::cli
