// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "cli/session/session.h"
#include "migration/diagnosis/printed_commands.h"

namespace scout::cli {

/// Quotes one of the user's own arguments for a POSIX shell. Unlike shell_word(), which is for
/// names from a cluster, it keeps any text: a path may have apostrophes or non-ASCII letters.
[[nodiscard]] inline std::string quoted_argument(std::string_view text) {
    constexpr std::string_view plain =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._/@:";
    if (!text.empty() && text.find_first_not_of(plain) == std::string_view::npos) {
        return std::string{text};
    }
    std::string out = "'";
    for (const char c : text) {
        out += c == '\'' ? std::string{R"('"'"')"} : std::string(1, c);
    }
    return out + "'";
}

/// Makes printed commands address the dump or cluster of this command line.
[[nodiscard]] inline migration::PrintedCommands printed_commands(const DumpRequest& request) {
    migration::PrintedCommands commands;
    // A pipe cannot be read again, so the commands address the cluster.
    const auto is_pipe = [](const std::string& path) {
        return path == "-" || path.starts_with("/dev/") || path.starts_with("/proc/");
    };
    if (!request.paths.empty() && std::ranges::none_of(request.paths, is_pipe)) {
        commands.source.clear();
        for (const auto& path : request.paths) {
            commands.source += " --from " + quoted_argument(path);
        }
    }
    const auto keep = [&commands](const std::string& flag, const std::string& value) {
        if (!value.empty()) {
            commands.access += " " + flag + " " + quoted_argument(value);
        }
    };
    keep("--kubeconfig", request.access.kubeconfig);
    keep("--context", request.access.context);
    keep("--as", request.access.as_user);
    for (const auto& group : request.access.as_groups) {
        keep("--as-group", group);
    }
    keep("--request-timeout", request.access.request_timeout);
    return commands;
}

}  // namespace scout::cli
