// SPDX-License-Identifier: Apache-2.0
#include "cluster/policy/kustomizations.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <set>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "base/os/files.h"
#include "base/yaml/yaml_tree.h"

namespace scout::cluster {
namespace {

constexpr std::array<std::string_view, 3> kustomization_names{"kustomization.yaml",
                                                              "kustomization.yml", "Kustomization"};

std::filesystem::path normal_path(const std::filesystem::path& path) {
    std::error_code ignored;
    const auto normal = std::filesystem::absolute(path, ignored).lexically_normal();
    return normal.has_filename() ? normal : normal.parent_path();
}

/// An item is a path, or a map with the key `path`. Empty for an inline patch.
std::filesystem::path listed_file(const YamlNode& item, const std::filesystem::path& folder) {
    const auto path = item.is_map() ? item["path"] : item;
    return path.is_scalar() && path.text().find('\n') == std::string::npos
               ? normal_path(folder / path.text())
               : std::filesystem::path{};
}

/// False for a target with a pattern or a label selector, which may miss the policy.
bool is_target_of_patch(const YamlNode& target, std::string_view policy) {
    return std::ranges::all_of(target.entries(), [policy](const YamlNode::Entry& entry) {
        const auto& key = entry.first.text();
        const auto& value = entry.second.text();
        return (key == "name" && (value == policy || value == ".*")) ||
               (key == "kind" && value == "MigrationPolicy") ||
               (key == "group" && value == "migrations.kubevirt.io") ||
               (key == "version" && value == "v1alpha1");
    });
}

bool operation_sets_selectors(const YamlNode& operation) {
    const auto name = operation["op"].text();
    const auto path = operation["path"].text();
    const auto value = path == "/spec" ? operation["value"]["selectors"] : operation["value"];
    return (name == "add" || name == "replace") && (path == "/spec" || path == "/spec/selectors") &&
           value.is_map();
}

/// A JSON patch needs a target. With a target, the name in a strategic merge patch is ignored.
bool document_sets_selectors(const YamlNode& patch, bool has_target, std::string_view policy) {
    if (patch.is_list()) {
        return has_target && std::ranges::any_of(patch.items(), operation_sets_selectors);
    }
    return patch["spec"]["selectors"].is_map() &&
           (has_target || (patch["kind"].text() == "MigrationPolicy" &&
                           patch["metadata"]["name"].text() == policy));
}

}  // namespace

void Kustomizations::add(const std::filesystem::path& file, std::string_view text) {
    if (text.size() > document_limit) {
        return;
    }
    if (std::ranges::count(kustomization_names, file.filename().string()) == 0) {
        if (text.find("selectors") != std::string_view::npos) {
            texts_.emplace(normal_path(file), text);
        }
        return;
    }
    const auto tree = parse_yaml_tree(text);
    if (!tree) {
        return;
    }
    const auto folder = normal_path(file).parent_path();
    auto& entries = patch_entries_[folder] = {};
    for (const auto* key : {"patches", "patchesStrategicMerge", "patchesJson6902"}) {
        const auto list = tree->root[key];
        for (const auto& item : list.items()) {
            patches_.insert(listed_file(item, folder));
            entries.push_back(item);
        }
    }
    for (const auto* key : {"resources", "bases"}) {
        const auto list = tree->root[key];
        for (const auto& item : list.items()) {
            resources_[listed_file(item, folder)].insert(folder);
        }
    }
}

bool Kustomizations::sets_selectors(const std::filesystem::path& folder, const YamlNode& entry,
                                    std::string_view policy) const {
    const auto target = entry["target"];
    if (!is_target_of_patch(target, policy)) {
        return false;
    }
    auto text = entry.is_map() ? entry["patch"].text() : entry.text();
    if (const auto file = listed_file(entry, folder); !file.empty()) {
        const auto known = texts_.find(file);
        text = known == texts_.end() ? read_file(file).value_or("") : known->second;
    }
    for (std::string_view rest = text; !rest.empty();) {
        const auto document = rest.substr(0, rest.find("\n---", 1));
        rest.remove_prefix(document.size());
        const auto tree = parse_yaml_tree(document);
        if (tree && document_sets_selectors(tree->root, target.is_map(), policy)) {
            return true;
        }
    }
    return false;
}

bool Kustomizations::patches_selectors(const std::filesystem::path& file,
                                       std::string_view policy) const {
    bool is_patched = false;
    std::set<std::filesystem::path> seen;
    for (std::vector unpatched{normal_path(file)}; !unpatched.empty();) {
        const auto includers = resources_.find(unpatched.back());
        unpatched.pop_back();
        if (includers == resources_.end()) {
            return false;  // A build ends here without selectors.
        }
        for (const auto& folder : includers->second) {
            const auto sets = [this, &folder, policy](const YamlNode& entry) {
                return sets_selectors(folder, entry, policy);
            };
            if (!seen.insert(folder).second) {
                continue;
            }
            if (std::ranges::any_of(patch_entries_.at(folder), sets)) {
                is_patched = true;
            } else {
                unpatched.push_back(folder);
            }
        }
    }
    return is_patched;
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
