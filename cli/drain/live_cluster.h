// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "base/result.h"
#include "cli/backend/api_server.h"
#include "cli/session/session.h"
#include "cluster/source/api_reader.h"
#include "cluster/source/dump.h"
#include "drain/operations.h"
#include "drain/plan_review.h"
#include "kube/client/api_error.h"
#include "kube/client/resource.h"
#include "kube/config/access.h"

namespace scout::cli {

/// It must be one of cluster::known_kinds().
[[nodiscard]] const kube::Resource& resource_of_kind(std::string_view kind);
[[nodiscard]] kube::Resource vm_resource();
/// The one that has the subresources `stop` and `start`.
[[nodiscard]] kube::Resource vm_actions_resource();

/// The API server as a drain uses it: one list and watch of each kind, and the controller's
/// operations. Refers to the session.
class LiveCluster {
public:
    /// It keeps the watches of the session's next read, which must be the session's last.
    explicit LiveCluster(Session& session);
    LiveCluster(const LiveCluster&) = delete;
    LiveCluster& operator=(const LiveCluster&) = delete;
    LiveCluster(LiveCluster&&) = delete;
    LiveCluster& operator=(LiveCluster&&) = delete;
    ~LiveCluster() = default;

    /// Call it with that read, before anything else. Errors: as find_access().
    [[nodiscard]] Status connect(cluster::Dump first, cluster::Parts parts = drain::drain_parts());
    /// The same without watches, and so without pause(), snapshot(), observe() and op::Sync.
    [[nodiscard]] Status connect();

    [[nodiscard]] SteadyTime now() const { return session_->clock().steady(); }
    [[nodiscard]] ApiServer& server() { return *server_; }
    /// Lets the watches run for that long.
    void pause(std::chrono::milliseconds time) { watches_->run_for(time); }
    [[nodiscard]] std::shared_ptr<const cluster::Dump> snapshot();
    [[nodiscard]] drain::Observation observe();

    [[nodiscard]] drain::Outcome perform(const drain::op::Sync& sync);
    [[nodiscard]] drain::Outcome perform(const drain::op::PatchNode& patch);
    [[nodiscard]] drain::Outcome perform(const drain::op::CreateMigration& create);
    [[nodiscard]] drain::Outcome perform(const drain::op::DeleteMigration& remove);
    [[nodiscard]] drain::Outcome perform(const drain::op::StopVm& stop);
    [[nodiscard]] drain::Outcome perform(const drain::op::StartVm& start);
    [[nodiscard]] drain::Outcome perform(const drain::op::EvictPod& evict);
    [[nodiscard]] drain::Outcome perform(const drain::op::ReadObjects& read);
    [[nodiscard]] drain::Outcome perform(const drain::op::CreateObject& create,
                                         bool dry_run = false);
    [[nodiscard]] drain::Outcome perform(const drain::op::PatchObject& patch, bool dry_run = false);

    /// Null if the object cannot be read.
    [[nodiscard]] boost::json::value find(std::string kind, std::string ns, std::string name);

private:
    [[nodiscard]] drain::Outcome read_objects(const kube::Resource& resource,
                                              const drain::op::ReadObjects& read);
    void observe_vmis();
    [[nodiscard]] drain::Outcome take(cluster::Dump dump);
    [[nodiscard]] drain::Outcome list_again();
    void read_credentials();
    [[nodiscard]] drain::Outcome failure(const kube::ApiError& error);
    [[nodiscard]] drain::Outcome ask_vm_to(const std::string& vm, const char* action);

    Session* session_;
    kube::ClusterAccess access_;
    cluster::Parts parts_;
    std::unique_ptr<ApiServer> server_;
    std::vector<kube::Vmi> vmi_changes_;
    std::unique_ptr<cluster::ClusterWatches> watches_ = std::make_unique<cluster::ClusterWatches>();
    std::shared_ptr<const cluster::Dump> dump_;
    bool is_incomplete_ = false;  ///< the watches have lost a kind, so `dump_` is old
    SteadyTime next_snapshot_ = {};
    SteadyTime next_list_ = {};
};

}  // namespace scout::cli
