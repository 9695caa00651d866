// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <tl/expected.hpp>

#include "base/yaml/yaml_fault.h"

// Reads configuration files. Scalars keep their spelling, so `0755` and `no` are text until the
// caller asks for a number or a boolean (base/yaml/yaml_words.h).

namespace scout {

/// An immutable node. Copies and aliases share their content. The default is null.
class YamlNode {
public:
    enum class Kind : std::uint8_t { null, scalar, list, map };
    using Entry = std::pair<YamlNode, YamlNode>;
    struct Content;

    YamlNode() = default;
    explicit YamlNode(Content content);

    [[nodiscard]] bool is_null() const;
    [[nodiscard]] bool is_scalar() const;
    [[nodiscard]] bool is_list() const;
    [[nodiscard]] bool is_map() const;
    /// From 1; 0 for a node that is not in the text.
    [[nodiscard]] std::size_t line() const;
    /// Empty unless the node is a scalar.
    [[nodiscard]] const std::string& text() const;
    /// Empty unless the node is a list.
    [[nodiscard]] const std::vector<YamlNode>& items() const;
    /// The map's own entries, with repeated keys, and then those that `<<` adds.
    [[nodiscard]] const std::vector<Entry>& entries() const;
    /// The first value of this key, or null.
    [[nodiscard]] YamlNode operator[](std::string_view key) const;
    /// The levels of lists and maps, including those behind aliases.
    [[nodiscard]] std::size_t height() const;

private:
    [[nodiscard]] const Content& content() const;

    std::shared_ptr<const Content> content_;
};

struct YamlNode::Content {
    Kind kind = Kind::null;
    std::size_t line = 0;
    std::size_t height = 0;
    std::string text = {};
    std::vector<YamlNode> items = {};
    std::vector<Entry> entries = {};
};

struct YamlTree {
    YamlNode root;
    bool has_more = false;  ///< something follows the first document
};

/// Reads the first document. A `<<` whose value is neither a map nor a list of maps stays an
/// ordinary key.
[[nodiscard]] tl::expected<YamlTree, YamlFault> parse_yaml_tree(std::string_view text);

}  // namespace scout
