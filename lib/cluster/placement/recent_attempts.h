// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/model/objects.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/records.h"
#include "kube/kubevirt/vmi.h"

namespace scout::cluster {

/// What the latest attempts to migrate a VMI say against the next one, whatever its target is.
/// Refers to the objects. Each result is one clause, or empty if there is nothing against it.
class RecentAttempts {
public:
    explicit RecentAttempts(const Objects& objects);
    explicit RecentAttempts(const Objects&& objects) = delete;

    /// Several migrations have failed since the last success. Cancelled ones do not count.
    [[nodiscard]] std::string repeated_failures(const kube::Vmi& vmi) const;
    /// An Event reports that the API server refused a migration or its target pod, and no attempt
    /// has got further since.
    [[nodiscard]] std::string refusal(const kube::Vmi& vmi) const;

private:
    struct OfVmi {
        std::vector<const kube::Migration*> migrations;
        std::vector<const kube::SeenEvent*> events;
    };

    [[nodiscard]] const OfVmi* find(const kube::Vmi& vmi) const;

    std::map<std::pair<std::string_view, std::string_view>, OfVmi> by_name_;
};

}  // namespace scout::cluster
