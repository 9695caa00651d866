// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <boost/json/value.hpp>

#include "cli/output/answers.h"
#include "cli/output/style.h"

namespace scout::cli {

/// The caveat for a document that is only a <cpu> element.
inline constexpr const char* bare_cpu_assumption =
    "the document is only a <cpu> element, so its features are taken as what the hypervisor "
    "supports";

[[nodiscard]] boost::json::value profile_json(const ProfileAnswer& answer);
[[nodiscard]] std::string profile_text(const ProfileAnswer& answer, const TableStyle& style);

/// What a CPU comparison assumed and, with -o wide, which CPU map it used.
[[nodiscard]] std::string cpu_basis_lines(const std::string& map, bool assumed,
                                          const TableStyle& style);

}  // namespace scout::cli
