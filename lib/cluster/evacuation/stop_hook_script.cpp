// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/stop_hook_script.h"

#include <string>
#include <string_view>

#include <fmt/format.h>

namespace scout::cluster {
namespace {

/// The agent finds this FIFO in the pod's emptyDir `sockets` (launcher/launcher_sockets.h).
constexpr std::string_view compute_fifo = "/var/run/kubevirt/sockets/virt-scout-stop";
/// KubeVirt mounts this folder in compute and in every virtiofs container.
constexpr std::string_view share_fifo_prefix =
    "/var/run/kubevirt/virtiofs-containers/virt-scout-stop-";

/// Aborts the migration, and presses the power button. Neither needs virt-handler or the API
/// server.
/// - libvirt delays the button until a migration has ended, and refuses it if the guest has left.
/// - The hook waits for the end of post-copy, and for an incoming guest, which is paused.
/// - An unarmed hook leaves a migration from before the stop alone, as stock KubeVirt does.
///   If virsh is slow, it leaves the button to virt-handler.
constexpr std::string_view shut_down_function = R"sh(socket=/var/run/libvirt/virtqemud-sock
((EUID)) && driver=session || driver=system
v() { timeout -s KILL $((armed ? 5 : 2)) virsh -q -c "qemu+unix:///$driver?socket=$socket" "$@"; }
shut_down() {
  for ((tries = 0; tries < 6; tries++)); do
    [ -S "$socket" ] || return
    ((tries)) && sleep 0.2
    domain=$(v list --uuid) || { ((armed)) && continue; }
    [ "$domain" ] || return
    state=$(v domstate --reason $domain) || { ((armed)) && continue; return; }
    case $armed:$state in
      *"(post-copy)"* | "0:paused (migrating)"*) sleep 0.3; tries=0; continue ;;
      *post-copy* | 0:paused*) return ;;
    esac
    if ((!armed)); then
      job=$(v domjobinfo $domain) || return
      clock
      [[ $job =~ elapsed:\ *([0-9]+) ]] && ((BASH_REMATCH[1] / 10 > now - began)) && return
    fi
    v domjobabort $domain
    v shutdown $domain && return
  done
}
)sh";

/// Times are in hundredths of a second. Once armed, the deadline can only come closer, so an agent
/// that has lost its state cannot spend the guest's time. The FIFO's mode shows the hook's version.
/// While the container's earlier hook ($!) runs, an unarmed hook has delayed nothing.
constexpr std::string_view compute_loop = R"sh(export LC_ALL=C
clock() { read -r now _ </proc/uptime; now=$((10#${now/./})); }
relay() { for s in "$shares"*; do [ -p "$s" ] && echo "$1" 1<>"$s"; done; }
if mkfifo -m 770 $f && exec 3<>$f; then
  clock
  began=$now end=$((now + 100 * t)) armed=0
  while read -r -t $t -u 3 word t && [[ $word = hold || $word = arm ]]; do
    clock
    printf -v t %.0f "${t:-4}e2"
    ((armed)) || end=$((now + t))
    [ $word = arm ] && armed=1 end=$((now + t < end ? now + t : end))
    ((now < end)) || break
    printf -v t %.2f $((end - now))e-2
    relay "hold $t"
  done
  if ((armed)); then
    shut_down
    relay release
  elif [ "$word" != release ] && ! kill -0 $! 2>/dev/null; then
    shut_down
  fi
)sh";

constexpr std::string_view share_loop = R"sh(if mkfifo -m 760 $f && exec 3<>$f; then
  while read -r -t $t -u 3 word t && [ "$word" = hold ]; do :; done
)sh";

}  // namespace

/// The first rm removes the FIFO of a hook that a kubelet restart killed. Opening a FIFO for
/// reading and writing never blocks.
std::string stop_hook_script(const kube::GuestContainer& container) {
    const auto fifo = container.is_compute
                          ? std::string{compute_fifo}
                          : fmt::format("{}{}", share_fifo_prefix, container.index);
    const auto loop = container.is_compute ? fmt::format("shares={}\n{}{}", share_fifo_prefix,
                                                         shut_down_function, compute_loop)
                                           : std::string{share_loop};
    return fmt::format("{}{}\"$@\" &\nf={}\nt={}\nrm -f $f\n{}  rm -f $f\nfi\nwait $!\n",
                       kube::stop_hook_marker, kube::stop_hook_version, fifo,
                       unanswered_hook_time.count(), loop);
}

}  // namespace scout::cluster
