// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/yaml/yaml_tree.h"

namespace scout::cluster {

/// Tells which files kustomize applies as patches. Blocking.
class Kustomizations {
public:
    /// Notes the files that a kustomization lists, and the text of a file that may set selectors.
    void add(const std::filesystem::path& file, std::string_view text);

    /// Whether a kustomization lists the file as a patch, and none as a resource. Also reads the
    /// kustomizations in the folders above the file, which may have been named alone.
    [[nodiscard]] bool is_patch(const std::filesystem::path& file);

    /// Whether kustomizations include the file, and each build with it has a patch that gives the
    /// named MigrationPolicy selectors. Call is_patch() for the file first.
    [[nodiscard]] bool patches_selectors(const std::filesystem::path& file,
                                         std::string_view policy) const;

private:
    /// `entry`: an item of one of the folder's lists of patches.
    [[nodiscard]] bool sets_selectors(const std::filesystem::path& folder, const YamlNode& entry,
                                      std::string_view policy) const;

    std::set<std::filesystem::path> patches_;
    /// For each resource, which is a file or a folder, the folders that include it.
    std::map<std::filesystem::path, std::set<std::filesystem::path>> resources_;
    std::map<std::filesystem::path, std::vector<YamlNode>> patch_entries_;  ///< by folder
    std::map<std::filesystem::path, std::string> texts_;
    std::set<std::filesystem::path> searched_;  ///< folders
};

}  // namespace scout::cluster
