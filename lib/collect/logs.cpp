// SPDX-License-Identifier: Apache-2.0
#include "collect/logs.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "collect/redact.h"

namespace scout::collect {
namespace {

using cluster::LogState;
using cluster::PodLog;
using NameSet = std::set<std::string, std::less<>>;

constexpr std::size_t max_launcher_logs = 100;
constexpr std::size_t max_handler_logs = 50;
constexpr std::size_t max_failed_logs = 10;

/// The VMs that `why` may read logs for, and the nodes that they have used.
struct Troubled {
    NameSet vms;  ///< NAMESPACE/NAME
    NameSet uids;
    NameSet nodes;
};

std::string vm_of(const kube::PodRecord& launcher) {
    return launcher.meta.space.str() + "/" + launcher.vmi_name;
}

Troubled find_troubled(const cluster::Records& records) {
    Troubled out;
    for (const auto& vm : records.vms) {
        if (vm.start_failures > 0) {
            out.vms.insert(cluster::full_name(vm.meta));
        }
    }
    for (const auto& vmi : records.vmis) {
        if (vmi.phase != "Running") {
            out.vms.insert(cluster::full_name(vmi.meta));
        }
    }
    for (const auto& move : records.moves) {
        if (move.phase != "Succeeded") {
            out.vms.insert(move.meta.space.str() + "/" + move.vmi_name.str());
        }
    }
    for (const auto& pod : records.launchers) {
        if (pod.phase == "Failed") {
            out.vms.insert(vm_of(pod));
        }
    }
    for (const auto& event : records.events) {
        if (event.kind != "VirtualMachineInstance" || event.host.empty()) {
            continue;
        }
        // The Event may be all that is left of a VMI that crashed.
        const auto vm = event.space.str() + "/" + event.name.str();
        if (event.warning || out.vms.contains(vm)) {
            out.vms.insert(vm);
            out.nodes.insert(event.host.str());
        }
    }
    return out;
}

/// Returns the newest launchers first, and adds their VMIs and nodes to `troubled`.
std::vector<const kube::PodRecord*> launchers_of(const cluster::Records& records,
                                                 Troubled& troubled) {
    std::vector<const kube::PodRecord*> out;
    for (const auto& pod : records.launchers) {
        if (pod.phase != "Pending" && troubled.vms.contains(vm_of(pod))) {
            out.push_back(&pod);
            troubled.uids.insert(pod.vmi_uid);
            troubled.nodes.insert(pod.node.str());
        }
    }
    troubled.uids.erase("");
    std::ranges::stable_sort(out, std::ranges::greater{}, &kube::PodRecord::creation);
    return out;
}

/// Returns the virt-handlers on the VMs' nodes first. A VM without a pod may have used any node.
std::vector<const kube::PodRecord*> handlers_of(const cluster::Records& records,
                                                const Troubled& troubled) {
    const bool any_node = std::ranges::any_of(
        records.vms, [](const cluster::VmRecord& vm) { return vm.start_failures > 0; });
    std::vector<const kube::PodRecord*> out;
    for (const bool used : {true, false}) {
        for (const auto& pod : records.handlers) {
            if (troubled.nodes.contains(pod.node.view()) == used && (used || any_node)) {
                out.push_back(&pod);
            }
        }
    }
    return out;
}

void add_logs(const std::vector<const kube::PodRecord*>& pods, std::string_view container,
              std::size_t limit, std::vector<PodLog>& logs) {
    for (std::size_t i = 0; i < std::min(limit, pods.size()); ++i) {
        logs.push_back({.ns = pods[i]->meta.space.str(),
                        .pod = pods[i]->meta.name,
                        .container = std::string{container}});
    }
}

std::vector<std::string> log_warnings(const std::vector<PodLog>& logs, std::size_t skipped) {
    std::vector<std::string> out;
    for (const auto& log : logs) {
        if (log.state == LogState::failed) {
            out.push_back(fmt::format("failed to read the log of {}/{}: {}", log.ns, log.pod,
                                      without_url_credentials(log.error)));
        }
    }
    if (const auto count = std::ranges::count(logs, LogState::forbidden, &PodLog::state)) {
        out.push_back(fmt::format("you are not allowed to get pods/log of {} of {} pods", count,
                                  logs.size()));
    }
    if (skipped > 0) {
        out.push_back(fmt::format("the logs of {} more pods were not requested", skipped));
    }
    return out;
}

}  // namespace

CollectedLogs collect_logs(const cluster::Records& records, const cluster::LogGet& get) {
    auto troubled = find_troubled(records);
    const auto launchers = launchers_of(records, troubled);
    const auto handlers = handlers_of(records, troubled);
    std::vector<PodLog> logs;
    add_logs(launchers, cluster::launcher_container, max_launcher_logs, logs);
    add_logs(handlers, cluster::handler_container, max_handler_logs, logs);
    const auto keep = [&troubled](const PodLog& log, const cluster::LogLine& line) {
        return log.container == cluster::launcher_container || troubled.uids.contains(line.uid) ||
               troubled.vms.contains(line.ns + "/" + line.name);
    };
    CollectedLogs out;
    std::size_t requested = 0;
    std::size_t failed = 0;
    // Each failure may be a timeout.
    while (requested < logs.size() && failed < max_failed_logs) {
        auto& log = logs[requested++];
        cluster::fetch_log(get, std::nullopt, keep, log);
        failed += log.state == LogState::failed ? 1U : 0U;
        for (auto& line : log.lines) {
            line.text = without_url_credentials(line.text);
        }
        if (log.state == LogState::read) {
            out.items.push_back(cluster::encode_pod_log(log));
        }
    }
    out.warnings = log_warnings(logs, launchers.size() + handlers.size() - requested);
    return out;
}

}  // namespace scout::collect
