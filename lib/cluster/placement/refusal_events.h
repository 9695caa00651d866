// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/history/migration_history.h"
#include "cluster/model/objects.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/records.h"
#include "kube/kubevirt/vmi.h"

namespace scout::cluster {

/// The Events that report that the API server refused a migration or its target pod. Refers to the
/// objects.
class RefusalEvents {
public:
    explicit RefusalEvents(const Objects& objects);
    explicit RefusalEvents(const Objects&& objects) = delete;

    /// Null if there is none, or if an attempt has got further since.
    [[nodiscard]] const kube::SeenEvent* latest(const kube::Vmi& vmi,
                                                const MigrationHistory& history) const;

private:
    struct OfVmi {
        std::vector<const kube::Migration*> migrations;
        std::vector<const kube::SeenEvent*> events;
    };

    std::map<std::pair<std::string_view, std::string_view>, OfVmi> by_name_;
};

}  // namespace scout::cluster
