// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "cluster/source/dump.h"

namespace scout::cluster {

/// What a rule must have in full before it may conclude that something does not exist.
enum class Input : std::uint8_t {
    nodes,
    vms,
    vmis,
    pods,
    migrations,
    claims,
    volumes,
    data_volumes,
    namespaces,
    kubevirt,
};
using Inputs = std::vector<Input>;

struct InputInfo {
    std::string_view kind;
    std::string_view text;  ///< completes "the input lacks"
};
[[nodiscard]] InputInfo input_info(Input input);

/// Says which inputs a dump has in full: the kind was listed, all of it was read, and no object
/// refers to one that is absent. Refers to the dump. For one thread.
class Coverage {
public:
    explicit Coverage(const Dump& dump) : dump_(&dump) {}

    [[nodiscard]] std::optional<Input> first_missing(const Inputs& needs) const;

private:
    const Dump* dump_;
    mutable std::map<Input, bool> covered_;
};

}  // namespace scout::cluster
