// SPDX-License-Identifier: Apache-2.0
#include "base/yaml/yaml_tree.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include <yaml.h>

#include "base/yaml/lenient_yaml.h"
#include "base/yaml/yaml_events.h"
#include "base/yaml/yaml_words.h"

namespace scout {
namespace {

constexpr std::size_t max_tree_height = 256;
constexpr std::size_t max_merged_entries = 1'000'000;
constexpr std::size_t max_yaml_repairs = 200;

std::string anchor_name(const yaml_char_t* anchor) {
    return anchor == nullptr ? "" : reinterpret_cast<const char*>(anchor);
}

/// The maps that an entry merges; nothing if it is an ordinary entry.
std::optional<std::vector<YamlNode>> merged_maps(const YamlNode& key, const YamlNode& value) {
    if (key.text() != "<<") {
        return std::nullopt;
    }
    auto maps = value.is_list() ? value.items() : std::vector{value};
    return std::ranges::all_of(maps, &YamlNode::is_map) ? std::optional{std::move(maps)}
                                                        : std::nullopt;
}

/// Builds the first document from libyaml's events.
class TreeBuilder {
public:
    [[nodiscard]] tl::expected<YamlTree, YamlFault> build(std::string_view text) {
        const auto fault = find_yaml_fault(text, [this](const yaml_event_t& event) {
            take(event);
            return problem_.empty() && !tree_.has_more;
        });
        if (!problem_.empty()) {
            return tl::unexpected{YamlFault{.line = line_, .problem = problem_}};
        }
        if (fault && !ended_) {
            return tl::unexpected{*fault};
        }
        tree_.has_more = tree_.has_more || fault.has_value();
        return tree_;
    }

private:
    /// A list or map that has not ended. The items of a map are its keys and values in turn.
    struct OpenNode {
        YamlNode::Content content;
        std::string anchor;
    };

    void take(const yaml_event_t& event) {
        line_ = event.start_mark.line + 1;
        switch (event.type) {
            case YAML_SCALAR_EVENT:
                return add_scalar(event);
            case YAML_ALIAS_EVENT:
                return add_alias(anchor_name(event.data.alias.anchor));
            case YAML_SEQUENCE_START_EVENT:
                return open(YamlNode::Kind::list, event.data.sequence_start.anchor);
            case YAML_MAPPING_START_EVENT:
                return open(YamlNode::Kind::map, event.data.mapping_start.anchor);
            case YAML_SEQUENCE_END_EVENT:
            case YAML_MAPPING_END_EVENT:
                return close();
            case YAML_DOCUMENT_START_EVENT:
                tree_.has_more = ended_;
                return;
            case YAML_DOCUMENT_END_EVENT:
                ended_ = true;
                return;
            default:
                return;
        }
    }

    void add(const YamlNode& node, const std::string& anchor) {
        if (!anchor.empty()) {
            anchors_[anchor] = node;
        }
        if (open_.empty()) {
            tree_.root = node;
            return;
        }
        auto& parent = open_.back().content;
        parent.items.push_back(node);
        parent.height = std::max(parent.height, node.height() + 1);
        limit_height(parent.height);
    }

    void limit_height(std::size_t height) {
        if (height > max_tree_height) {
            problem_ = "expected at most " + std::to_string(max_tree_height) + " levels of nesting";
        }
    }

    void add_scalar(const yaml_event_t& event) {
        const auto& scalar = event.data.scalar;
        const std::string_view text{reinterpret_cast<const char*>(scalar.value), scalar.length};
        const bool null =
            scalar.style == YAML_PLAIN_SCALAR_STYLE && scalar.tag == nullptr && is_yaml_null(text);
        add(YamlNode{YamlNode::Content{.kind = null ? YamlNode::Kind::null : YamlNode::Kind::scalar,
                                       .line = line_,
                                       .text = null ? std::string{} : unmask_yaml_bytes(text)}},
            anchor_name(scalar.anchor));
    }

    void add_alias(const std::string& anchor) {
        if (const auto known = anchors_.find(anchor); known != anchors_.end()) {
            add(known->second, {});
        } else {
            problem_ = "expected an anchor before its alias, found none";
        }
    }

    void open(YamlNode::Kind kind, const yaml_char_t* anchor) {
        open_.push_back(
            {.content = {.kind = kind, .line = line_, .height = 1}, .anchor = anchor_name(anchor)});
        limit_height(open_.size());
    }

    void close() {
        auto node = std::move(open_.back());
        open_.pop_back();
        if (node.content.kind == YamlNode::Kind::map) {
            node.content.entries = pair_up(std::exchange(node.content.items, {}));
        }
        add(YamlNode{std::move(node.content)}, node.anchor);
    }

    std::vector<YamlNode::Entry> pair_up(const std::vector<YamlNode>& nodes) {
        std::vector<YamlNode::Entry> entries;
        std::vector<YamlNode> merged;
        for (std::size_t at = 0; at + 1 < nodes.size() && problem_.empty(); at += 2) {
            if (const auto maps = merged_maps(nodes[at], nodes[at + 1])) {
                merged.insert(merged.end(), maps->begin(), maps->end());
                count_merged(maps->size());
            } else {
                entries.emplace_back(nodes[at], nodes[at + 1]);
            }
        }
        if (!merged.empty()) {
            merge_into(entries, merged);
        }
        return entries;
    }

    /// The map's own keys win, and then the first map that has the key.
    void merge_into(std::vector<YamlNode::Entry>& entries, const std::vector<YamlNode>& maps) {
        std::set<std::string_view> keys;
        for (const auto& entry : entries) {
            keys.insert(entry.first.text());
        }
        for (const auto& map : maps) {
            if (!count_merged(map.entries().size())) {
                return;
            }
            for (const auto& entry : map.entries()) {
                if (keys.insert(entry.first.text()).second) {
                    entries.push_back(entry);
                }
            }
        }
    }

    bool count_merged(std::size_t entries) {
        merged_ += entries;
        if (merged_ > max_merged_entries) {
            problem_ = "expected at most " + std::to_string(max_merged_entries) + " merged keys";
        }
        return problem_.empty();
    }

    YamlTree tree_;
    std::vector<OpenNode> open_;
    std::map<std::string, YamlNode, std::less<>> anchors_;
    std::string problem_;
    std::size_t line_ = 1;
    std::size_t merged_ = 0;
    bool ended_ = false;  ///< the first document
};

}  // namespace

YamlNode::YamlNode(Content content)
    : content_(std::make_shared<const Content>(std::move(content))) {}

const YamlNode::Content& YamlNode::content() const {
    static const Content absent;
    return content_ ? *content_ : absent;
}

bool YamlNode::is_null() const {
    return content().kind == Kind::null;
}

bool YamlNode::is_scalar() const {
    return content().kind == Kind::scalar;
}

bool YamlNode::is_list() const {
    return content().kind == Kind::list;
}

bool YamlNode::is_map() const {
    return content().kind == Kind::map;
}

std::size_t YamlNode::line() const {
    return content().line;
}

std::size_t YamlNode::height() const {
    return content().height;
}

const std::string& YamlNode::text() const {
    return content().text;
}

const std::vector<YamlNode>& YamlNode::items() const {
    return content().items;
}

const std::vector<YamlNode::Entry>& YamlNode::entries() const {
    return content().entries;
}

YamlNode YamlNode::operator[](std::string_view key) const {
    for (const auto& [name, value] : entries()) {
        if (name.is_scalar() && name.text() == key) {
            return value;
        }
    }
    return {};
}

tl::expected<YamlTree, YamlFault> parse_yaml_tree(std::string_view text) {
    auto masked = mask_yaml_bytes(text);
    for (std::size_t repairs = 0;; ++repairs) {
        auto tree = TreeBuilder{}.build(masked);
        if (tree || repairs == max_yaml_repairs || !repair_yaml(masked, tree.error())) {
            return tree;
        }
    }
}

}  // namespace scout
