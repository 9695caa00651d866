// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace scout::agent {

/// Lists the mount points directly below the mount at `folder`, given `/proc/self/mountinfo`.
/// Fails if `folder` is no mount point, or if an unmount there would reach other namespaces.
[[nodiscard]] Result<std::vector<std::string>> private_submounts(std::string_view mountinfo,
                                                                 const std::string& folder);

/// Gives up what the agent's container has only because Kubernetes cannot grant less.
///
/// A hostPath mount is recursive, so `pods_dir` brings the tokens, Secrets and persistent volumes
/// of all running pods; they are unmounted. Root may command systemd over D-Bus, so the process
/// becomes `nobody`. It keeps CAP_DAC_OVERRIDE for the launchers' sockets and FIFOs.
///
/// Call it before any thread starts. Needs CAP_SYS_ADMIN, CAP_SETUID and CAP_SETGID.
[[nodiscard]] Status confine(const std::filesystem::path& pods_dir,
                             const std::filesystem::path& embed_root);

}  // namespace scout::agent
