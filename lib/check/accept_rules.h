// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "assess/codes.h"
#include "base/clock.h"
#include "base/result.h"

/// Which findings users accept. docs/reference/check.md describes both formats.
namespace scout::check {

inline constexpr std::string_view accept_annotation = "virt-scout.io/accept";

struct AcceptRule {
    assess::Code code = assess::Code::drain_blocked;
    std::string cause = {};    ///< empty: any
    std::string subject = {};  ///< as stable_subject() gives it; `*` matches any text
    std::string reason = {};
    std::optional<std::string> until = {};  ///< as the file has it
    bool has_expired = false;
    std::string place = {};  ///< "FILE:LINE"; empty for an annotation
};

struct AcceptRules {
    std::vector<AcceptRule> from_files = {};
    bool use_annotations = false;
};

/// A rule with the code and the cause of "CODE[/CAUSE]". Errors: invalid.
[[nodiscard]] Result<AcceptRule> parse_accepted_finding(std::string_view text);

/// One rule for each subject of each entry. `name` is the file's. Errors: invalid, with the line.
[[nodiscard]] Result<std::vector<AcceptRule>> parse_accept_file(std::string_view text,
                                                                std::string_view name,
                                                                WallTime now);

}  // namespace scout::check
