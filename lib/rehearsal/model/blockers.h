// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "rehearsal/model/state.h"
#include "rehearsal/rehearsal.h"

namespace scout::rehearsal {

inline constexpr std::string_view hostname_label = "kubernetes.io/hostname";

/// Whether the VM's required node affinity names its node, and nothing else.
[[nodiscard]] bool has_pinning_affinity(const Model& model, const Workload& vm);

/// The main cause among the VM's obstacles. Without any, it is the VM's eviction strategy.
[[nodiscard]] std::string obstacle_cause(const Workload& vm);

/// Why no open node accepts the workload's next pod now. add_fixes() completes the fix. `source` is
/// the node that it leaves.
[[nodiscard]] Blocker explain_no_node(const State& state, std::size_t workload, std::size_t source);

/// The first reason of one node, after the node's name.
[[nodiscard]] std::string explain_node(const State& state, std::size_t workload, std::size_t node);

/// Collects what is not known, and lists the VMs or pods that have the same reason together.
class Unknowns {
public:
    void add(const std::string& subject, const std::string& reason);
    [[nodiscard]] std::map<std::string, std::vector<std::string>> by_subject() const;
    void append_to(std::vector<std::string>& sentences, UnknownSubjects* subjects = nullptr) const;

private:
    std::map<std::string, std::set<std::string>> subjects_;  ///< by reason
};

/// `blocks` outweighs `unknown`, which outweighs `completes`.
[[nodiscard]] inline Verdict worse(Verdict a, Verdict b) {
    return a == Verdict::blocks || b == Verdict::completes ? a : b;
}

}  // namespace scout::rehearsal
