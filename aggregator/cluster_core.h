// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include <boost/asio/any_io_executor.hpp>

#include "aggregator/evacuation/evacuation_desk.h"
#include "aggregator/evacuation/grace_admission.h"
#include "aggregator/evacuation/hook_keeper.h"
#include "aggregator/evacuation/source_pod_admission.h"
#include "aggregator/evacuation/stop_hook_admission.h"
#include "aggregator/evacuation/vmi_failure_admission.h"
#include "aggregator/runtime/cluster_objects.h"
#include "aggregator/runtime/live_settings.h"
#include "base/clock.h"
#include "kube/client/client.h"
#include "kube/events/event_client.h"
#include "kube/events/event_recorder.h"
#include "kube/http/transport.h"
#include "kube/lease/leader_elector.h"
#include "kube/lease/lease_client.h"

namespace scout::aggregator {

inline constexpr std::size_t acts_at_once = 64;

[[nodiscard]] kube::ClientConfig client_config(std::uint64_t seed, double per_second,
                                               double urgent_per_second = 0);

/// The parts of a replica that an evacuation needs. They use no socket, thread or random device
/// of their own, so tests/simulation runs them too. Loop thread.
struct ClusterCore {
    struct Transports {
        kube::Transport& lease;
        kube::Transport& general;
        kube::Transport& reviews;
        kube::Transport& acts;
    };
    struct Options {
        std::string ns;  ///< of the Lease
        std::string identity;
        cluster::LevelSettings levels;
        kube::ReflectorSettings watches;
        std::function<std::uint64_t()> next_seed;
    };
    ClusterCore(const asio::any_io_executor& loop, Transports transports, const Options& options,
                const Clock& clock);

    kube::Client lease_client;
    kube::Client client;
    kube::Client review_client;
    kube::Client act_client;
    ClusterObjects objects;
    kube::ClientLease lease;
    kube::LeaderElector elector;
    LiveSettings live;
    kube::ClientEvents event_port;
    kube::EventRecorder events;
    GraceAdmission grace;
    StopHookAdmission stop_hooks;
    SourcePodAdmission source_pods;
    VmiFailureAdmission vmi_failures;
};

/// Migrates the VMs that their nodes are about to kill.
struct Mover {
    Mover(const asio::any_io_executor& loop, ClusterCore& parts, const Clock& clock);

    EvacuationDesk desk;
    HookKeeper hook;
};

}  // namespace scout::aggregator
