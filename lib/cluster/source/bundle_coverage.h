// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/source/dump.h"

namespace scout::cluster {

/// Finds what a Harvester support bundle or a must-gather does not collect.
class BundleCoverage {
public:
    /// `place` names the file that an object is in.
    void add(std::string_view place, std::string_view kind, std::string_view name);

    /// The VMIs that may be missing. The namespaces of the platform itself do not count.
    [[nodiscard]] std::optional<LeftOut> left_out() const;

    /// Whether all pods come from a must-gather, which collects them from a few namespaces.
    [[nodiscard]] bool has_partial_pods() const { return is_must_gather_ && !has_other_pods_; }

private:
    bool is_must_gather_ = false;
    bool has_other_pods_ = false;
    std::set<std::string, std::less<>> listed_;
    std::set<std::string, std::less<>> collected_;
};

}  // namespace scout::cluster
