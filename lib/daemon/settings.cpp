// SPDX-License-Identifier: Apache-2.0
#include "daemon/settings.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "base/text/edit_distance.h"
#include "base/yaml/yaml_tree.h"
#include "base/yaml/yaml_words.h"

namespace scout::daemon {
namespace {

std::string place(std::string_view file, std::size_t line) {
    return std::string{file} + ":" + std::to_string(line);
}

/// Text of the value, or what is wrong with its shape.
Result<std::vector<std::string>> entries_of(const YamlNode& value, SettingKind kind) {
    if (const auto truth = yaml_boolean(value.text()); truth && kind == SettingKind::toggle) {
        return std::vector{std::string{*truth ? "true" : "false"}};
    }
    if (value.is_scalar()) {
        return std::vector{value.text()};
    }
    if (kind != SettingKind::list) {
        return fail(Errc::invalid, value.is_null() ? "expected a value, found nothing; remove the "
                                                     "key to keep the default"
                                                   : "expected one value, found a list or mapping");
    }
    std::vector<std::string> entries;
    if (!value.is_list()) {
        return fail(Errc::invalid, "expected a list of values");
    }
    for (const auto& entry : value.items()) {
        if (!entry.is_scalar()) {
            return fail(Errc::invalid, "expected a list of plain values");
        }
        entries.push_back(entry.text());
    }
    return entries;
}

/// Reads the pairs of one mapping.
class MappingReader {
public:
    MappingReader(std::string_view file, const SettingList& list, Origins& origins)
        : file_(file), list_(list), origins_(origins) {}

    void read(const YamlNode& key, const YamlNode& value) {
        const std::string where = place(file_, key.line());
        if (!key.is_scalar()) {
            faults_.push_back({"", where + ": expected a key, found a list or mapping"});
            return;
        }
        const std::string name = log_value(key.text());
        const auto setting = std::find_if(list_.begin(), list_.end(), [&key](const auto& known) {
            return known.key == key.text();
        });
        if (setting == list_.end()) {
            const auto near = nearest_key(key.text(), list_);
            faults_.push_back(
                {"", where + ": unknown key '" + name + "'" +
                         (near.empty() ? "" : "; the closest match is '" + near + "'")});
            return;
        }
        if (!seen_.insert(setting->key).second) {
            faults_.push_back({setting->key, where + ": key '" + name + "' is given twice"});
            return;
        }
        auto done = entries_of(value, setting->kind).and_then(setting->read);
        if (!done) {
            faults_.push_back({setting->key, where + ": " + name + ": " + done.error().message});
            return;
        }
        origins_[setting->key] = where;
    }

    [[nodiscard]] Faults take() { return std::move(faults_); }

private:
    std::string_view file_;
    const SettingList& list_;
    Origins& origins_;
    std::set<std::string, std::less<>> seen_;
    Faults faults_;
};

/// The one document of the text.
Result<YamlNode> load_mapping(std::string_view text, std::string_view file) {
    const auto tree = parse_yaml_tree(text);
    if (!tree) {
        return fail(Errc::invalid,
                    place(file, tree.error().line) + ": invalid YAML: " + tree.error().problem);
    }
    if (tree->has_more) {
        return fail(Errc::invalid,
                    std::string{file} + ": expected one YAML document, found more after it");
    }
    if (!tree->root.is_map() && !tree->root.is_null()) {
        return fail(Errc::invalid,
                    place(file, tree->root.line()) + ": expected lines 'key: value'");
    }
    return tree->root;
}

}  // namespace

std::string nearest_key(std::string_view key, const SettingList& list) {
    std::vector<std::string> known;
    for (const auto& setting : list) {
        known.push_back(setting.key);
    }
    return nearest(key, known);
}

Faults read_config_text(std::string_view text, std::string_view file_name, const SettingList& list,
                        Origins& origins) {
    if (text.size() > config_limit) {
        return {{"",
                 std::string{file_name} + ": expected at most " + std::to_string(config_limit) +
                     " bytes, found " + std::to_string(text.size()),
                 true}};
    }
    const auto root = load_mapping(text, file_name);
    if (!root) {
        return {{"", root.error().message, true}};
    }
    MappingReader reader(file_name, list, origins);
    for (const auto& pair : root->entries()) {
        reader.read(pair.first, pair.second);
    }
    return reader.take();
}

}  // namespace scout::daemon
