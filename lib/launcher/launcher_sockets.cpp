// SPDX-License-Identifier: Apache-2.0
#include "launcher/launcher_sockets.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/os/files.h"
#include "base/os/system_text.h"

namespace scout::launcher {
namespace {

constexpr const char* ready_name = "launcher-sock";
constexpr const char* unresponsive_name = "launcher-unresponsive";
constexpr const char* stop_hook_name = "virt-scout-stop";
constexpr int folder_flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
/// A pod's UID has 36 characters; the kubelet's own names are not much longer.
constexpr std::size_t uid_limit = 128;

/// Not there, or no folder of the kubelet's. Anything else says nothing of the pod: no descriptor
/// may be left, or the disk be ill.
bool says_none(int error) {
    return error == ENOENT || error == ENOTDIR || error == ELOOP || error == EACCES;
}

/// The folder with the socket of one pod. Errors: not_found (the pod has none), unavailable.
Result<UniqueFd> open_sockets(const UniqueFd& pods, const std::string& pod_uid,
                              const char* volume = "sockets") {
    UniqueFd folder;
    for (const auto* step : {pod_uid.c_str(), "volumes", "kubernetes.io~empty-dir", volume}) {
        UniqueFd next{::openat((folder ? folder : pods).get(), step, folder_flags)};
        if (!next) {
            const int error = errno;
            return fail(says_none(error) ? Errc::not_found : Errc::unavailable,
                        "directories of pod " + pod_uid + ": " + system_text(error));
        }
        folder = std::move(next);
    }
    return folder;
}

std::optional<struct stat> look(const UniqueFd& folder, const char* name) {
    struct stat info{};
    if (::fstatat(folder.get(), name, &info, AT_SYMLINK_NOFOLLOW) != 0) {
        return std::nullopt;
    }
    return info;
}

LauncherSocket state_of(const UniqueFd& folder, std::string pod_uid) {
    LauncherSocket found{.pod_uid = std::move(pod_uid)};
    if (look(folder, unresponsive_name)) {
        found.state = SocketState::unresponsive;
        return found;
    }
    const auto socket = look(folder, ready_name);
    if (!socket) {
        return found;
    }
    if (!S_ISSOCK(socket->st_mode)) {
        found.state = SocketState::foreign;
        return found;
    }
    found.state = SocketState::ready;
    found.device = socket->st_dev;
    found.inode = socket->st_ino;
    return found;
}

Result<UniqueFd> open_pods(const std::filesystem::path& pods_dir) {
    UniqueFd pods{::open(pods_dir.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC)};
    if (!pods) {
        const int error = errno;
        return fail(error == ENOENT ? Errc::not_found : Errc::unavailable,
                    pods_dir.string() + ": " + system_text(error));
    }
    return pods;
}

/// A new socket of ours, connected to the one that a descriptor stands for. The kernel finds that
/// by the descriptor: the path is short, and cannot change its meaning.
Result<UniqueFd> connect_to(const UniqueFd& place, const std::string& pod_uid) {
    const std::string path = "/proc/self/fd/" + std::to_string(place.get());
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, path.data(), std::min(path.size(), sizeof(address.sun_path) - 1));
    UniqueFd own{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0)};
    // sockaddr_un is passed as sockaddr: the form of the system call.
    const auto* generic = reinterpret_cast<const sockaddr*>(&address);
    if (!own || ::connect(own.get(), generic, sizeof(address)) != 0) {
        const int error = errno;
        return fail(Errc::unavailable,
                    "launcher of pod " + pod_uid + ": cannot connect: " +
                        (error == EAGAIN ? "it is not accepting connections" : system_text(error)));
    }
    return own;
}

/// The name of libvirt's socket in its folder. Empty if a link leads elsewhere.
std::string libvirt_socket_name(const UniqueFd& folder) {
    constexpr const char* name = "virtqemud-sock";
    std::array<char, 256> text{};
    if (::readlinkat(folder.get(), name, text.data(), text.size() - 1) < 0) {
        return name;
    }
    const std::filesystem::path target{text.data()};
    const auto parent = target.parent_path();
    // The launcher has this folder at /var/run/libvirt.
    const bool beside =
        parent.empty() || parent == "." || parent == "/var/run/libvirt" || parent == "/run/libvirt";
    return beside ? target.filename().string() : "";
}

}  // namespace

Result<std::vector<LauncherSocket>> find_launchers(const std::filesystem::path& pods_dir) {
    const auto entries = list_folder(pods_dir, [](const std::filesystem::directory_entry& entry) {
        std::error_code ignored;
        return entry.symlink_status(ignored).type() == std::filesystem::file_type::directory;
    });
    if (!entries) {
        return fail(entries.error());
    }
    const auto pods = open_pods(pods_dir);
    if (!pods) {
        return fail(pods.error());
    }
    std::vector<LauncherSocket> found;
    for (const auto& entry : *entries) {
        auto pod_uid = entry.filename().string();
        if (pod_uid.size() > uid_limit || found.size() == launchers_limit) {
            continue;
        }
        const auto folder = open_sockets(*pods, pod_uid);
        if (folder) {
            found.push_back(state_of(*folder, std::move(pod_uid)));
        } else if (folder.error().code != Errc::not_found) {
            return fail(folder.error());
        }
    }
    return found;
}

Result<UniqueFd> connect_launcher(const std::filesystem::path& pods_dir,
                                  const LauncherSocket& socket) {
    const auto pods = open_pods(pods_dir);
    if (!pods) {
        return fail(pods.error());
    }
    const auto folder = open_sockets(*pods, socket.pod_uid);
    const UniqueFd place{
        folder ? ::openat(folder->get(), ready_name, O_PATH | O_NOFOLLOW | O_CLOEXEC) : -1};
    struct stat info{};
    if (!place || ::fstat(place.get(), &info) != 0) {
        return fail(Errc::not_found, "launcher of pod " + socket.pod_uid + ": its socket is gone");
    }
    if (!S_ISSOCK(info.st_mode) || info.st_dev != socket.device || info.st_ino != socket.inode) {
        return fail(Errc::refused, "launcher of pod " + socket.pod_uid +
                                       ": its socket has been replaced by another file");
    }
    return connect_to(place, socket.pod_uid);
}

Result<LibvirtSocket> open_libvirt_socket(const std::filesystem::path& pods_dir,
                                          const std::string& pod_uid) {
    const auto folder = open_pods(pods_dir).and_then([&pod_uid](const UniqueFd& pods) {
        return open_sockets(pods, pod_uid, "libvirt-runtime");
    });
    if (!folder) {
        return fail(folder.error());
    }
    // One name is opened without following it, and the result is checked, so a swap gains nothing.
    UniqueFd file{::openat(folder->get(), libvirt_socket_name(*folder).c_str(),
                           O_PATH | O_NOFOLLOW | O_CLOEXEC)};
    struct stat info{};
    if (!file || ::fstat(file.get(), &info) != 0 || !S_ISSOCK(info.st_mode)) {
        return fail(Errc::unavailable, "pod " + pod_uid + " has no libvirt socket");
    }
    return LibvirtSocket{.file = std::move(file),
                         .identity = {static_cast<std::int64_t>(info.st_ino), info.st_ctim.tv_sec,
                                      info.st_ctim.tv_nsec}};
}

Result<StopHookPipe> open_stop_hook(const std::filesystem::path& pods_dir,
                                    const std::string& pod_uid) {
    const auto no_hook = [] { return fail(Errc::not_found, "no preStop hook is running"); };
    // One cheap call settles the usual case. It follows links, so it proves nothing.
    // access() would ignore the capability that lets a confined agent into the kubelet's folders.
    struct stat info{};
    if (::lstat((pods_dir / pod_uid / sockets_folder / stop_hook_name).c_str(), &info) != 0) {
        const int error = errno;
        return error == ENOENT || error == ENOTDIR
                   ? no_hook()
                   : fail(Errc::unavailable,
                          "directories of pod " + pod_uid + ": " + system_text(error));
    }
    const auto folder = open_pods(pods_dir).and_then(
        [&pod_uid](const UniqueFd& pods) { return open_sockets(pods, pod_uid); });
    // The pod owns the folder. O_PATH lets us check the type before anything is really opened.
    const UniqueFd place{
        folder ? ::openat(folder->get(), stop_hook_name, O_PATH | O_NOFOLLOW | O_CLOEXEC) : -1};
    if (!place || ::fstat(place.get(), &info) != 0 || !S_ISFIFO(info.st_mode)) {
        return no_hook();
    }
    const auto path = "/proc/self/fd/" + std::to_string(place.get());
    UniqueFd writer{::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC)};
    if (!writer) {
        const int error = errno;
        return fail(Errc::unavailable,
                    "preStop hook of pod " + pod_uid + ": " + system_text(error));
    }
    using namespace std::chrono;
    const auto changed = seconds{std::clamp<std::int64_t>(info.st_mtim.tv_sec, 0, 1LL << 40)} +
                         floor<milliseconds>(nanoseconds{info.st_mtim.tv_nsec});
    const auto older = (info.st_mode & S_IXUSR) != 0 ? 2U : 1U;
    return StopHookPipe{.writer = std::move(writer),
                        .changed = WallTime{changed},
                        .version = (info.st_mode & S_IXGRP) != 0 ? 3U : older};
}

}  // namespace scout::launcher
