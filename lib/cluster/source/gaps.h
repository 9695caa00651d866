// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/source/dump.h"

/// Finds the objects that a query needs and that its input does not provide.
namespace scout::cluster {

/// Which answers further objects of a kind could change.
enum class Affects : std::uint8_t {
    yes,  ///< they can only add obstacles or findings
    no,   ///< they can only add places to go
    both,
};

struct NeededKind {
    std::string_view kind;
    /// A cluster always has such objects, so an input without any is incomplete.
    bool required = false;
    Affects affects = Affects::yes;
};

/// The input of one query.
struct Needs {
    std::vector<NeededKind> kinds;
    std::string vm;    ///< NAME or NAMESPACE/NAME; empty if the query is about several VMs
    std::string node;  ///< the node whose VMs the query is about; empty for all nodes
};

struct Gap {
    std::string kind;  ///< empty for a file that could hold any kind
    Loss cause = Loss::missing;
    Affects affects = Affects::yes;
    std::string text;
};

/// One gap for each kind and cause. An object also counts as missing if another one refers to it.
[[nodiscard]] std::vector<Gap> find_gaps(const Dump& dump, const Needs& needs);

/// Whether files have a ready virt-handler without its node, or a single node and no virt-handler
/// that could show other nodes.
[[nodiscard]] bool has_only_some_nodes(const Dump& dump);

/// What an answer assumes about needed kinds that the input lacks, where that is not a gap.
[[nodiscard]] std::vector<std::string> find_assumptions(const Dump& dump, const Needs& needs);

}  // namespace scout::cluster
