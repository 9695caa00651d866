// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/evacuation/hook_plugin.h"
#include "cluster/model/evacuation_rules.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/plugin.h"
#include "kube/kubevirt/scout_config.h"

namespace scout::cluster {

/// What delays a guest's shutdown while it migrates.
enum class Mechanism : std::uint8_t { unknown, none, prestop, plugin };
[[nodiscard]] std::string_view to_string(Mechanism mechanism) noexcept;
/// Returns unknown for any other word.
[[nodiscard]] Mechanism mechanism_named(std::string_view word) noexcept;

inline constexpr const char* down_advice = "run 'scoutctl doctor' to see why virt-scout is down";
inline constexpr std::string_view get_hook_advice =
    "migrate it once (scoutctl migrate NAMESPACE/VM) or restart it, so that its new launcher gets "
    "the preStop hook";
inline constexpr std::string_view older_hook_text =
    "This release's preStop hook is missing from {}. The older hook still holds a stop, but needs "
    "the agent or the leader to shut the guest down in time.";

struct StopHolder {
    Mechanism mechanism = Mechanism::unknown;
    std::string why = {};     ///< set if the mechanism is none or unknown
    std::string advice = {};  ///< empty: nothing helps
    bool needs_hook = false;  ///< a new launcher would get the preStop hook that this one lacks
    bool hook_unanswered = false;  ///< it has the preStop hook, but its agent may be too old for it
    bool repair_first = false;     ///< virt-scout is down, and adds no hook until it is repaired
};

/// Finds the mechanism that holds the stop of a launcher.
class StopHolders {
public:
    /// `config` and `plugin` may be null. `complete`: a null one does not exist, rather than being
    /// absent from a dump.
    StopHolders(const EvacuationRules& rules, const kube::ScoutConfig* config,
                const kube::Plugin* plugin, bool complete);

    /// `launcher` is null if the pod was not read.
    [[nodiscard]] StopHolder find(std::string_view node, const kube::LauncherPod* launcher) const;

private:
    [[nodiscard]] StopHolder with_old_agent(std::string_view node) const;

    std::optional<StopHolder> cluster_obstacle_;
    bool plugin_works_ = false;
    bool plugin_unread_ = false;  ///< the Plugin is in use, and may exist
    bool is_down_ = false;       ///< a ScoutConfig exists, and no aggregator has written its status
    bool agents_known_ = false;  ///< the leader has reported which nodes lack an agent
    NodeNames without_agent_;
    NodeNames old_agents_;          ///< nodes whose agent does not answer preStop hooks
    bool more_old_agents_ = false;  ///< other nodes may have such an agent too
    NodeNames left_out_;            ///< by the Plugin's condition
};

}  // namespace scout::cluster
