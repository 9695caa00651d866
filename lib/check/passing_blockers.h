// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "check/evaluation.h"
#include "check/findings.h"
#include "rehearsal/rehearsal.h"

namespace scout::check {

/// "vmi/NAMESPACE/NAME", "pod/NAMESPACE/NAME", or the object that holds up the upgrade.
[[nodiscard]] std::string subject_of(const rehearsal::Blocker& blocker);

/// What blocks the drain only because nodes are restarting.
class PassingBlockers {
public:
    explicit PassingBlockers(const Evaluation& input);

    [[nodiscard]] bool contains(const std::string& subject) const {
        return evidence_.contains(subject);
    }
    /// A node may not return, so each subject is reported as unknown.
    void report(Findings& out) const;

private:
    std::vector<std::string> nodes_;
    std::map<std::string, std::vector<std::string>> evidence_;  ///< by subject
};

}  // namespace scout::check
