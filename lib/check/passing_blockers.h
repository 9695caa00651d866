// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "assess/assessment.h"
#include "check/evaluation.h"
#include "rehearsal/rehearsal.h"

namespace scout::check {

/// "vmi/NAMESPACE/NAME", "pod/NAMESPACE/NAME", or the object that holds up the upgrade.
[[nodiscard]] std::string subject_of(const rehearsal::Blocker& blocker);

/// What blocks the drain only because nodes are restarting. It rehearses the drain a second time,
/// with those nodes ready.
class PassingBlockers {
public:
    explicit PassingBlockers(const Evaluation& input);

    [[nodiscard]] bool contains(const std::string& subject) const {
        return subjects_.contains(subject);
    }
    /// A node may not return, so the answer for each subject is unknown.
    [[nodiscard]] assess::Problem problem(std::vector<std::string> evidence) const;

private:
    std::vector<std::string> nodes_;
    std::set<std::string> subjects_;
};

}  // namespace scout::check
