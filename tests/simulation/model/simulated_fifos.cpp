// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/simulated_fifos.h"

#include <algorithm>
#include <utility>

#include "simulation/model/kubelet_pod.h"

namespace scout::simulation {

SimulatedFifos::SimulatedFifos(Process& process, NodeModel& node)
    : process_(process),
      node_(node),
      timer_(process.loop()),
      folder_watch_(node.folder_changes.add([this](const auto& pod) { on_change(pod); })) {}

void SimulatedFifos::on_change(const std::string& pod_uid) {
    if (std::ranges::count(watched_, pod_uid) > 0 && !std::exchange(changed_, true)) {
        timer_.cancel();
    }
}

Task<bool> SimulatedFifos::wait(Duration limit) {
    constexpr Duration debounce{20};
    if (!changed_) {
        timer_.expires_after(limit);
        co_await timer_.wait();
    }
    if (changed_) {
        timer_.expires_after(debounce);
        co_await timer_.wait();
    }
    co_return std::exchange(changed_, false);
}

Task<agent::StopHookScan> SimulatedFifos::open(std::vector<std::string> pods) {
    agent::StopHookScan scan;
    for (const auto& uid : pods) {
        const auto found = node_.pod_folders.find(uid);
        if (found != node_.pod_folders.end() && found->second->hook() != nullptr) {
            auto* const pod = found->second;
            scan.opened[uid] = {
                .write = [this, pod](std::string_view line) { return write(*pod, line); },
                .changed = pod->hook()->fifo_changed(),
                .version = pod->hook()->version()};
        }
    }
    co_return scan;
}

bool SimulatedFifos::write(KubeletPod& pod, std::string_view line) {
    if (!process_.alive()) {
        return false;
    }
    node_.context.trace.note(pod.object().uid, line.substr(0, line.find('\n')));
    return pod.hook() != nullptr && pod.hook()->write_fifo(line);
}

}  // namespace scout::simulation
