// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <vector>

#include "cluster/history/forecasts.h"
#include "cluster/history/migration_history.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/vmi.h"

namespace scout::aggregator {

/// Refers to `settings` and to the informers' objects, and copies none.
[[nodiscard]] inline cluster::Forecasts cached_forecasts(
    const cluster::Objects& settings, const std::vector<std::shared_ptr<const kube::Vmi>>& vmis,
    const std::vector<std::shared_ptr<const kube::Migration>>& migrations) {
    const auto plain = []<class T>(const std::vector<std::shared_ptr<T>>& objects) {
        std::vector<T*> out;
        out.reserve(objects.size());
        for (const auto& each : objects) {
            out.push_back(each.get());
        }
        return out;
    };
    return {settings, cluster::MigrationHistory(settings, plain(vmis), plain(migrations))};
}

}  // namespace scout::aggregator
