// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace scout::migration {

/// Completes the commands in advice, so that they address the cluster or dump that the user asked.
/// All members and arguments are already quoted for a shell.
struct PrintedCommands {
    std::string source;  ///< " --from PATH"; empty for a cluster
    std::string access;  ///< " --kubeconfig FILE --context NAME"; may be empty

    /// A scoutctl command that reads objects.
    [[nodiscard]] std::string query(const std::string& words) const {
        return "scoutctl " + words + source + access;
    }
    /// A scoutctl command that changes the cluster.
    [[nodiscard]] std::string action(const std::string& words) const {
        return "scoutctl " + words + access;
    }
    [[nodiscard]] std::string kubectl(const std::string& words) const {
        return "kubectl" + access + " " + words;
    }
};

}  // namespace scout::migration
