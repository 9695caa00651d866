// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "migration/remedy/causes.h"

/// The table from messages to the keys of causes. It does not matter which object has the message.
namespace scout::migration::remedy {

/// Phrases match in any case, and '|' separates alternatives.
struct Message {
    std::string_view key;
    std::string_view phrases;
    std::string_view with = {};        ///< further phrases, of which the message must have one too
    std::string_view name_after = {};  ///< the word after this phrase is the fix's {name}
};

/// The first matching row decides, so an exact row stands above a general one.
[[nodiscard]] std::span<const Message> known_messages(Situation situation);

struct Match {
    const Cause* cause = nullptr;
    std::size_t evidence = 0;  ///< the index of the deciding item
    std::string name = {};
};

/// Each item of the evidence quotes a reason and a message.
[[nodiscard]] std::optional<Match> match_messages(Situation situation,
                                                  std::span<const std::string> evidence);

}  // namespace scout::migration::remedy
