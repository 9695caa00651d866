// SPDX-License-Identifier: Apache-2.0
#include "agent/events/socket_offers.h"

#include <algorithm>

#include "base/os/files.h"
#include "libvirt_glue/events/listener_protocol.h"

namespace scout::agent {
namespace {

/// A new launcher is checked this often, so that the subscription precedes its domain.
constexpr std::chrono::milliseconds starting_interval{100};
constexpr std::chrono::minutes starting_period{1};
/// For a socket that has been offered, and for an older pod that is no launcher.
constexpr std::chrono::milliseconds settled_interval{5000};

}  // namespace

Result<std::chrono::milliseconds> SocketOffers::scan(SteadyTime now) {
    if (now >= list_due_) {
        if (const auto listed = list_pods(now); !listed) {
            return fail(listed.error());
        }
        list_due_ = now + scan_interval;
    }
    auto next = scan_interval;
    for (auto& [uid, pod] : pods_) {
        if (now >= pod.due) {
            const auto interval = check(uid, pod, now);
            pod.due = now + interval;
            next = std::min(next, interval);
        }
    }
    return next;
}

Status SocketOffers::list_pods(SteadyTime now) {
    const auto folders = list_folder(pods_dir_, [](const auto& /*entry*/) { return true; });
    if (!folders) {
        return fail(folders.error());
    }
    std::map<std::string, Pod> current;
    for (const auto& folder : *folders) {
        const auto uid = folder.filename().string();
        if (uid == listener_protocol::as_word(uid)) {
            current.insert(pods_.extract(uid));
            current.try_emplace(uid, Pod{.found = now});
        }
    }
    pods_ = std::move(current);
    return {};
}

std::chrono::milliseconds SocketOffers::check(const std::string& uid, Pod& pod, SteadyTime now) {
    const bool starting = !pod.offered && now - pod.found < starting_period;
    auto socket = launcher::open_libvirt_socket(pods_dir_, uid);
    if (!socket) {
        if (socket.error().code == Errc::not_found) {
            return starting ? scan_interval : settled_interval;
        }
        return starting ? starting_interval : scan_interval;
    }
    if (pod.offered != socket->identity &&
        !listener_protocol::send_offer(listener_.get(),
                                       {.pod_uid = uid, .socket_file = std::move(socket->file)})) {
        return scan_interval;
    }
    pod.offered = socket->identity;
    return settled_interval;
}

}  // namespace scout::agent
