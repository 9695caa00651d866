// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "aggregator/runtime/cluster_objects.h"
#include "cluster/evacuation/source_pod.h"
#include "kube/kubevirt/vmi.h"
#include "kube/watch/informer.h"
#include "kube/watch/reflector.h"

namespace scout::aggregator {

template <class T>
[[nodiscard]] bool is_up_to_date(const kube::Informer<T>& informer) {
    return informer.synced() && informer.reflector().state() == kube::ReflectorState::watching;
}

/// The state of the VMI's last migration, as far as the informers are up to date.
[[nodiscard]] inline cluster::LastMigration last_migration(const ClusterObjects& objects,
                                                           const kube::Vmi& vmi) {
    cluster::LastMigration last;
    if (!vmi.migration) {
        return last;
    }
    const auto& uid = vmi.migration->uid;
    // A stale cache may lack the target pod, so only its final phase shows that it has ended.
    const auto target =
        objects.launchers.find(vmi.meta.space.view(), vmi.migration->target_pod.view());
    last.target_runs = target == nullptr || !target->is_final();

    // Caches that have missed the hand-off may also lack the migration.
    const auto cached = objects.vmis.find_uid(vmi.meta.uid);
    if (cached == nullptr || !is_up_to_date(objects.migrations)) {
        return last;
    }
    if (const auto& seen = cached->migration; seen && seen->uid == uid) {
        const auto object = objects.migrations.find_uid(uid);
        last.unfinished = object != nullptr && !object->is_final();
    }
    return last;
}

}  // namespace scout::aggregator
