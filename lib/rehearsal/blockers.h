// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "rehearsal/rehearsal.h"
#include "rehearsal/state.h"

namespace scout::rehearsal {

/// Why no open node accepts the workload's next pod now, and the smallest change after which one
/// does. The fix is empty if none is known. `source` is the node that it leaves.
[[nodiscard]] Blocker explain_no_node(const State& state, std::size_t workload, std::size_t source);

/// The first reason of one node, after the node's name.
[[nodiscard]] std::string explain_node(const State& state, std::size_t workload, std::size_t node);

/// Collects what is not known, and lists the VMs or pods that have the same reason together.
class Unknowns {
public:
    void add(const std::string& subject, const std::string& reason);
    [[nodiscard]] std::map<std::string, std::vector<std::string>> by_subject() const;
    void append_to(std::vector<std::string>& sentences) const;

private:
    std::map<std::string, std::set<std::string>> subjects_;  ///< by reason
};

/// `blocks` outweighs `unknown`, which outweighs `completes`.
[[nodiscard]] inline Verdict worse(Verdict a, Verdict b) {
    return a == Verdict::blocks || b == Verdict::completes ? a : b;
}

}  // namespace scout::rehearsal
