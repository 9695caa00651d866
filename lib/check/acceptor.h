// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "check/accept_rules.h"
#include "check/evaluation.h"
#include "check/finding_keys.h"
#include "check/report.h"

namespace scout::check {

/// Matches problems with the accept files and the VMs' annotations. Refers to the input.
class Acceptor {
public:
    Acceptor(const Evaluation& input, const AcceptRules& rules);

    [[nodiscard]] bool accepts(const assess::Problem& problem, std::string_view subject) const;

    /// The same, and remembers the matching rules. A selected problem is listed as accepted.
    [[nodiscard]] bool take(const assess::Problem& problem, const std::string& subject,
                            bool is_selected);

    [[nodiscard]] std::vector<Accepted> take_accepted();

    /// Call it after the last problem. It leaves out rules that this check could not have matched.
    [[nodiscard]] std::vector<UnusedAccept> unused(Topic topic) const;

private:
    void add(AcceptRule rule);
    void add_annotation(std::string_view value, const std::string& subject);
    /// Indexes of the rules that are in force, in order.
    [[nodiscard]] std::vector<std::size_t> matches(const assess::Problem& problem,
                                                   std::string_view subject) const;
    [[nodiscard]] bool could_have_matched(const AcceptRule& rule, Topic topic) const;

    const Evaluation* input_;
    std::vector<AcceptRule> rules_;
    std::multimap<std::string, std::size_t> by_subject_;
    std::vector<std::size_t> patterns_;
    std::set<std::size_t> used_;
    std::vector<UnusedAccept> invalid_;
    std::map<std::tuple<assess::Code, std::string, std::string>, Accepted> accepted_;
};

}  // namespace scout::check
