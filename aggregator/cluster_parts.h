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
#include "aggregator/cluster_core.h"
#include "aggregator/cluster_side.h"
#include "aggregator/diagnosis/cause_history.h"
#include "aggregator/diagnosis/launcher_ends.h"
#include "aggregator/diagnosis/migration_causes.h"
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
#include "daemon/server/http_server.h"
#include "kube/client/client.h"
#include "kube/http/http_transport.h"

// What a ClusterSide is made of; for its own sources.

namespace scout::aggregator {

/// One that no other start of this program has.
[[nodiscard]] std::uint64_t random_seed();

struct ClusterTransports {
    ClusterTransports(const asio::any_io_executor& loop, const kube::ClusterAccess& access,
                      const Clock& clock);

    kube::HttpTransport lease_transport;  ///< the lease waits behind nothing
    kube::HttpTransport transport;
    kube::HttpTransport review_transport;  ///< labels do not wait behind tokens
    kube::HttpTransport act_transport;     ///< a VM that is about to be killed waits behind nobody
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
    kube::Client domain_client;  ///< tenants cause these writes, so they have their own rate
    kube::ClientEvents domain_port;
    DomainEventRecorder domain_events;
};

struct ClusterSide::Parts : ClusterTransports, ClusterCore {
    Parts(const asio::any_io_executor& loop, ClusterSettings settings, const Clock& clock);

    [[nodiscard]] std::unique_ptr<PressureRelief> make_relief(const asio::any_io_executor& loop,
                                                              Registry& registry,
                                                              const Clock& clock);
    [[nodiscard]] bool needs_certificate() const {
        return https != nullptr || on_certificate != nullptr;
    }

    kube::ClusterAccess access;
    std::string space;
    std::string identity;
    std::string https_address;
    cluster::LevelOptions levels;       ///< that were given
    kube::ReflectorSettings following;  ///< likewise
    PressureEvents pressure;
    CpuProfiles profiles;
    LevelLabels labels;
    PlacementAdmission placement;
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
