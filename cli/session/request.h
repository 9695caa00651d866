// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/backend/cluster_access.h"
#include "cli/output/settings.h"
#include "cli/session/session.h"

namespace scout::cli {

/// `debug watch`: which cluster, and which of its objects.
struct WatchRequest {
    std::string space;   ///< namespace; empty: all
    std::string labels;  ///< label selector
    std::string fields;  ///< field selector
    bool until_synced = false;
};

/// `migrate`: a manifest, or a VM and where it shall go.
struct MigrateRequest {
    std::string manifest;  ///< -f
    std::string to;        ///< a node
    std::string where;     ///< a label selector
    bool dry_run = false;
    bool wait = false;
    bool cancel = false;
};

/// `policy tune`: what a policy with an expiry says, and for which VMs.
struct TuneRequest {
    std::string lasts;  ///< --for
    std::string space;
    std::string space_selector;
    std::string selector;
    bool all = false;
    std::string bandwidth;
    std::optional<std::int64_t> completion_seconds_per_gib;
    std::optional<bool> auto_converge;
    std::optional<bool> post_copy;
    std::optional<bool> workload_disruption;
    std::string name;
    std::string end;  ///< the name of one
    bool list = false;
    bool dry_run = false;
    bool without_aggregator = false;

    bool operator==(const TuneRequest&) const = default;
};

/// `preflight` and `probe`.
struct PreflightRequest {
    std::string space;
    std::string selector;
    std::string target_space;
    std::vector<std::string> target_paths;  ///< --target-from
    std::string observed;
    bool throughput = false;
};

/// `trust`: how this cluster is reached, or what another one may.
struct TrustRequest {
    std::string space;
    std::vector<std::string> hosts;
    std::string address;
    std::string fingerprint;
    std::vector<std::string> allowed_spaces;
    bool node_names = false;
    bool throughput = false;
};

/// What the command line says, as it stands there; empty where it says nothing.
struct Request {
    WatchRequest watch_of;  ///< debug watch
    MigrateRequest move;    ///< migrate
    TuneRequest tune;       ///< policy tune
    PreflightRequest preflight;
    TrustRequest trust;

    std::string subject;                 ///< first thing asked about: guest, node, document, shell
    std::string target;                  ///< second one: compare B, why-not TARGET
    std::vector<std::string> items;      ///< several of them: nodes, documents, VMs, manifests
    std::vector<std::string> on;         ///< where --on
    std::vector<std::string> documents;  ///< matrix --documents
    std::vector<std::string> obsolete_models;  ///< labels --obsolete-cpu-models
    std::string all;                           ///< compare --all
    std::string before;                        ///< upgrade-impact --before
    std::string after;                         ///< upgrade-impact --after
    std::string node;                          ///< guests --node, protection --node
    std::string at;                            ///< stuck --at
    bool all_vms = false;                      ///< where --all
    bool watch = false;                        ///< guests --watch
    bool check = false;                        ///< labels --check
};

/// The moment that --at names; none: it names none. Errors: invalid.
[[nodiscard]] Result<std::optional<WallTime>> moment_of(const std::string& at);

int run_nodes(Session& session, const Request& request);
int run_node(Session& session, const Request& request);
int run_guests(Session& session, const Request& request);
int run_where(Session& session, const Request& request);
int run_why(Session& session, const Request& request);
int run_why_not(Session& session, const Request& request);
int run_pressure(Session& session, const Request& request);
int run_protection(Session& session, const Request& request);
int run_stuck(Session& session, const Request& request);
int run_matrix(Session& session, const Request& request);
int run_policy(Session& session, const Request& request);
int run_migrate(Session& session, const Request& request);
int run_drain_plan(Session& session, const Request& request);
int run_preflight(Session& session, const Request& request);
int run_probe(Session& session, const Request& request);
int run_trust(Session& session, const Request& request);
int run_baseline(Session& session, const Request& request);
int run_upgrade_impact(Session& session, const Request& request);
int run_compare(Session& session, const Request& request);
int run_profile(Session& session, const Request& request);
int run_labels(Session& session, const Request& request);
int run_debug(Session& session, const Request& request);

}  // namespace scout::cli
