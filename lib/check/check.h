// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "assess/codes.h"
#include "check/accept_rules.h"
#include "check/evaluation.h"
#include "check/report.h"

namespace scout::check {

struct Options {
    // Empty selects all. Missing input is always reported, and so is a selected effect of a root
    // that is not selected.
    std::set<Code> codes = {};
    std::set<std::string> causes = {};
    bool with_details = true;  ///< false keeps one detail of each finding, without its fix
    AcceptRules accept = {};
    bool lists_effects = false;  ///< reports an effect under its own code, not with its root

    [[nodiscard]] bool selects(Code code, const std::string& cause) const {
        return code == Code::missing_input || ((codes.empty() || codes.contains(code)) &&
                                               (causes.empty() || causes.contains(cause)));
    }
};

/// Turns the answers into problems, groups them by code and cause, and ranks them by harm. Pure.
[[nodiscard]] Report examine(const Evaluation& input, const Options& options = {});

/// "3 VMs and 1 node"
[[nodiscard]] std::string count_subjects_text(const std::vector<std::string>& subjects);

/// How many different subjects have this code. The whole cluster counts as one.
[[nodiscard]] std::size_t count_subjects(const Report& report, Code code);

}  // namespace scout::check
