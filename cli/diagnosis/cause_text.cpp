// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/cause_text.h"

#include <fmt/format.h>

#include "base/text/shell_word.h"

namespace scout::cli {
namespace {

using migration::Cause;

constexpr const char* audit_advice =
    "if that was not intended, find the request in the API server's audit log";

std::string node_phrase(const cluster::CauseStory& story) {
    return story.node.empty() ? "its node" : "node " + story.node;
}

/// Causes against which virt-scout can protect a VM.
CauseText describe_eviction(Cause cause, const cluster::CauseStory& story,
                            const migration::PrintedCommands& commands) {
    const auto& resource = story.answer.resource;
    // `protection` knows running VMs only.
    const auto protection =
        story.vmi_phase == "Running" ? commands.query("protection " + shell_word(story.vmi)) : "";
    if (cause == Cause::node_pressure) {
        return {fmt::format("{} was low on {}", node_phrase(story),
                            resource.empty() ? "a resource" : resource),
                "reduce the load on the node, and check whether the VM would migrate in time",
                protection};
    }
    if (cause == Cause::api_eviction) {
        return {"a drain or another client evicted its pod",
                "check that the VM can migrate, and that its evictionStrategy is LiveMigrate",
                protection};
    }
    if (cause == Cause::preemption) {
        return {"a pod of higher priority preempted its pod",
                "give the VM a higher priorityClassName, or add capacity", protection};
    }
    return {node_phrase(story) + " shut down", "drain a node before you shut it down", protection};
}

/// Other causes that lie in the node or in the control plane.
CauseText describe_node_cause(Cause cause, const cluster::CauseStory& story,
                              const migration::PrintedCommands& commands) {
    const auto node = node_phrase(story);
    const auto describe =
        story.node.empty() ? "" : commands.kubectl("describe node " + shell_word(story.node));
    if (cause == Cause::taint) {
        return {node + " had a NoExecute taint",
                "drain a node before you taint it, or give the VM a toleration", describe};
    }
    if (cause == Cause::node_removed) {
        return {node + " was deleted", "drain a node before you delete it"};
    }
    if (cause == Cause::node_unresponsive) {
        return {node + " stopped reporting",
                "check the node; the guest may still run, so fence the node before you start the "
                "VM elsewhere",
                describe};
    }
    if (cause == Cause::kubelet_readmission) {
        return {"a restarted kubelet rejected its pod",
                "check that the node's labels and resources still fit its VMs before you restart "
                "a kubelet",
                describe};
    }
    return {"the pod garbage collector deleted its pod",
            "check whether the node was deleted, not ready or out of service",
            commands.kubectl("get nodes")};
}

CauseText describe_failed_migration(const cluster::CauseStory& story,
                                    const migration::PrintedCommands& commands) {
    return {"a failed migration left no running guest",
            "if the guest reached its target, check the load on virt-handler and virt-api; "
            "otherwise check the migration network, and whether the VM's policy allows post-copy",
            story.vmi_phase.empty() ? "" : commands.query("policy " + shell_word(story.vmi))};
}

CauseText describe_guest_cause(Cause cause) {
    if (cause == Cause::guest_shutdown) {
        return {"the guest OS powered off", "if that was not intended, read the guest's logs"};
    }
    if (cause == Cause::guest_crash) {
        return {"the guest OS or QEMU crashed",
                "read the guest's logs, and the launcher pod's log if the pod still exists"};
    }
    if (cause == Cause::io_error) {
        return {"a disk reported an I/O error",
                "check the volume's storage and free space, then unpause the VM"};
    }
    return {"the guest could not be launched", "fix the error that the evidence shows"};
}

}  // namespace

CauseText describe_cause(const cluster::CauseStory& story,
                         const migration::PrintedCommands& commands) {
    if (!story.answer.cause) {
        return {};
    }
    const auto& resource = story.answer.resource;
    switch (*story.answer.cause) {
        case Cause::node_pressure:
        case Cause::api_eviction:
        case Cause::preemption:
        case Cause::node_shutdown:
            return describe_eviction(*story.answer.cause, story, commands);
        case Cause::taint:
        case Cause::node_removed:
        case Cause::node_unresponsive:
        case Cause::kubelet_readmission:
        case Cause::garbage_collection:
            return describe_node_cause(*story.answer.cause, story, commands);
        case Cause::own_limit:
            return {"its pod exceeded its own limit" + (resource.empty() ? "" : " on " + resource),
                    "raise that limit, or reduce what the VM uses"};
        case Cause::liveness:
            return {"its liveness probe failed", "check the guest and the VM's livenessProbe"};
        case Cause::owner_delete:
            return {"the VM was stopped, restarted or deleted", audit_advice};
        case Cause::pod_delete:
            return {"its launcher pod was deleted", audit_advice};
        case Cause::guest_shutdown:
        case Cause::guest_crash:
        case Cause::io_error:
        case Cause::start_failure:
            return describe_guest_cause(*story.answer.cause);
        case Cause::migration_failure:
            return describe_failed_migration(story, commands);
        case Cause::unknown:
            break;
    }
    return {};
}

}  // namespace scout::cli
