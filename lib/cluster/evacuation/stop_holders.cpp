// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/stop_holders.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cluster/evacuation/hook_plugin.h"
#include "cluster/model/evacuation_rules.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/plugin.h"
#include "kube/kubevirt/scout_config.h"
#include "kube/kubevirt/stop_hook.h"
#include "kube/objects/meta.h"

namespace scout::cluster {
namespace {

constexpr const char* mode_advice =
    R"(kubectl patch scoutconfig default --type merge -p '{"spec":{"evacuation":{"mode":"act"}}}')";
constexpr const char* install_advice =
    "run 'scoutctl doctor', which prints the commands that install virt-scout or turn it on";
constexpr const char* agent_advice = "check virt-scout's agent on its node";
constexpr const char* upgrade_advice =
    "finish the upgrade of virt-scout; scoutctl doctor lists the old agents";
constexpr const char* read_settings_advice =
    "use a dump that includes scoutconfigs and plugins: scoutctl collect -o FILE";

/// The leader creates the Plugin only in mode act, so it stands in for a missing ScoutConfig.
std::optional<StopHolder> mode_obstacle(const EvacuationRules& rules, bool has_config,
                                        bool has_plugin, bool complete) {
    if (rules.mode == EvacuationMode::act || (!has_config && has_plugin)) {
        return std::nullopt;
    }
    if (has_config) {
        return StopHolder{.mechanism = Mechanism::none,
                          .why = "evacuation.mode is " + std::string{to_string(rules.mode)} +
                                 ": stops are not held, and no VMs are migrated",
                          .advice = mode_advice};
    }
    if (!complete) {
        return StopHolder{.why = "no ScoutConfig was read, so the evacuation mode is not known",
                          .advice = read_settings_advice};
    }
    return StopHolder{.mechanism = Mechanism::none,
                      .why = "neither a ScoutConfig nor the Plugin " +
                             std::string{hook_plugin_name} +
                             " was found, so nothing shows that virt-scout holds stops",
                      .advice = install_advice};
}

/// What the leader's condition Protecting says about the agents.
std::optional<StopHolder> agent_obstacle(const kube::ScoutConfig& config) {
    const auto* const condition = kube::find_condition(config.conditions, "Protecting");
    if (condition == nullptr) {
        return std::nullopt;
    }
    if (condition->reason == "NoAgent" || condition->reason == "NoAgents") {
        return StopHolder{.mechanism = Mechanism::none,
                          .why = "no agent holds stops in this cluster",
                          .advice = "check the DaemonSet virt-scout-agent"};
    }
    const auto unknown = [](const char* cause) {
        return StopHolder{.why = std::string{"it is not known whether its node has an agent: "} +
                                 cause};
    };
    if (condition->reason == "TooFewAgents") {
        return unknown("so many nodes lack one that the aggregator does not list them");
    }
    if (condition->reason == "Starting" || condition->reason == "Beginning") {
        return unknown("the aggregator is still checking the nodes; try again in a minute");
    }
    if (condition->reason == "NotActing") {
        return unknown("the aggregator has not applied evacuation.mode act yet");
    }
    return std::nullopt;
}

/// Whether a 0.6.0 leader wrote the status. It does not list the agents that are too old for the
/// preStop hook. Of the reasons that both versions use, only the messages differ.
bool has_old_leader(const kube::ScoutConfig& config) {
    const auto* const condition = kube::find_condition(config.conditions, "Protecting");
    if (condition == nullptr) {
        return false;
    }
    const auto message = condition->message.view();
    return condition->reason == "NoNodeHooks" || condition->reason == "GateNotListed" ||
           message.starts_with("the node hook is in place") ||
           (condition->reason == "NotWritten" && !message.starts_with("new launchers get"));
}

StopHolder without_status(bool is_down) {
    if (is_down) {
        return {.why = "virt-scout is down: its ScoutConfig has no status", .advice = down_advice};
    }
    return {
        .why = "no ScoutConfig status was read, so it is not known whether its node has an agent",
        .advice = "run 'scoutctl doctor' to check the agents"};
}

StopHolder without_any_hook(const kube::LauncherPod& launcher, bool is_down) {
    if (launcher.stop_hook == kube::StopHook::other) {
        return {.mechanism = Mechanism::none,
                .why = "its launcher has a preStop hook that virt-scout's cannot be combined with",
                .advice = "make the other preStop hook an exec hook, then migrate the VM once"};
    }
    return {.mechanism = Mechanism::none,
            .why =
                "its launcher has no preStop hook: the pod was created before evacuation.mode was "
                "act, or while the aggregator was down",
            .advice = (is_down ? std::string{down_advice} + ", and then " : "") +
                      std::string{get_hook_advice},
            .needs_hook = true,
            .repair_first = is_down};
}

}  // namespace

std::string_view to_string(Mechanism mechanism) noexcept {
    switch (mechanism) {
        case Mechanism::none:
            return "none";
        case Mechanism::prestop:
            return "prestop";
        case Mechanism::plugin:
            return "plugin";
        case Mechanism::unknown:
            break;
    }
    return "unknown";
}

Mechanism mechanism_named(std::string_view word) noexcept {
    for (const auto mechanism : {Mechanism::none, Mechanism::prestop, Mechanism::plugin}) {
        if (to_string(mechanism) == word) {
            return mechanism;
        }
    }
    return Mechanism::unknown;
}

StopHolders::StopHolders(const EvacuationRules& rules, const kube::ScoutConfig* config,
                         const kube::Plugin* plugin, bool complete)
    : cluster_obstacle_(
          mode_obstacle(rules, config != nullptr, own_hook(plugin) != nullptr, complete)),
      plugin_works_(rules.uses_plugin() && own_hook(plugin) != nullptr),
      plugin_unread_(rules.uses_plugin() && !plugin_works_ && !complete),
      is_down_(config != nullptr && config->conditions.empty()),
      agents_known_(config != nullptr &&
                    kube::find_condition(config->conditions, "Protecting") != nullptr),
      left_out_(left_out_by(plugin)) {
    if (config != nullptr && !cluster_obstacle_) {
        cluster_obstacle_ = agent_obstacle(*config);
        without_agent_.insert(config->nodes_without_agent.begin(),
                              config->nodes_without_agent.end());
        const auto& old = config->nodes_with_old_agent;
        old_agents_.insert(old.begin(), old.end());
        more_old_agents_ =
            std::cmp_greater(config->old_agents, old.size()) || has_old_leader(*config);
    }
}

/// For a launcher with the preStop hook whose agent is, or may be, too old to answer it.
StopHolder StopHolders::with_old_agent(std::string_view node) const {
    if (plugin_works_) {
        return {.mechanism = Mechanism::plugin, .hook_unanswered = true};
    }
    if (old_agents_.contains(node) && !plugin_unread_) {
        return {.mechanism = Mechanism::none,
                .why = "the agent on its node is too old to answer the preStop hook",
                .advice = upgrade_advice};
    }
    return {.why = "the agent on its node may be too old to answer the preStop hook",
            .advice = upgrade_advice};
}

StopHolder StopHolders::find(std::string_view node, const kube::LauncherPod* launcher) const {
    if (cluster_obstacle_) {
        return *cluster_obstacle_;
    }
    const bool hooked = launcher != nullptr && launcher->stop_hook == kube::StopHook::ours;
    if (without_agent_.contains(node) || (plugin_works_ && left_out_.contains(node))) {
        return {.mechanism = Mechanism::none,
                .why = "no live agent reports for its node",
                .advice = agent_advice};
    }
    if (hooked && !agents_known_ && !plugin_works_) {
        return without_status(is_down_);
    }
    if (hooked && (more_old_agents_ || old_agents_.contains(node))) {
        return with_old_agent(node);
    }
    if (hooked) {
        return {.mechanism = Mechanism::prestop};
    }
    if (plugin_works_) {
        return {.mechanism = Mechanism::plugin,
                .needs_hook = launcher != nullptr && launcher->stop_hook != kube::StopHook::other};
    }
    if (plugin_unread_) {
        return {.why =
                    "no Plugin object was read, so it is not known whether KubeVirt asks an agent "
                    "before it stops a guest",
                .advice = read_settings_advice};
    }
    if (launcher == nullptr) {
        return {.why = "its launcher pod was not read, so it is not known to have the preStop hook",
                .advice = "use a dump that includes pods: scoutctl collect -o FILE"};
    }
    return without_any_hook(*launcher, is_down_);
}

}  // namespace scout::cluster
