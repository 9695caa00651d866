// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/yaml_json.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <yaml.h>

#include "base/yaml/yaml_events.h"
#include "cluster/manifest/block_yaml.h"
#include "cluster/manifest/support_bundle.h"
#include "cluster/manifest/yaml_scalar.h"

namespace scout::cluster {
namespace {

constexpr std::size_t most_documents = 1'000'000;
constexpr std::size_t most_yaml_depth = 256;
constexpr std::string_view merge_key = "<<";

std::string_view view_of(const yaml_char_t* text) {
    return text == nullptr ? std::string_view{} : reinterpret_cast<const char*>(text);
}

/// Fields that are strings in every Kubernetes object and often look like something else.
bool is_string_field(std::string_view key) {
    static constexpr std::array<std::string_view, 10> keys{
        "status", "name",  "namespace", "uid",    "nodeName",
        "key",    "value", "values",    "reason", "message"};
    return std::ranges::find(keys, key) != keys.end();
}

/// Replaces the member `<<` by the members of the maps that it holds. As in kubectl, a later key
/// overrides an earlier one, and the first of several merged maps wins.
std::optional<std::string> with_merged_maps(std::string_view map) {
    boost::system::error_code error;
    const auto parsed = boost::json::parse(map, error, {}, {.max_depth = most_yaml_depth});
    if (error) {
        return std::nullopt;
    }
    boost::json::object merged;
    for (const auto& [key, value] : parsed.get_object()) {
        if (key != merge_key) {
            merged[key] = value;
            continue;
        }
        const auto* const first = value.is_array() ? value.get_array().begin() : &value;
        for (auto count = value.is_array() ? value.get_array().size() : 1; count-- > 0;) {
            if (!first[count].is_object()) {
                return std::nullopt;
            }
            for (const auto& inner : first[count].get_object()) {
                merged[inner.key()] = inner.value();
            }
        }
    }
    return boost::json::serialize(merged);
}

/// Writes JSON for libyaml's events.
class JsonWriter {
public:
    JsonWriter(const YamlOptions& options, const std::function<void(const YamlPiece&)>& visit)
        : options_(options), visit_(visit), alias_room_(options.alias_bytes) {}

    [[nodiscard]] YamlEventSink sink() {
        return [this](const yaml_event_t& event) {
            take(event);
            return fault_.empty();
        };
    }

    /// Why the sink stopped the parser, if it did.
    [[nodiscard]] Status status() const {
        const auto line = std::to_string(mark_.line + options_.first_line);
        return fault_.empty() ? Status{} : fail(Errc::invalid, "line " + line + ": " + fault_);
    }

private:
    void take(const yaml_event_t& event) {
        mark_ = event.start_mark;
        switch (event.type) {
            case YAML_SCALAR_EVENT:
                return wants_key() ? key(event) : scalar(event);
            case YAML_ALIAS_EVENT:
                return alias(view_of(event.data.alias.anchor));
            case YAML_SEQUENCE_START_EVENT:
                return open(false, view_of(event.data.sequence_start.anchor));
            case YAML_MAPPING_START_EVENT:
                return open(true, view_of(event.data.mapping_start.anchor));
            case YAML_SEQUENCE_END_EVENT:
            case YAML_MAPPING_END_EVENT:
                return close();
            case YAML_DOCUMENT_START_EVENT:
                line_ = mark_.line + options_.first_line;
                return;
            case YAML_DOCUMENT_END_EVENT:
                anchors_.clear();
                return end_document();
            default:
                return;
        }
    }

    /// An open map or list. Offsets point into out_.
    struct Level {
        bool is_map = false;
        bool merges = false;
        bool has_kind = false;
        bool has_api_version = false;
        bool splits = false;    ///< a list whose entries are passed on early
        std::size_t nodes = 0;  ///< keys count as well
        std::size_t begin = 0;
        std::size_t key_begin = 0;  ///< of the latest key
        std::size_t key_size = 0;
        std::string anchor;
    };

    [[nodiscard]] bool wants_key() const {
        return !levels_.empty() && levels_.back().is_map && levels_.back().nodes % 2 == 0;
    }

    /// The latest key of the innermost level, or of one further out; empty for a list.
    [[nodiscard]] std::string_view key_at(std::size_t outward) const {
        if (outward >= levels_.size()) {
            return {};
        }
        const auto& level = levels_[levels_.size() - 1 - outward];
        return std::string_view{out_}.substr(level.key_begin, level.key_size);
    }

    void pass_on(std::size_t begin, bool is_item) {
        const auto json = kube::PaddedText::of(out_).view().substr(begin);
        visit_({.json = kube::PaddedText::promised(json),
                .is_item = is_item,
                .items_before = items_,
                .line = line_,
                .offset = mark_.index});
        out_.resize(begin);
    }

    void end_document() {
        if (++documents_ > most_documents) {
            fault_ = "expected at most " + std::to_string(most_documents) + " documents";
        } else if (!out_.empty() && out_ != "null") {
            pass_on(0, false);
        }
        out_.clear();
        items_ = 0;
    }

    /// Writes what precedes the next node.
    void separate() {
        if (levels_.empty()) {
            // The first document may have no marker.
            line_ = line_ == 0 ? mark_.line + options_.first_line : line_;
            return;
        }
        auto& level = levels_.back();
        if (level.splits && level.nodes > 0) {
            level.splits = std::exchange(closed_with_kind_, false);
            if (level.splits) {
                pass_on(level.begin + 1, true);
                ++items_;
                level.nodes = 0;
            }
        }
        if (level.nodes > 0) {
            out_ += level.is_map && level.nodes % 2 == 1 ? ':' : ',';
        }
        ++level.nodes;
    }

    void key(const yaml_event_t& event) {
        const auto& node = event.data.scalar;
        const std::string_view text{reinterpret_cast<const char*>(node.value), node.length};
        const bool kind = text == "kind";
        const bool api_version = text == "apiVersion";
        if (levels_.size() == 1 && options_.author == YamlAuthor::printer &&
            ((kind && levels_[0].has_kind) || (api_version && levels_[0].has_api_version))) {
            close();
            end_document();
            open(true, {});
        }
        separate();
        const auto begin = out_.size();
        append_json_string(out_, text);
        auto& level = levels_.back();
        level.key_begin = begin + 1;
        level.key_size = out_.size() - begin - 2;
        level.has_kind |= kind;
        level.has_api_version |= api_version;
        level.merges |= text == merge_key && node.style == YAML_PLAIN_SCALAR_STYLE;
        remember(view_of(node.anchor), begin);
    }

    void scalar(const yaml_event_t& event) {
        const auto& node = event.data.scalar;
        const std::string_view text{reinterpret_cast<const char*>(node.value), node.length};
        const auto tag = view_of(node.tag);
        const bool resolves = tag.empty() ? node.style == YAML_PLAIN_SCALAR_STYLE
                                          : tag == YAML_BOOL_TAG || tag == YAML_INT_TAG ||
                                                tag == YAML_FLOAT_TAG || tag == YAML_NULL_TAG;
        separate();
        const auto begin = out_.size();
        if (!resolves || !write_resolved(text)) {
            write_string(text);
        }
        remember(view_of(node.anchor), begin);
    }

    /// False if the scalar is a string.
    bool write_resolved(std::string_view text) {
        if (is_json_literal(text)) {
            out_ += text;
            return true;
        }
        const auto json = resolve_yaml_scalar(text);
        if (json.empty()) {
            return false;
        }
        const auto field = key_at(0).empty() ? key_at(1) : key_at(0);
        if (json != "null" && options_.author == YamlAuthor::printer &&
            (is_string_field(field) || is_string_map(key_at(1)))) {
            return false;
        }
        out_ += json;
        return true;
    }

    void write_string(std::string_view text) {
        if (!options_.support_bundle || text.find("null") == std::string_view::npos) {
            append_json_string(out_, text);
        } else if (const auto restored = restore_bundle_string(text, key_at(0), key_at(1))) {
            append_json_string(out_, *restored);
        } else {
            out_ += "null";
        }
    }

    void open(bool is_map, std::string_view anchor) {
        if (wants_key()) {
            fault_ = "expected a string key, found a list or a map";
            return;
        }
        if (levels_.size() == most_yaml_depth) {
            fault_ = "expected at most " + std::to_string(most_yaml_depth) + " levels of nesting";
            return;
        }
        const bool splits = options_.split_lists && !is_map && levels_.size() == 1 &&
                            key_at(0) == "items" && anchor.empty() && levels_[0].anchor.empty();
        separate();
        levels_.push_back({.is_map = is_map,
                           .splits = splits,
                           .begin = out_.size(),
                           .anchor = std::string{anchor}});
        out_ += is_map ? '{' : '[';
    }

    void close() {
        const auto& level = levels_.back();
        out_ += level.is_map ? '}' : ']';
        if (level.merges) {
            const auto merged = with_merged_maps(std::string_view{out_}.substr(level.begin));
            if (merged) {
                out_.replace(level.begin, std::string::npos, *merged);
            } else {
                fault_ = "expected a map or a list of maps after '<<'";
            }
        }
        remember(level.anchor, level.begin);
        closed_with_kind_ = level.has_kind;
        levels_.pop_back();
    }

    bool spend_on_aliases(std::size_t bytes) {
        if (bytes > alias_room_) {
            fault_ = "expected aliases that expand to at most " +
                     std::to_string(options_.alias_bytes) + " bytes, found more";
            return false;
        }
        alias_room_ -= bytes;
        return true;
    }

    void remember(std::string_view anchor, std::size_t begin) {
        if (!anchor.empty() && options_.alias_bytes > 0 && spend_on_aliases(out_.size() - begin)) {
            anchors_[std::string{anchor}] = out_.substr(begin);
        }
    }

    void alias(std::string_view anchor) {
        const auto known = anchors_.find(anchor);
        if (options_.alias_bytes == 0) {
            fault_ = "aliases are not supported: replace them with their values";
        } else if (known == anchors_.end()) {
            fault_ = "expected an anchor before its alias, found none";
        } else if (wants_key() && !known->second.starts_with('"')) {
            fault_ = "expected a string key, found an alias of something else";
        } else if (spend_on_aliases(known->second.size())) {
            separate();
            out_ += known->second;
        }
    }

    const YamlOptions& options_;
    const std::function<void(const YamlPiece&)>& visit_;
    std::string out_;
    std::string fault_;
    std::vector<Level> levels_;
    std::map<std::string, std::string, std::less<>> anchors_;
    std::size_t alias_room_;
    yaml_mark_t mark_{};
    std::size_t line_ = 0;
    std::size_t items_ = 0;
    std::size_t documents_ = 0;
    bool closed_with_kind_ = false;  ///< of the map or list that ended last
};

}  // namespace

Status read_yaml(std::string_view text, const YamlOptions& options,
                 const std::function<void(const YamlPiece&)>& visit) {
    // If the fast parser gives up, libyaml starts again and repeats the pieces that were visited.
    std::size_t pieces = 0;
    std::size_t visited = 0;
    const std::function<void(const YamlPiece&)> visit_new = [&pieces, &visited,
                                                             &visit](const YamlPiece& piece) {
        if (++pieces > visited) {
            visited = pieces;
            visit(piece);
        }
    };
    if (JsonWriter writer(options, visit_new); parse_block_yaml(text, writer.sink())) {
        return {};
    }
    pieces = 0;
    JsonWriter writer(options, visit_new);
    auto parsed = parse_yaml_events(text, options.first_line, writer.sink());
    return parsed ? writer.status() : parsed;
}

Result<std::vector<YamlDocument>> yaml_to_json(std::string_view text, YamlAuthor author,
                                               std::size_t alias_bytes) {
    std::vector<YamlDocument> documents;
    auto read = read_yaml(
        text, {.author = author, .alias_bytes = alias_bytes}, [&documents](const YamlPiece& piece) {
            documents.push_back({.line = piece.line, .json = std::string{piece.json.view()}});
        });
    if (!read) {
        return fail(std::move(read.error()));
    }
    return documents;
}

}  // namespace scout::cluster
