// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/stop_hook_patch.h"

#include <string>
#include <string_view>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "kube/kubevirt/new_pod.h"
#include "kube/kubevirt/stop_hook.h"

namespace scout::cluster {
namespace {

/// The agent finds this FIFO in the pod's emptyDir `sockets` (launcher/launcher_sockets.h).
constexpr std::string_view compute_fifo = "/var/run/kubevirt/sockets/virt-scout-stop";
/// KubeVirt mounts this folder in compute and in every virtiofs container.
constexpr std::string_view share_fifo_prefix =
    "/var/run/kubevirt/virtiofs-containers/virt-scout-stop-";

/// "$@" is the hook that the container had before, if any. The first rm removes the FIFO of a hook
/// that a kubelet restart killed. Opening a FIFO for reading and writing never blocks. The first
/// timeout is shorter because the runtime takes up to a second to start the hook. The execute bit
/// shows the agent that the hook accepts "hold SECONDS".
std::string hook_script(const kube::GuestContainer& container) {
    const std::string prefix{share_fifo_prefix};
    const auto fifo =
        container.is_compute ? std::string{compute_fifo} : prefix + std::to_string(container.index);
    const auto relay =
        container.is_compute
            ? "for s in " + prefix + R"(*; do [ -p "$s" ] && echo hold $t 1<>"$s"; done)"
            : ":";
    return std::string{kube::stop_hook_marker} + "\"$@\" &\nf=" + fifo + R"(
rm -f $f
if mkfifo -m 760 $f && exec 3<>$f; then
  t=)" + std::to_string(unanswered_hook_time.count()) +
           R"(
  while read -r -t $t -u 3 word t && [ "$word" = hold ]; do [ "$t" ] || t=4; )" +
           relay + R"(; done
  rm -f $f
fi
wait $!
)";
}

boost::json::object hook_operation(const kube::GuestContainer& container) {
    boost::json::array command{"/bin/bash", "-c", hook_script(container), "virt-scout"};
    for (const auto& word : container.hook_command) {
        command.emplace_back(word);
    }
    boost::json::object hook;
    hook["exec"].emplace_object()["command"] = std::move(command);
    auto path = "/spec/containers/" + std::to_string(container.index) + "/lifecycle";
    boost::json::object operation;
    operation["op"] = "add";
    if (container.has_lifecycle) {
        operation["path"] = path + "/preStop";
        operation["value"] = std::move(hook);
    } else {
        operation["path"] = path;
        operation["value"].emplace_object()["preStop"] = std::move(hook);
    }
    return operation;
}

}  // namespace

StopHookPatch add_stop_hooks(const kube::NewPod& pod) {
    StopHookPatch result;
    if (pod.role != "virt-launcher") {
        return result;
    }
    boost::json::array patch;
    for (const auto& container : pod.guest_containers) {
        if (container.hook == kube::StopHook::other) {
            result.warnings.push_back("container " + std::to_string(container.index) +
                                      " keeps its preStop hook and does not get virt-scout's, "
                                      "because only exec hooks can be combined");
        } else if (container.hook != kube::StopHook::ours) {
            patch.emplace_back(hook_operation(container));
        }
    }
    if (!patch.empty()) {
        result.patch = boost::json::serialize(patch);
    }
    return result;
}

}  // namespace scout::cluster
