// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>

#include "base/result.h"
#include "migration/events/listener_health.h"

/// The response to the `status` query. Member names, in camelCase, are the JSON keys.
namespace scout::fleet {

/// Read it with a plain GET. The user must be allowed to list nodes.
inline constexpr std::string_view status_path = "/apis/query.virt-scout.io/v1alpha1/status";

/// One memory or disk signal of a node, in bytes. The agent reports `available` again when it has
/// changed by a twentieth of the capacity.
struct SignalStatus {
    std::string signal;
    std::uint64_t available = 0;
    std::uint64_t capacity = 0;
    std::optional<std::uint64_t> hard_threshold = {};
    std::optional<std::uint64_t> minimum_reclaim = {};  ///< null: none, or not reported
};
BOOST_DESCRIBE_STRUCT(SignalStatus, (),
                      (signal, available, capacity, hard_threshold, minimum_reclaim))

struct ShutdownDelayStatus {
    std::int64_t kubelet_seconds = 0;  ///< what the kubelet's configuration asks for
    std::int64_t logind_seconds = 0;   ///< InhibitDelayMaxSec
    bool has_lock = false;             ///< the kubelet holds a delay lock in logind
};
BOOST_DESCRIBE_STRUCT(ShutdownDelayStatus, (), (kubelet_seconds, logind_seconds, has_lock))

/// The kubelet settings that VM protection depends on. Signals have the kubelet's names, such as
/// "memory.available".
struct KubeletStatus {
    /// evictionMaxPodGracePeriod. Null: the kubelet has no soft threshold.
    std::optional<std::int64_t> eviction_max_pod_grace_seconds;
    std::vector<std::string> soft_thresholds;
    std::vector<std::string> hard_thresholds;
    /// Signals that have a hard threshold and no soft one: they evict without a grace period.
    std::vector<std::string> hard_only_thresholds;
    /// The time that VM pods get at node shutdown. Null: the kubelet does not wait for pods.
    std::optional<std::int64_t> shutdown_grace_seconds;
    /// virt-handler stops together with the VM pods at shutdown, so no VM can migrate then.
    bool handler_stops_with_vms = false;
    std::vector<SignalStatus> signals = {};  ///< only those that the agent has measured
    /// Null: the kubelet is not set to delay a shutdown, or the agent has not reported on logind.
    std::optional<ShutdownDelayStatus> shutdown_delay = {};
};
BOOST_DESCRIBE_STRUCT(KubeletStatus, (),
                      (eviction_max_pod_grace_seconds, soft_thresholds, hard_thresholds,
                       hard_only_thresholds, shutdown_grace_seconds, handler_stops_with_vms,
                       signals, shutdown_delay))

struct AgentStatus {
    std::string node;
    std::optional<std::string> version;
    /// False: the agent has stopped reporting, and the members below may be out of date.
    bool fresh = false;
    std::int64_t age_seconds = 0;  ///< since the agent's last message
    /// Whether the agent could read the kubelet's configuration. Null: the agent has not reported
    /// on its kubelet, for example because it does not watch node pressure.
    std::optional<bool> kubelet_config_read;
    std::optional<KubeletStatus> kubelet;  ///< null unless kubelet_config_read is true
    /// What the agent could not read about the kubelet or node pressure, and why.
    std::optional<std::string> kubelet_error;
    std::optional<std::string> probe_error;   ///< why the node's CPU is unknown
    std::optional<std::string> guests_error;  ///< why the node's running VMs are unknown
    /// Null: the agent has not reported on libvirt's events. 0.8.0 never does.
    std::optional<migration::ListenerHealth> listener = {};
};
BOOST_DESCRIBE_STRUCT(AgentStatus, (),
                      (node, version, fresh, age_seconds, kubelet_config_read, kubelet,
                       kubelet_error, probe_error, guests_error, listener))

struct AggregatorStatus {
    std::string version;
    /// Agents report to the leader only. False: another replica answered, and `agents` is empty
    /// because it is unknown. That replica closes its connection, so a retry may reach the leader.
    bool hears_agents = false;
    /// Sorted by node. An agent that stopped reporting stays listed for some days, even if its node
    /// was deleted.
    std::vector<AgentStatus> agents;
};
BOOST_DESCRIBE_STRUCT(AggregatorStatus, (), (version, hears_agents, agents))

/// Every key is present; an empty optional is written as null.
[[nodiscard]] std::string to_json(const AggregatorStatus& status);
/// Ignores unknown keys. Errors: invalid.
[[nodiscard]] Result<AggregatorStatus> parse_status(std::string_view json);

}  // namespace scout::fleet
