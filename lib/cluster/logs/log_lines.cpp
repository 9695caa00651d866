// SPDX-License-Identifier: Apache-2.0
#include "cluster/logs/log_lines.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <initializer_list>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/utf8.h"
#include "kube/json/timestamps.h"

namespace scout::cluster {
namespace {

constexpr std::size_t max_line_bytes = std::size_t{1} << 20U;
constexpr std::size_t max_text_bytes = 1000;
constexpr std::string_view replacement_character = "\xef\xbf\xbd";
/// virt-handler logs some errors only in this message, which has the level info.
constexpr std::string_view requeued = "re-enqueuing VirtualMachineInstance ";
/// Only this warning of virt-launcher says which timeout ended a migration.
constexpr std::string_view aborting = "Aborting migration: ";

bool has_phrase(std::string_view text, std::initializer_list<std::string_view> phrases) {
    return std::ranges::any_of(
        phrases, [text](auto phrase) { return text.find(phrase) != std::string_view::npos; });
}

/// Appends the character that a JSON escape stands for. `rest` starts after the backslash.
void take_escape(std::string_view& rest, std::string& out) {
    constexpr std::string_view letters = "bfnrt";
    constexpr std::string_view controls = "\b\f\n\r\t";
    const char letter = rest.front();
    rest.remove_prefix(1);
    if (letter != 'u') {
        const auto index = letters.find(letter);
        out += index == std::string_view::npos ? letter : controls[index];
        return;
    }
    const auto digits = rest.substr(0, 4);
    rest.remove_prefix(digits.size());
    unsigned point = 0x80;
    std::from_chars(digits.data(), digits.data() + digits.size(), point, 16);
    // Beyond ASCII, Go escapes only line separators and invalid bytes.
    out += point < 0x80 ? std::string(1, static_cast<char>(point))
                        : std::string{replacement_character};
}

/// The start of a string member. A JSON parser would reject a line that is cut or not UTF-8.
std::string log_member(std::string_view line, std::string_view key) {
    const auto start = fmt::format(R"("{}":")", key);
    const auto found = line.find(start);
    std::string out;
    if (found == std::string_view::npos) {
        return out;
    }
    auto rest = line.substr(found + start.size());
    while (!rest.empty() && rest.front() != '"' && out.size() <= max_text_bytes) {
        const char next = rest.front();
        rest.remove_prefix(1);
        if (next == '\\' && !rest.empty()) {
            take_escape(rest, out);
        } else {
            out += next;
        }
    }
    return out;
}

std::string bounded_text(std::string_view text) {
    const auto valid = replace_strays(text.substr(0, 2 * max_text_bytes),
                                      [](std::string& out, char) { out += replacement_character; });
    return std::string{head_of(valid, max_text_bytes)} + (valid.size() > max_text_bytes ? "…" : "");
}

/// virt-launcher relays QEMU's log with the level info.
bool is_qemu_error(std::string_view message) {
    const bool from_qemu = has_phrase(
        message,
        {"qemu-kvm: ", "qemu-system-x86_64: ", "qemu-system-aarch64: ", "qemu-system-s390x: "});
    return (from_qemu &&
            !has_phrase(message, {"warning: ", "info: ", "terminating on signal 15"})) ||
           has_phrase(message, {"reason=crashed", "KVM internal error", "KVM: entry failed"});
}

bool is_harmless(std::string_view text) {
    return has_phrase(text, {"Guest agent is not responding", "guest agent is not connected",
                             "failed to read qemu log directory", "session bus", "system bus",
                             "Break reap loop"});
}

std::optional<LogLine> parse_json_line(std::string_view line) {
    if (!has_phrase(line, {R"("error")", R"("fatal")", R"("qemu")", requeued, aborting})) {
        return std::nullopt;
    }
    const auto level = log_member(line, "level");
    const auto message = log_member(line, "msg");
    const auto reason = log_member(line, "reason");
    LogLine out{.at = kube::parse_time(log_member(line, "timestamp")).value_or(WallTime{}),
                .text = reason.empty() ? message : message + " (" + reason + ")",
                .ns = log_member(line, "namespace"),
                .name = log_member(line, "name"),
                .uid = log_member(line, "uid")};
    const auto slash = message.find('/');
    if (message.starts_with(requeued) && slash != std::string::npos && !reason.empty()) {
        out.ns = message.substr(requeued.size(), slash - requeued.size());
        out.name = message.substr(slash + 1);
        out.text = reason;
    } else if (level != "error" && level != "fatal" && !message.starts_with(aborting) &&
               (log_member(line, "subcomponent") != "qemu" || !is_qemu_error(message))) {
        return std::nullopt;
    }
    return out;
}

}  // namespace

std::optional<LogLine> parse_error_line(std::string_view line) {
    line.remove_suffix(line.ends_with('\r') ? 1 : 0);
    const auto first_word = line.substr(0, line.find(' '));
    const auto stamp = kube::parse_time(first_word);
    line.remove_prefix(stamp ? std::min(first_word.size() + 1, line.size()) : 0);
    std::optional<LogLine> found;
    if (line.starts_with('{')) {
        found = parse_json_line(line);
    } else if (line.starts_with("panic: ") || line.starts_with("fatal error: ")) {
        found = LogLine{.text = std::string{line}};
    }
    if (!found || found->text.empty() || is_harmless(found->text)) {
        return std::nullopt;
    }
    found->at = stamp.value_or(found->at);
    for (auto* text : {&found->text, &found->ns, &found->name, &found->uid}) {
        *text = bounded_text(*text);
    }
    return found;
}

std::string encode_error_line(const LogLine& line) {
    return boost::json::serialize(boost::json::object{{"level", "error"},
                                                      {"timestamp", kube::micro_time(line.at)},
                                                      {"namespace", line.ns},
                                                      {"name", line.name},
                                                      {"uid", line.uid},
                                                      {"msg", line.text}});
}

Status scan_log(const ByteSource& log, const std::function<void(LogLine)>& visit) {
    std::string line;
    const auto end_line = [&line, &visit] {
        if (auto error = parse_error_line(line)) {
            visit(*std::move(error));
        }
        line.clear();
    };
    auto chunk = log();
    for (; chunk && !chunk->empty(); chunk = log()) {
        for (auto rest = *chunk; !rest.empty();) {
            const auto end = rest.find('\n');
            line += rest.substr(0, std::min(end, max_line_bytes - line.size()));
            if (end == std::string_view::npos) {
                break;
            }
            end_line();
            rest.remove_prefix(end + 1);
        }
    }
    end_line();
    return chunk ? Status{} : fail(std::move(chunk.error()));
}

}  // namespace scout::cluster
