// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "cluster/source/dump.h"

namespace scout::cluster {

/// Finds what a Harvester support bundle, a must-gather or a dump of one namespace does not
/// collect.
class BundleCoverage {
public:
    /// `place` names the file that an object is in.
    void add(std::string_view place, std::string_view kind, std::string_view ns,
             std::string_view name);
    void add_running_vm() { has_running_vm_ = true; }

    /// The VMIs that may be missing. The namespaces of the platform itself do not count.
    [[nodiscard]] std::optional<LeftOut> left_out() const;

    /// A must-gather collects the pods of a few namespaces. Pods from other files complete it only
    /// if they span namespaces, as those of a whole cluster do.
    [[nodiscard]] bool has_partial_pods() const {
        return is_must_gather_ && extra_pod_namespaces_.size() < 2;
    }
    /// For an input without VMIs: whether it shows that their launcher pods may be absent too.
    [[nodiscard]] bool may_lack_launchers() const;

private:
    bool is_must_gather_ = false;
    bool has_running_vm_ = false;
    std::string kubevirt_namespace_;
    std::set<std::string, std::less<>> pod_namespaces_;
    std::set<std::string, std::less<>> extra_pod_namespaces_;  ///< outside the must-gather
    std::set<std::string, std::less<>> listed_;
    std::set<std::string, std::less<>> collected_;
};

}  // namespace scout::cluster
