// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "aggregator/auth/access_reviews.h"
#include "aggregator/auth/agent_certificates.h"
#include "aggregator/auth/cluster_token_owners.h"
#include "aggregator/auth/front_proxy.h"
#include "aggregator/cluster_side.h"
#include "aggregator/diagnosis/cause_history.h"
#include "aggregator/diagnosis/launcher_ends.h"
#include "aggregator/diagnosis/migration_causes.h"
#include "aggregator/evacuation/evacuation_desk.h"
#include "aggregator/evacuation/grace_admission.h"
#include "aggregator/evacuation/hook_keeper.h"
#include "aggregator/evacuation/source_pod_admission.h"
#include "aggregator/evacuation/stop_hook_admission.h"
#include "aggregator/evacuation/vmi_failure_admission.h"
#include "aggregator/levels/level_labels.h"
#include "aggregator/levels/placement_admission.h"
#include "aggregator/migrate/move_landings.h"
#include "aggregator/migrate/target_admission.h"
#include "aggregator/policy/policy_admission.h"
#include "aggregator/policy/policy_drift.h"
#include "aggregator/policy/tuned_policies.h"
#include "aggregator/preflight/preflight_side.h"
#include "aggregator/pressure/launcher_standings.h"
#include "aggregator/pressure/pressure_events.h"
#include "aggregator/pressure/pressure_relief.h"
#include "aggregator/query/cluster_questions.h"
#include "aggregator/runtime/cluster_objects.h"
#include "aggregator/runtime/live_settings.h"
#include "daemon/server/http_server.h"
#include "kube/client/client.h"
#include "kube/events/event_client.h"
#include "kube/events/event_recorder.h"
#include "kube/http/http_transport.h"
#include "kube/lease/leader_elector.h"
#include "kube/lease/lease_client.h"

// What a ClusterSide is made of; for its own sources.

namespace scout::aggregator {

/// One that no other start of this program has.
[[nodiscard]] std::uint64_t random_seed();

/// What moves VMs that their nodes are about to kill.
struct ClusterSide::Mover {
    Mover(const asio::any_io_executor& loop, Parts& parts, const Clock& clock);

    EvacuationDesk desk;
    HookKeeper hook;
};

/// What finds out why launchers ended, who wanted migrations, by which policies they go, and
/// whether they lead where they were to.
struct ClusterSide::Causes {
    Causes(const asio::any_io_executor& loop, Parts& parts, const Clock& clock);

    kube::Client client;
    LauncherEnds ends;
    MigrationCauses moves;
    PolicyDrift drift;
    MoveLandings landings;
};

struct ClusterSide::Parts {
    Parts(const asio::any_io_executor& loop, ClusterSettings settings, const Clock& clock);

    [[nodiscard]] std::unique_ptr<PressureRelief> make_relief(const asio::any_io_executor& loop,
                                                              Registry& registry,
                                                              const Clock& clock);
    [[nodiscard]] bool needs_certificate() const {
        return https != nullptr || on_certificate != nullptr;
    }

    kube::ClusterAccess access;
    std::string space;
    std::string https_address;
    cluster::LevelOptions levels;         ///< that were given
    kube::ReflectorSettings following;    ///< likewise
    kube::HttpTransport lease_transport;  ///< the lease waits behind nothing
    kube::Client lease_client;
    kube::HttpTransport transport;
    kube::Client client;
    kube::HttpTransport review_transport;  ///< labels do not wait behind tokens
    kube::Client review_client;
    kube::HttpTransport act_transport;  ///< a VM that is about to be killed waits behind nobody
    kube::Client act_client;
    ClusterObjects objects;
    kube::ClientLease lease;
    kube::LeaderElector elector;
    LiveSettings live;
    kube::ClientEvents event_port;
    kube::EventRecorder events;
    PressureEvents pressure;
    CpuProfiles profiles;
    LevelLabels labels;
    PlacementAdmission placement;
    GraceAdmission grace;
    StopHookAdmission stop_hooks;
    SourcePodAdmission source_pods;
    VmiFailureAdmission vmi_failures;
    TargetAdmission targets;
    PolicyAdmission policies;
    TunedPolicies tuned;
    ServingCertificates certificates;
    AgentCertificates agents;
    ClusterTokenOwners owners;
    FrontProxy front_proxy;
    AccessReviews rights;
    CauseHistory history;
    std::unique_ptr<ClusterQuestions> answers;     ///< null: none, or somebody else's
    std::unique_ptr<ProtectionCount> protection;   ///< likewise
    std::unique_ptr<Mover> mover;                  ///< null: no VM is moved
    std::unique_ptr<LauncherStandings> standings;  ///< null: agents are told none
    std::unique_ptr<Causes> causes;                ///< null: they are not looked into
    std::unique_ptr<PressureRelief> relief;        ///< null: none is moved for what is expected
    std::unique_ptr<PreflightSide> preflight;      ///< null: no move to another cluster is checked
    std::unique_ptr<QueryApi> queries;             ///< null: users are not answered
    std::unique_ptr<daemon::HttpServer> https;     ///< null: nothing is served
    std::function<void(const CertifiedKey&)> on_certificate;
};

}  // namespace scout::aggregator
