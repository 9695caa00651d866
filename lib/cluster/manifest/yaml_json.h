// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "kube/json/padded_text.h"

// Converts YAML to JSON as kubectl does (YAML 1.1), so that there is one reader of objects. Empty
// documents are left out.

namespace scout::cluster {

enum class YamlAuthor : std::uint8_t {
    /// A program that printed objects. A plain `True`, `no` or `010` stays a string where
    /// Kubernetes has only strings, such as labels. A repeated `apiVersion` or `kind` starts a new
    /// document, because outputs get appended to one file.
    printer,
    person,  ///< a manifest: every scalar has the type that kubectl gives it
};

struct YamlOptions {
    YamlAuthor author = YamlAuthor::printer;
    /// The most that anchors and aliases may expand to; a small file could stand for gigabytes.
    /// With 0, an alias is an error.
    std::size_t alias_bytes = 0;
    bool support_bundle = false;  ///< see cluster/manifest/support_bundle.h
    bool split_lists = false;     ///< see YamlPiece
    std::size_t first_line = 1;
};

/// A document or, with `split_lists`, an entry of its `items`. Leading entries that name their own
/// kind are passed on early, so that a large list is never held whole. The document follows with
/// the remaining entries, always including the last.
struct YamlPiece {
    kube::PaddedText json;  ///< valid during the call
    bool is_item = false;
    std::size_t items_before = 0;  ///< of this document, already passed on
    std::size_t line = 0;          ///< of the document's first node
    std::size_t offset = 0;        ///< roughly how much of the text has been read
};

/// Errors: invalid with the line, for bad YAML, keys that are no scalars and exceeded limits. The
/// pieces before the error have been visited.
[[nodiscard]] Status read_yaml(std::string_view text, const YamlOptions& options,
                               const std::function<void(const YamlPiece&)>& visit);

struct YamlDocument {
    std::size_t line = 0;  ///< of its first node, from 1
    std::string json;
};

/// All documents at once. Errors: those of read_yaml().
[[nodiscard]] Result<std::vector<YamlDocument>> yaml_to_json(
    std::string_view text, YamlAuthor author = YamlAuthor::printer, std::size_t alias_bytes = 0);

}  // namespace scout::cluster
