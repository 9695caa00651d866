// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <set>
#include <string_view>

namespace scout::cluster {

/// Tells which files kustomize applies as patches. Blocking.
class Kustomizations {
public:
    /// Notes the files that a kustomization lists. Any other file is ignored.
    void add(const std::filesystem::path& file, std::string_view text);

    /// Whether a kustomization lists the file as a patch, and none as a resource. Also reads the
    /// kustomizations in the folders above the file, which may have been named alone.
    [[nodiscard]] bool is_patch(const std::filesystem::path& file);

private:
    std::set<std::filesystem::path> patches_;
    std::set<std::filesystem::path> resources_;
    std::set<std::filesystem::path> searched_;  ///< folders
};

}  // namespace scout::cluster
