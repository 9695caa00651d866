// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <unordered_map>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "check/evaluation.h"

namespace scout::check {

/// Finds the assessed problem that explains another. Each function that returns a subject's id
/// returns an empty one if there is none. Refers to the input.
class Roots {
public:
    explicit Roots(const Evaluation& input);

    struct Root {
        std::string_view subject;
        const assess::Problem* problem = nullptr;
    };

    /// The most harmful problem of the subject, or of its own root. The problem may be null.
    [[nodiscard]] Root root_of(std::string_view subject) const;
    [[nodiscard]] const assess::Problem* problem_of(std::string_view subject) const {
        return root_of(subject).problem;
    }

    /// The node's id, if it is lost or not ready.
    [[nodiscard]] std::string lost_node(std::string_view node) const;
    /// The node's id, if it has any problem.
    [[nodiscard]] std::string of_node(std::string_view node) const;
    /// The lost node of a VM or a pod, which is named NAMESPACE/NAME.
    [[nodiscard]] std::string lost_node_of(const std::string& name) const;
    /// The same, or else the root of one of the VM's problems, or a virt-controller that is down.
    [[nodiscard]] std::string of_workload(const std::string& name) const;
    /// The first subject that has a problem with this code.
    [[nodiscard]] std::string with_code(assess::Code code) const;

private:
    [[nodiscard]] const assess::Subject* find(std::string_view id) const;

    std::unordered_map<std::string_view, const assess::Subject*> troubled_;  ///< by id
    std::unordered_map<assess::Code, std::string_view> first_;
    std::unordered_map<std::string, std::string> lost_pods_;  ///< their nodes' ids
};

}  // namespace scout::check
