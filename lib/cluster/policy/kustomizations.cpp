// SPDX-License-Identifier: Apache-2.0
#include "cluster/policy/kustomizations.h"

#include <algorithm>
#include <array>
#include <string>
#include <system_error>

#include "base/os/files.h"
#include "base/yaml/yaml_tree.h"

namespace scout::cluster {
namespace {

constexpr std::array<std::string_view, 3> kustomization_names{"kustomization.yaml",
                                                              "kustomization.yml", "Kustomization"};

std::filesystem::path normal_path(const std::filesystem::path& path) {
    std::error_code ignored;
    return std::filesystem::absolute(path, ignored).lexically_normal();
}

/// An item is a path, or a map with the key `path`.
void add_listed_files(const YamlNode& list, const std::filesystem::path& folder,
                      std::set<std::filesystem::path>& files) {
    for (const auto& item : list.items()) {
        const auto path = item.is_map() ? item["path"] : item;
        if (path.is_scalar() && path.text().find('\n') == std::string::npos) {
            files.insert(normal_path(folder / path.text()));
        }
    }
}

}  // namespace

void Kustomizations::add(const std::filesystem::path& file, std::string_view text) {
    if (std::ranges::count(kustomization_names, file.filename().string()) == 0 ||
        text.size() > document_limit) {
        return;
    }
    if (const auto tree = parse_yaml_tree(text)) {
        add_listed_files(tree->root["patches"], file.parent_path(), patches_);
        add_listed_files(tree->root["patchesStrategicMerge"], file.parent_path(), patches_);
        add_listed_files(tree->root["resources"], file.parent_path(), resources_);
    }
}

bool Kustomizations::is_patch(const std::filesystem::path& file) {
    const auto path = normal_path(file);
    for (auto folder = path.parent_path(); searched_.insert(folder).second;
         folder = folder.parent_path()) {
        for (const auto name : kustomization_names) {
            if (const auto text = read_file(folder / name)) {
                add(folder / name, *text);
            }
        }
    }
    return patches_.contains(path) && !resources_.contains(path);
}

}  // namespace scout::cluster
