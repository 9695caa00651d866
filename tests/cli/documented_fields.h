// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>

#include <boost/json/fwd.hpp>

namespace scout::cli::test {

/// The keys that schemas/NAME.json requires at any depth, without those of the types it refers to.
[[nodiscard]] std::set<std::string> documented_fields(std::string_view name);

/// Adds the names of all fields in the value, except the keys of labels.
void add_fields(const boost::json::value& value, std::set<std::string>& fields);

}  // namespace scout::cli::test
