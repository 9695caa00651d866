// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/source/dump.h"

namespace scout::cluster {

/// Finds the namespaces that a Harvester support bundle lists but does not collect objects from.
class BundleCoverage {
public:
    /// `place` names the file that an object is in.
    void add(std::string_view place, std::string_view kind, std::string_view name);

    /// The VMIs that may be missing. The namespaces of the platform itself do not count.
    [[nodiscard]] std::optional<LeftOut> left_out() const;

private:
    std::set<std::string, std::less<>> listed_;
    std::set<std::string, std::less<>> collected_;
};

}  // namespace scout::cluster
