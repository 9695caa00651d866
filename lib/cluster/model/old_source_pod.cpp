// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/old_source_pod.h"

#include <chrono>
#include <string_view>

#include "cluster/model/objects.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"

namespace scout::cluster {

bool is_about_to_end(const Objects& objects, const kube::Vmi& vmi, std::string_view pod,
                     std::string_view node) {
    constexpr std::chrono::minutes overdue_after{5};
    // The moment of a dump is its latest heartbeat, which can be this much too early.
    constexpr std::chrono::minutes heartbeat_lag{10};
    const auto& last = vmi.migration;
    if (!last || !last->completed || !last->end || vmi.node == node) {
        return false;
    }
    // The source pod ends after a success, and the target pod after a failure.
    const auto& left_pod = last->failed ? last->target_pod : last->source_pod;
    const auto& left_node = last->failed ? last->target_node : last->source_node;
    if (left_pod.empty() ? left_node != node : left_pod != pod) {
        return false;
    }
    const auto age = objects.moment - *last->end;
    if (age > overdue_after || age < -heartbeat_lag) {
        return false;
    }
    const auto source = find_node(objects, node);
    const auto* ready = source ? kube::find_condition((*source)->conditions, "Ready") : nullptr;
    return ready == nullptr || kube::is_true(ready);
}

}  // namespace scout::cluster
