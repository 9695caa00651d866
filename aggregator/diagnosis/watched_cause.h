// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>

#include "base/async/task.h"
#include "cluster/model/told_events.h"
#include "cluster/source/records.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/node.h"
#include "kube/watch/informer.h"
#include "migration/diagnosis/cause.h"

/// What ends a launcher, by the objects that informers keep. Loop thread.
namespace scout::aggregator {

struct WatchedObjects {
    const kube::Informer<kube::Node>& nodes;
    const kube::Informer<kube::Vmi>& vmis;
};

/// The launcher, its VMI and its node, as far as they are there. Either may be null.
[[nodiscard]] cluster::Records records_around(const WatchedObjects& objects,
                                              const kube::LauncherPod* pod, const kube::Vmi* vmi);

/// Adds the Events of the launcher, the VMI and the node of such records. `limit` is for each of
/// the three lists. The reader and the records must outlive the call. Errors: those of a list.
[[nodiscard]] Task<Status> read_cause_events(cluster::ToldEvents* reader, cluster::Records* records,
                                             std::chrono::milliseconds limit);

/// By such records, to which Events may have been added.
[[nodiscard]] migration::CauseFacts watched_facts(const WatchedObjects& objects,
                                                  const cluster::Records& records);

}  // namespace scout::aggregator
