// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

namespace scout::cli {

/// Turns "scoutctl COMMAND" into "kubectl scout COMMAND", because krew installs no scoutctl. It
/// works on finished output, so it also covers the aggregator's advice.
class PluginWording {
public:
    using Words = std::set<std::string, std::less<>>;

    /// `commands`: the words that can follow the program's name. `wraps`: lines may be wrapped.
    PluginWording(Words commands, bool wraps) : commands_(std::move(commands)), wraps_(wraps) {}

    /// Notes a text that is not ours, such as an argument or an Event's message. Where the output
    /// quotes it, it stays as it is.
    void keep(std::string_view text);

    [[nodiscard]] std::string apply(std::string_view text) const;

private:
    [[nodiscard]] bool is_command(std::string_view before, std::string_view after) const;
    [[nodiscard]] bool is_kept(std::string_view before, std::string_view after) const;

    Words commands_;
    bool wraps_;
    /// The letters before and after each name in a kept text. Quoting and wrapping keep letters.
    std::set<std::pair<std::string, std::string>> kept_;
};

}  // namespace scout::cli
