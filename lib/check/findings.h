// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "check/acceptor.h"
#include "check/check.h"
#include "check/evaluation.h"
#include "check/finding_keys.h"
#include "check/report.h"
#include "check/roots.h"
#include "cluster/source/coverage.h"

namespace scout::check {

using assess::Problem;

/// Groups problems by code and cause. Refers to its arguments.
class Findings {
public:
    Findings(const Evaluation& input, const Options& options)
        : input_(&input),
          options_(&options),
          roots_(input),
          coverage_(input.dump),
          acceptor_(input, options.accept) {}

    [[nodiscard]] const Roots& roots() const { return roots_; }

    /// An empty `subject` is the whole cluster. A namespaced one is skipped outside Evaluation::ns.
    /// An effect is only counted with its root. A problem without advice gets that of its remedy.
    /// One whose inputs are missing is reported as not checked. An accepted one is set aside.
    void add(Problem problem, const std::string& subject = {});
    void add_vm(Problem problem, const std::string& vmi) { add(std::move(problem), "vmi/" + vmi); }

    /// Whether the VM has a problem with this code, shown or not.
    [[nodiscard]] bool has(Code code, const std::string& vmi) const;

    /// Whether a subject passes Evaluation::ns. One without a namespace always does.
    [[nodiscard]] bool is_in_namespace(std::string_view subject) const;

    [[nodiscard]] Report take_report(Topic topic);

private:
    struct Group {
        std::string summary;
        std::vector<Detail> details;
        std::set<std::string> subjects;
        std::set<std::string> affected;
    };

    void add_to_group(Problem problem, const std::string& subject);
    [[nodiscard]] bool is_selected(const Problem& problem) const;
    /// Null unless the problem's root is reported, and is at least as severe.
    [[nodiscard]] const Problem* reported_root(const Problem& problem) const;
    [[nodiscard]] Finding finding_of(Code code, const std::string& cause, Group group) const;

    const Evaluation* input_;
    const Options* options_;
    Roots roots_;
    cluster::Coverage coverage_;
    Acceptor acceptor_;
    std::map<std::pair<Code, std::string>, Group> groups_;
    std::map<Code, std::set<std::string>> subjects_;
    bool hides_unknown_ = false;
};

/// Sets the text and the fix that the finding's details have in common.
void summarize(Finding& finding, Code code, const Evaluation& input);

void find_missing_input(const Evaluation& input, Findings& out);
void find_assessed_problems(const Evaluation& input, Findings& out);
/// Drains, targets and failover.
void find_drain_problems(const Evaluation& input, Findings& out);
/// VMs whose migrations would time out.
void find_not_converging(const Evaluation& input, Findings& out);
/// What the rehearsals could not check, unless a failing migration explains it.
void find_drain_unknowns(const Evaluation& input, Findings& out);
/// Failing migrations and protection. It skips the VMs that the two above explain.
void find_vm_problems(const Evaluation& input, Findings& out);
/// Pressure, launchers' memory and labels.
void find_node_problems(const Evaluation& input, Findings& out);
/// The claims that disk moves have left behind.
void find_old_claims(const Evaluation& input, Findings& out);

/// Gives the problem the fix of reading more input.
[[nodiscard]] Problem with_complete_input(const Evaluation& input, Problem problem);

/// Whether a finding already says that the VM does not leave its node by migration.
[[nodiscard]] bool is_known_to_stay(const Findings& findings, const std::string& vmi);

}  // namespace scout::check
