// SPDX-License-Identifier: Apache-2.0
// Why libvirt's domain events are missing. All are warnings, because no VM's protection needs them.
#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "doctor/checks.h"
#include "doctor/helm_release.h"

namespace scout::doctor {
namespace {

struct EventsObstacle {
    std::string_view state;  ///< of a listener or a launcher, as in migration::ListenerHealth
    const char* code;
    const char* cause;
    const char* cure;
};

/// The last entry stands for every other state.
constexpr auto events_obstacles = std::to_array<EventsObstacle>({
    {.state = "no-listener",
     .code = "events-listener-down",
     .cause = "the listener is not connected to its agent",
     .cure = "The pod's status and its logs show the cause. If the listener ran out of memory, "
             "raise listener.resources.limits.memory."},
    {.state = "no-libvirt",
     .code = "events-no-libvirt",
     .cause = "the listener cannot load libvirt's client library",
     .cure = "Use an image that has libvirt.so.0, as virt-scout's own images do."},
    {.state = "refused",
     .code = "events-refused",
     .cause = "the libvirt of some launchers refuses the listener",
     .cure = "libvirt accepts only users and groups of the launcher's image. Check that the "
             "listener runs as user 107 and group 0."},
    {.state = "permission-denied",
     .code = "events-permission-denied",
     .cause = "the listener may not open the libvirt socket of some launchers",
     .cure = "Check that the listener runs as user 107, and look for SELinux or AppArmor denials "
             "in the node's audit log. Launchers that run as root are not supported."},
    {.state = "hanging",
     .code = "events-hanging",
     .cause = "the libvirt of some launchers does not respond",
     .cure = "The listener keeps trying, and the logs name the launchers. Check their storage and "
             "CPU limits."},
    {.state = "no-socket",
     .code = "events-no-socket",
     .cause = "the listener is not connected to the libvirt of some running VMs",
     .cure = "If a VM has just started or stopped, check again. Otherwise check that "
             "kubelet.rootDir is the kubelet's folder, and that the launchers have the socket "
             "/run/libvirt/virtqemud-sock."},
    {.state = "",
     .code = "events-unread",
     .cause = "the listener cannot use the libvirt socket of some launchers",
     .cure = "The logs show the cause. A socket that floods or sends invalid data affects only its "
             "own VM."},
});

Finding events_missing(const char* code, const char* cause, Fix fix) {
    return {
        .code = code,
        .status = Severity::warning,
        .message = fmt::format(
            "libvirt's domain events are missing, because {}. VM protection does not need them.",
            cause),
        .fix = std::move(fix)};
}

Finding events_off(const Installation& installation) {
    const std::string advice =
        "To see guests' reboots, the causes of their stops and the downtime of migrations, turn "
        "the listener on.";
    const auto release = helm_release(installation);
    return events_missing(
        "events-off", "the listener is turned off",
        release ? release->upgrade(advice, "listener.enabled=true")
                : Fix{.text = advice + " Apply your manifests without the overlay no-listener or "
                                       "the value listener.enabled=false."});
}

Finding events_old_agent(const Installation& installation) {
    return events_missing(
        "events-old-agent", "an agent or the aggregator is from before the listener was installed",
        {.text = "Upgrade virt-scout, including its manifests, and let the rollout finish.",
         .commands = {
             installation.kubectl(fmt::format("rollout status daemonset/{}", agent_name))}});
}

/// The check of one node. `pod` is null if the agent's pod was not read.
struct NodeEvents {
    const Installation* installation;
    Check* check;
    std::string node;
    const Object* pod;

    void report(std::string_view state, const std::string& detail) const {
        const auto& obstacle = *std::ranges::find_if(events_obstacles, [state](const auto& each) {
            return each.state == state || each.state.empty();
        });
        Fix fix{.text = obstacle.cure};
        if (pod != nullptr) {
            const auto name = shell_word(name_of(*pod));
            fix.commands = {installation->kubectl("describe pod " + name),
                            installation->kubectl("logs " + name + " --all-containers --tail 50")};
        }
        auto finding = events_missing(obstacle.code, obstacle.cause, std::move(fix));
        finding.nodes = {node};
        finding.details = {fmt::format("{}: {}", node, detail)};
        check->add(std::move(finding));
    }

    void examine(const fleet::AgentStatus& agent, std::int64_t vms) const {
        const auto health = agent.listener.value_or(migration::ListenerHealth{});
        if (health.state == "off") {
            auto finding = events_old_agent(*installation);
            finding.nodes = {node};
            check->add(std::move(finding));
        } else if (health.state != "listening") {
            report(health.state == "pods-unreadable" ? "no-socket" : health.state, health.state);
        }
        for (const auto& [state, count] : health.launchers) {
            vms -= state == "connecting" ? 0 : count;
            if (count > 0 && state != "connected" && state != "connecting") {
                report(state, fmt::format("{} {}", count, state));
            }
        }
        if (health.state == "listening" && vms > 0) {
            report("no-socket", fmt::format("{} not connected", vms));
        }
    }
};

/// A migrating VM is left out, because its source's libvirt ends before its node name changes.
ByName<std::int64_t> settled_vms_by_node(const Input& input) {
    ByName<std::int64_t> counts;
    for (const auto& vmi : input.dump.objects.vmis) {
        if (vmi.phase == "Running" && !(vmi.migration && vmi.migration->is_under_way())) {
            ++counts[std::string{vmi.node.view()}];
        }
    }
    return counts;
}

void check_listeners(const Installation& installation, Check& check) {
    const auto reported = reported_agents(installation.input);
    const auto pods = agent_pods(installation);
    auto vms = settled_vms_by_node(installation.input);
    unsigned reporting = 0;
    // check_agents() reports the nodes whose agent is absent or silent.
    for (const auto* node : installation.vm_nodes) {
        const auto& name = node->meta.name;
        const NodeEvents events{.installation = &installation,
                                .check = &check,
                                .node = name,
                                .pod = pods.contains(name) ? pods.at(name) : nullptr};
        if (events.pod != nullptr && lacks_only_listener(*events.pod)) {
            events.report("no-listener", pod_state(*events.pod));
        } else if (reported && reported->contains(name) && reported->at(name)->fresh) {
            events.examine(*reported->at(name), vms[name]);
            ++reporting;
        }
    }
    if (!reported && !installation.vm_nodes.empty()) {
        report_no_status(installation, check);
    } else if (reporting > 0) {
        check.pass(fmt::format(
            "Every agent that reports receives libvirt's domain events ({} in all).", reporting));
    }
}

}  // namespace

void check_events(const Installation& installation, Check& check) {
    if (disables_listener(installation.daemon_set)) {
        check.add(events_off(installation));
    } else if (has_argument(installation.daemon_set, "--events-socket=")) {
        check_listeners(installation, check);
    } else if (installation.daemon_set != nullptr) {
        check.add(events_old_agent(installation));
    }
}

}  // namespace scout::doctor
