// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/support_bundle.h"

#include <algorithm>
#include <cstddef>
#include <cstring>

#include "cluster/manifest/yaml_scalar.h"

namespace scout::cluster {
namespace {

bool is_key_of_letters(std::string_view key) {
    return !key.empty() && std::ranges::all_of(key, [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    });
}

bool has_quoted_null_time(std::string_view text, std::string_view quoted) {
    // memmem is several times faster than string_view::find here.
    while (const void* found =
               ::memmem(&text.front(), text.size(), &quoted.front(), quoted.size())) {
        const auto at = static_cast<std::size_t>(static_cast<const char*>(found) - &text.front());
        const auto key = text.substr(0, at);
        if (key.ends_with("Time") || key.ends_with("Timestamp") || key.ends_with(" continue")) {
            return true;
        }
        text.remove_prefix(at + 1);
    }
    return false;
}

}  // namespace

bool is_support_bundle_file(std::string_view path, std::string_view text) {
    return path.find("yamls/cluster/") != std::string_view::npos ||
           path.find("yamls/namespaced/") != std::string_view::npos ||
           (!text.empty() &&
            (has_quoted_null_time(text, R"(: "null")") || has_quoted_null_time(text, ": 'null'")));
}

std::optional<std::string> restore_bundle_string(std::string_view text, std::string_view key,
                                                 std::string_view parent) {
    if (text == "null") {
        // An object's name is never empty.
        if (parent == "metadata" && (key == "name" || key == "namespace")) {
            return std::string{text};
        }
        // For all other fields, null and an empty string mean the same.
        const bool was_empty =
            !is_key_of_letters(key) || is_string_map(parent) || key == "storageClassName";
        return was_empty ? std::optional{std::string{}} : std::nullopt;
    }
    // In JSON, a string that ends with a quote ends with two.
    if (text.ends_with("\"null")) {
        text.remove_suffix(4);
    }
    // The nulls of JSON within a string, as in annotations, are quoted too.
    constexpr std::string_view quoted = R"(":"null",)";
    std::string restored;
    for (auto at = text.find(quoted); at != std::string_view::npos; at = text.find(quoted)) {
        restored.append(text.substr(0, at)).append(R"(":null,)");
        text.remove_prefix(at + quoted.size());
    }
    return restored.append(text);
}

}  // namespace scout::cluster
