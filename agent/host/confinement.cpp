// SPDX-License-Identifier: Apache-2.0
#include "agent/host/confinement.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstddef>
#include <sstream>
#include <system_error>
#include <utility>

#include <grp.h>
#include <linux/capability.h>
#include <spdlog/spdlog.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/logging.h"
#include "base/os/files.h"
#include "base/os/system_text.h"

namespace scout::agent {
namespace {

/// D-Bus accepts only users that the host knows, and every host knows this one.
constexpr uid_t nobody = 65534;
constexpr std::size_t mountinfo_limit = std::size_t{64} << 20U;
constexpr int max_stacked_mounts = 16;

struct MountEntry {
    std::string id;
    std::string parent;
    std::string point;
    bool shared = false;
};

/// The kernel writes a space, a tab, a newline and a backslash in octal: "\040".
std::string unescape_mount_point(std::string_view text) {
    std::string plain;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '\\' && at + 3 < text.size()) {
            unsigned code = 0;
            std::from_chars(text.data() + at + 1, text.data() + at + 4, code, 8);
            plain += static_cast<char>(code);
            at += 3;
        } else {
            plain += text[at];
        }
    }
    return plain;
}

std::vector<MountEntry> parse_mountinfo(std::string_view text) {
    std::vector<MountEntry> mounts;
    std::istringstream lines{std::string{text}};
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words{line};
        MountEntry mount;
        std::string word;
        words >> mount.id >> mount.parent >> word >> word >> mount.point;
        mount.point = unescape_mount_point(mount.point);
        while (words >> word && word != "-") {
            mount.shared = mount.shared || word.starts_with("shared:");
        }
        mounts.push_back(std::move(mount));
    }
    return mounts;
}

Status unmount_volumes(const std::filesystem::path& pods_dir) {
    std::string error = "mounts are stacked too deeply";
    for (int pass = 0; pass < max_stacked_mounts; ++pass) {
        const auto points = read_file("/proc/self/mountinfo", mountinfo_limit)
                                .and_then([&pods_dir](const std::string& text) {
                                    return private_submounts(text, pods_dir.string());
                                });
        if (!points) {
            return fail(points.error());
        }
        if (points->empty()) {
            return {};
        }
        for (const auto& point : *points) {
            if (::umount2(point.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0) {
                error = point + ": " + system_text(errno);
            }
        }
    }
    return fail(Errc::unavailable, std::move(error));
}

Status become_nobody() {
    std::vector<gid_t> groups;
    struct stat kvm{};
    if (::stat("/dev/kvm", &kvm) == 0 && kvm.st_gid != 0) {
        groups.push_back(kvm.st_gid);
    }
    __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
    std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> capabilities{};
    capabilities[0].permitted = capabilities[0].effective = 1U << unsigned{CAP_DAC_OVERRIDE};
    // NOLINTBEGIN(cppcoreguidelines-pro-type-vararg): the kernel's interface
    const bool done = ::prctl(PR_SET_NO_NEW_PRIVS, 1UL, 0UL, 0UL, 0UL) == 0 &&
                      ::prctl(PR_SET_KEEPCAPS, 1UL, 0UL, 0UL, 0UL) == 0 &&
                      ::setgroups(groups.size(), groups.data()) == 0 &&
                      ::setresgid(nobody, nobody, nobody) == 0 &&
                      ::setresuid(nobody, nobody, nobody) == 0 &&
                      ::syscall(SYS_capset, &header, capabilities.data()) == 0;
    // NOLINTEND(cppcoreguidelines-pro-type-vararg)
    if (!done) {
        return fail(Errc::unavailable,
                    "expected to start as root with CAP_SETUID, CAP_SETGID and CAP_DAC_OVERRIDE: " +
                        system_text(errno));
    }
    return {};
}

/// The probe's child has no capability, so it must own this folder. The content is only a cache.
void own_embed_root(const std::filesystem::path& root) {
    struct stat info{};
    std::error_code ignored;  // the probe reports a folder that it cannot use
    if (::lstat(root.c_str(), &info) == 0 && info.st_uid != nobody) {
        std::filesystem::remove_all(root, ignored);
    }
    std::filesystem::create_directories(root, ignored);
}

}  // namespace

Result<std::vector<std::string>> private_submounts(std::string_view mountinfo,
                                                   const std::string& folder) {
    const auto mounts = parse_mountinfo(mountinfo);
    const auto top = std::find_if(mounts.rbegin(), mounts.rend(),
                                  [&folder](const auto& mount) { return mount.point == folder; });
    if (top == mounts.rend()) {
        return fail(Errc::invalid, folder + ": expected a mount point");
    }
    std::vector<std::string> points;
    for (const auto& mount : mounts) {
        if (mount.shared && (mount.point == folder || mount.point.starts_with(folder + "/"))) {
            return fail(Errc::invalid,
                        mount.point + ": expected a private mount, found a shared one");
        }
        if (mount.parent == top->id) {
            points.push_back(mount.point);
        }
    }
    return points;
}

Status confine(const std::filesystem::path& pods_dir, const std::filesystem::path& embed_root) {
    // VMs are still protected if this fails, so the agent continues.
    if (const auto hidden = pods_dir.empty() ? Status{} : unmount_volumes(pods_dir); !hidden) {
        spdlog::warn("the volumes of other pods stay visible to the agent error={}",
                     log_value(hidden.error().message));
    }
    if (auto dropped = become_nobody(); !dropped) {
        return dropped;
    }
    own_embed_root(embed_root);
    spdlog::info("confined uid={} capabilities=DAC_OVERRIDE", nobody);
    return {};
}

}  // namespace scout::agent
