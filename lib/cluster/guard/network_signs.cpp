// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/network_signs.h"

#include <fmt/format.h>

#include "cluster/guard/subject.h"
#include "cluster/history/migration_history.h"
#include "cluster/model/find_vmi.h"

namespace scout::cluster::guarding {

NetworkSigns find_network_signs(const Objects& objects) {
    NetworkSigns out;
    const MigrationHistory history(objects);
    for (const auto& each : history.all()) {
        if (each.vmi == nullptr || !history.is_recent(each)) {
            continue;
        }
        if (each.broken_network) {
            out[each.vmi] = fmt::format("A migration of {} lost its connection or hung.",
                                        full_name(each.vmi->meta));
        } else if (each.outcome == Attempt::Outcome::succeeded ||
                   each.outcome == Attempt::Outcome::timed_out) {
            out.erase(each.vmi);
        }
    }
    for (const auto& vmi : objects.vmis) {
        if (is_migrating(&vmi) && is_running(vmi) && hangs_beyond_timeout(objects, vmi)) {
            out[&vmi] =
                fmt::format("The migration of {} hangs beyond its timeout.", full_name(vmi.meta));
        }
    }
    return out;
}

}  // namespace scout::cluster::guarding
