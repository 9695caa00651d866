// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace scout::cluster {

/// YAML or JSON within pasted text.
struct PastedBlock {
    std::size_t line = 0;  ///< where it begins, from 1
    std::string text;
    bool skipped = false;  ///< it names `apiVersion`, but no object starts in it
};

/// Cuts text from a ticket or a terminal at its Markdown fences, Jira code tags and shell prompts,
/// removes "> " quoting, and returns the blocks that hold Kubernetes objects. Nothing if the text
/// can be read as it is.
[[nodiscard]] std::optional<std::vector<PastedBlock>> pasted_blocks(std::string_view text);

}  // namespace scout::cluster
