// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/advice/adviser.h"
#include "cluster/settings_in_force.h"
#include "doctor/input.h"
#include "doctor/report.h"
#include "migration/diagnosis/printed_commands.h"

namespace scout::doctor {

/// The installation that is checked, with what several checks need. Refers to the input.
struct Installation {
    Installation(const Input& from, std::string in_namespace, migration::PrintedCommands printed);

    /// An object in the installation's namespace; null if it was not found.
    [[nodiscard]] const Object* find(std::string_view kind, std::string_view name) const {
        return input.find(kind, name, ns);
    }
    /// The pods of the agent or the aggregator that have not ended.
    [[nodiscard]] std::vector<const Object*> pods(std::string_view app) const;
    /// A kubectl command in the installation's namespace.
    [[nodiscard]] std::string kubectl(const std::string& words) const;
    [[nodiscard]] bool evacuates() const {
        return settings.evacuation.mode == cluster::EvacuationMode::act;
    }
    /// Whether the agent's DaemonSet exists and does not select this node.
    [[nodiscard]] bool excludes(const kube::Node& node) const;
    /// KubeVirt asks the agent before it stops a VM.
    [[nodiscard]] bool plugin_works() const;

    const Input& input;
    std::string ns;
    migration::PrintedCommands commands;
    cluster::Adviser adviser;
    const Object* deployment;  ///< these four may be null
    const Object* daemon_set;
    const kube::KubeVirt* kubevirt;
    const kube::ScoutConfig* config;
    cluster::SettingsInForce settings;
    /// The nodes on which virt-handler has run.
    std::vector<const kube::Node*> vm_nodes;
};

/// Collects the findings of one check.
class Check {
public:
    /// `subject` completes "Could not check …".
    Check(const Installation& installation, std::string_view name, std::string_view subject)
        : installation_(&installation), name_(name), subject_(subject) {}

    /// Merges findings that have the same code, message and config, and keeps the first one's fix.
    void add(Finding finding);
    /// Adds the finding NAME-unknown. Without a fix it advises reading the input again.
    void unknown(std::string why, std::optional<Fix> fix = {}, std::vector<std::string> nodes = {});
    /// Whether all objects of this kind were read. If not, adds NAME-unknown.
    bool has_read(std::string_view kind);
    /// Reports an object that was not found: as `finding` if its kind was read, else as unknown.
    void missing(std::string_view kind, std::string_view name, Finding finding);
    /// Adds the finding NAME-ok, unless the check has another one.
    void pass(std::string message);

    [[nodiscard]] std::vector<Finding> take() { return std::move(findings_); }

private:
    const Installation* installation_;
    std::string name_;
    std::string subject_;
    std::vector<Finding> findings_;
};

[[nodiscard]] bool is_ready(const Object& pod);
/// Whether the agent's container is ready and the listener's is not. VMs are then still protected.
[[nodiscard]] bool lacks_only_listener(const Object& pod);
/// Whether the DaemonSet turns the listener off. Manifests from before the listener do not.
[[nodiscard]] bool disables_listener(const Object* daemon_set);
/// What Kubernetes says about a pod that is not ready, such as "ImagePullBackOff".
[[nodiscard]] std::string pod_state(const Object& pod);
/// The image of a Deployment or DaemonSet, which may be null.
[[nodiscard]] std::string image_of(const Object* workload);
/// Whether an argument of the workload's container starts with `prefix`.
[[nodiscard]] bool has_argument(const Object* workload, std::string_view prefix);

}  // namespace scout::doctor
