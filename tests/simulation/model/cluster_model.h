// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "simulation/api/request.h"
#include "simulation/model/context.h"
#include "simulation/model/manifests.h"
#include "simulation/model/node_model.h"
#include "simulation/model/specs.h"

namespace scout::simulation {

/// The kubelets, KubeVirt 1.9, the launchers and the guests. It records what really happens in
/// the trace. The scheduler must not run once the model is destroyed.
class ClusterModel {
public:
    /// Creates the Nodes, the VMs' Namespace, the KubeVirt object and its components' pods.
    ClusterModel(Scheduler& scheduler, ApiServer& api, Trace& trace, ClusterSpec spec);
    ~ClusterModel();
    ClusterModel(const ClusterModel&) = delete;
    ClusterModel& operator=(const ClusterModel&) = delete;
    ClusterModel(ClusterModel&&) = delete;
    ClusterModel& operator=(ClusterModel&&) = delete;

    [[nodiscard]] NodeModel& node(const std::string& name) { return nodes_.at(name); }
    [[nodiscard]] const VmModel& vm(const std::string& name) const { return context_.vms.at(name); }
    /// Where the guest really runs; empty once it has ended.
    [[nodiscard]] std::string guest_node(const std::string& vm) const;
    /// Evacuation marks of running VMIs, virt-scout's policies, and unfinished migrations.
    [[nodiscard]] std::vector<std::string> leftovers() const;

    /// Gives a VM's first pod its preStop hook. Later pods pass the real webhook.
    std::function<void(boost::json::object&)> add_hook = add_older_hook;
    /// The VM runs at once, even during an outage.
    void add_vm(const VmSpec& spec);

    // These act on the pod that runs the guest, if there is one.
    /// `grace` becomes the evictionMaxPodGracePeriod of the guest's node.
    void evict(const std::string& vm, std::chrono::seconds grace);
    void delete_pod(const std::string& vm, std::optional<std::chrono::seconds> grace = {});
    /// An eviction through the API.
    void drain(const std::string& vm);
    void crash(const std::string& vm);
    void hang_launcher(const std::string& vm, bool hangs);

    void migrate(const std::string& vm, const std::string& target = {});
    void cancel_migration(const std::string& vm);
    void delete_vmi(const std::string& vm);
    void set_handler_running(const std::string& node, bool runs);
    // These two take effect at once, even during an outage.
    void set_migratable(const std::string& vm, bool migratable);
    void add_drain_taint(const std::string& node);

private:
    struct Workers;

    /// Repeats the request through an outage.
    void send(const ApiRequest& request);
    [[nodiscard]] KubeletPod* guest_pod(const std::string& vm) const;
    void sync_handler_pod(const NodeModel& node);

    void on_change(const ApiChange& change);
    void on_vmi(Workers& workers, const ApiChange& change);
    void on_pod(Workers& workers, const ApiChange& change);
    void on_migration(Workers& workers, const ApiChange& change);
    void record(Happened what, const VmModel& vm, const ApiObjectPtr& migration = {},
                std::string_view detail = {});
    void wake_evacuations(const VmModel& changed);
    void wake_pending_migrations();

    ModelContext context_;
    std::map<std::string, NodeModel, std::less<>> nodes_;
    std::map<std::string, std::unique_ptr<Workers>, std::less<>> workers_;  ///< by VM
};

}  // namespace scout::simulation
