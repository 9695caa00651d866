// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

#include "assess/codes.h"
#include "check/input.h"
#include "check/report.h"

namespace scout::check {

/// A finding without its subjects. Equal problems are grouped.
struct Problem {
    Code code = Code::not_checked;
    std::string text;
    std::string fix = {};
    /// The scoutctl command that shows details. It gets the first subject's name as its argument.
    std::string_view command = {};
};

/// Collects findings. Refers to the input.
class Findings {
public:
    explicit Findings(const Input& input) : input_(&input) {}

    /// A problem of the whole cluster.
    void add(const Problem& problem);
    /// `name` is NAMESPACE/NAME for a VM or a pod, which is skipped outside Input::ns.
    void add(const Problem& problem, std::string_view kind, const std::string& name);
    void add_vm(const Problem& problem, const std::string& vmi) { add(problem, "vmi", vmi); }

    /// Whether a finding with this code names the VM.
    [[nodiscard]] bool has(Code code, const std::string& vmi) const;

    [[nodiscard]] Report report() const;

private:
    const Input* input_;
    /// Subjects by code, text, fix and command.
    std::map<std::tuple<Code, std::string, std::string, std::string_view>, std::set<std::string>>
        groups_;
    std::map<Code, std::set<std::string>> subjects_;
};

/// The problems of the assessment, without those that are effects of another.
void find_assessed_problems(const Input& input, Findings& out);
/// Migrations, drains, failover and protection.
void find_vm_problems(const Input& input, Findings& out);
/// Pressure, launchers' memory and labels.
void find_node_problems(const Input& input, Findings& out);

}  // namespace scout::check
