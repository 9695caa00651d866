// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/pasted_text.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "cluster/manifest/no_break_spaces.h"

namespace scout::cluster {
namespace {

constexpr auto nowhere = std::string_view::npos;

bool starts_with_any(std::string_view text, std::initializer_list<std::string_view> prefixes) {
    return std::ranges::any_of(prefixes, [text](auto prefix) { return text.starts_with(prefix); });
}

bool contains_any(std::string_view text, std::initializer_list<std::string_view> parts) {
    return std::ranges::any_of(parts, [text](auto part) { return text.find(part) != nowhere; });
}

struct PastedLine {
    std::size_t indent = 0;   ///< in spaces and no-break spaces
    std::string_view blanks;  ///< the indentation
    std::string_view text;    ///< without the indentation and the line end
    std::size_t quotes = 0;   ///< the number of ">" before the indentation
};

std::size_t blank_bytes(std::string_view text) {
    if (text.starts_with(no_break_space)) {
        return no_break_space.size();
    }
    return text.starts_with(' ') ? 1 : 0;
}

PastedLine take_line(std::string_view& rest) {
    auto whole = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(whole.size() + 1, rest.size()));
    whole = whole.substr(0, whole.find_last_not_of('\r') + 1);
    std::size_t quotes = 0;
    for (; whole.starts_with('>'); ++quotes) {
        whole.remove_prefix(1);
        whole.remove_prefix(blank_bytes(whole));
    }
    PastedLine line{.blanks = {}, .text = whole, .quotes = quotes};
    for (; blank_bytes(line.text) > 0; ++line.indent) {
        line.text.remove_prefix(blank_bytes(line.text));
    }
    line.blanks = whole.substr(0, whole.size() - line.text.size());
    return line;
}

bool is_fence(std::string_view text) {
    return starts_with_any(text, {"```", "~~~", "{code}", "{code:", "{noformat}"});
}

/// "$ ls", "[root@n1 ~]# ls", "n1:~ # ls", "PS C:\> ls", or any line with "kubectl get".
bool is_prompt(const PastedLine& line) {
    if (line.indent > 0 || starts_with_any(line.text, {"-", "{", "}", "\"", "[{", "[\"", "\t"})) {
        return false;
    }
    // What follows a key is YAML.
    const auto text = " " + std::string{line.text.substr(0, line.text.find(": "))} + " ";
    if (contains_any(text, {" kubectl ", " oc ", " k ", "$kubectl ", "#kubectl "}) &&
        contains_any(text, {" get "})) {
        return true;
    }
    const auto sign = text.find_first_of("$#%>");
    const auto before = std::string_view{text}.substr(0, sign);
    return starts_with_any(text, {" $ ", " % ", " ❯ ", " ➜ "}) ||
           (sign != nowhere && text[sign + 1] == ' ' &&
            (contains_any(before, {"@", "~", ":/"}) ||
             starts_with_any(before, {" PS ", " bash-", " sh-"})));
}

/// A line that kubectl, oc, ssh or a shell prints beside complete output. "Error from server" is
/// not one, because objects are missing then.
bool is_notice(const PastedLine& line) {
    const auto text = line.text;
    if (line.indent > 0 || text.empty()) {
        return false;
    }
    const bool klog = starts_with_any(text, {"I", "W", "E"}) &&
                      text.find_first_not_of("0123456789", 1) == 5 && contains_any(text, {".go:"});
    return klog || text == "logout" || text == "exit" ||
           starts_with_any(text, {"Warning: ", "Starting pod/", "To use host binaries, ",
                                  "Removing debug pod "}) ||
           (starts_with_any(text, {"Connection to ", "Shared connection to "}) &&
            text.ends_with(" closed."));
}

/// A JSON string cannot span lines, so in JSON such a line is never data.
bool is_comment_line(const PastedLine& line) {
    const auto text =
        line.text.substr(std::min(line.text.find_first_not_of(" \t"), line.text.size()));
    return text.starts_with("//") || (text.starts_with('#') && !is_prompt(line)) ||
           (text.starts_with("/*") && text.find("*/") == text.size() - 2);
}

/// Whether the text starts as JSON does after its comments, and has no YAML document.
bool is_commented_json(std::string_view text) {
    std::string start;
    for (auto rest = text; !rest.empty() && start.size() < 2;) {
        if (const auto line = take_line(rest); !is_comment_line(line)) {
            start += line.text.substr(0, 80);
            std::erase_if(start, [](char each) { return each == ' ' || each == '\t'; });
        }
    }
    return starts_with_any(start, {"{\"", "[{"}) && !contains_any(text, {"\n---"});
}

/// Empty lines replace the notices, so that line numbers stay.
std::string without_notices(std::string_view text, bool drops_comments) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const auto before = text;
        const auto line = take_line(text);
        const bool notice = is_notice(line) || (drops_comments && is_comment_line(line));
        out += notice ? "\n" : before.substr(0, before.size() - text.size());
    }
    return out;
}

bool names_an_object(std::string_view text) {
    return starts_with_any(text,
                           {"apiVersion:", "kind:", "metadata:", "- apiVersion:", "- kind:"}) ||
           (starts_with_any(text, {"{", "[", "\""}) &&
            contains_any(text, {"apiVersion", "\"kind\""}));
}

/// False for prose, and for kubectl's warnings before its output.
bool can_start_block(std::string_view text) {
    const auto key_end = text.find_first_of(": ");
    return text == "[" || starts_with_any(text, {"{", "[{", "---", "- apiVersion:", "- kind:"}) ||
           (key_end != nowhere && text[key_end] == ':' && text.front() >= 'a' &&
            text.front() <= 'z');
}

bool continues_yaml(const PastedLine& line) {
    return line.indent > 0 || starts_with_any(line.text, {"- ", "#"}) ||
           (can_start_block(line.text) && !starts_with_any(line.text, {"{", "["}));
}

bool mentions_api_version(std::string_view text) {
    return contains_any(text,
                        {"apiVersion:", "apiVersion\":", "apiVersion\\\":", "apiVersion\" :"});
}

/// The text without a fence that closes it, as in "phase: Running```".
std::string_view without_closing_fence(std::string_view text) {
    const auto trimmed = text.substr(0, text.find_last_not_of(" \t") + 1);
    for (const std::string_view fence : {"```", "~~~", "{code}", "{noformat}"}) {
        // With two fences, the line holds inline code.
        if (trimmed.ends_with(fence) && trimmed.find(fence) == trimmed.size() - fence.size()) {
            return trimmed.substr(0, trimmed.size() - fence.size());
        }
    }
    return text;
}

/// The start of an object that follows the fence on its line; empty for a language or a title.
std::string_view object_after_fence(std::string_view text) {
    const auto end = text.starts_with('{') ? text.find('}') + 1 : text.find_first_not_of("`~");
    text.remove_prefix(std::min(end, text.size()));
    for (const std::string_view prefix : {"yaml", "yml", "json", " "}) {
        text.remove_prefix(text.starts_with(prefix) ? prefix.size() : 0);
    }
    const bool starts = names_an_object(text) || text == "{" || text == "[" || text == "items:";
    return starts ? text : std::string_view{};
}

class BlockCutter {
public:
    void add(PastedLine line) {
        ++lines_;
        // "# kubectl get" within YAML may be a comment. The next line decides.
        if (line.text.starts_with('#') && is_prompt(line) &&
            !starts_with_any(block_.text, {"{", "["})) {
            may_have_ended_ = true;
            block_.text += block_.text.empty() ? "" : "\n";
            return;
        }
        if (ends_before(line)) {
            end_block();
        }
        after_blank_ = line.text.empty();
        // A fence that is indented more than the object belongs to one of its strings.
        if (is_fence(line.text) && line.indent <= object_indent_) {
            end_block();
            has_fences_ = true;
            const auto object = object_after_fence(line.text);
            if (object.empty()) {
                return skip(line);
            }
            line.text = object;
        } else if (is_prompt(line)) {
            end_block();
            return skip(line);
        }
        if (block_.text.empty() && !can_start_block(line.text)) {
            return skip(line);
        }
        append(line);
    }

    std::vector<PastedBlock> take() {
        end_block();
        return std::move(blocks_);
    }

private:
    bool ends_before(const PastedLine& line) {
        if (line.text.empty()) {
            return false;
        }
        // A mail program may wrap a quoted line, and leave the rest unquoted.
        const bool other_quote = line.quotes > quotes_ || (line.quotes < quotes_ && after_blank_);
        return (std::exchange(may_have_ended_, false) && !continues_yaml(line)) || other_quote;
    }

    void append(const PastedLine& line) {
        if (block_.text.empty()) {
            block_.line = lines_;
            indent_ = line.indent;
            quotes_ = line.quotes;
        }
        if (names_an_object(line.text)) {
            object_indent_ = std::min(object_indent_, line.indent);
        }
        indent_ = line.text.empty() ? indent_ : std::min(indent_, line.indent);
        auto leading = line.blanks;
        for (auto count = std::min(indent_, line.indent); count > 0; --count) {
            leading.remove_prefix(blank_bytes(leading));
        }
        if (!line.text.empty()) {
            const auto kept = without_closing_fence(line.text).size();
            may_have_ended_ = has_fences_ && kept < line.text.size();
            fence_at_ = may_have_ended_ ? block_.text.size() + leading.size() + kept : nowhere;
        }
        block_.text.append(leading).append(line.text).append("\n");
    }

    void skip(const PastedLine& line) {
        if (mentions_api_version(line.text) && !line.text.starts_with('#')) {
            blocks_.push_back({.line = lines_, .text = std::string{line.text}, .skipped = true});
        }
    }

    void end_block() {
        block_.text.resize(std::min(fence_at_, block_.text.size()));
        block_.skipped = object_indent_ == nowhere;
        if (!block_.skipped || mentions_api_version(block_.text)) {
            if (auto repaired = with_plain_indentation(block_.text)) {
                block_.text = *std::move(repaired);
            }
            blocks_.push_back(std::move(block_));
        }
        block_ = {};
        object_indent_ = nowhere;
        fence_at_ = nowhere;
    }

    std::vector<PastedBlock> blocks_;
    PastedBlock block_;
    std::size_t lines_ = 0;
    std::size_t indent_ = 0;               ///< that is removed from the block's lines
    std::size_t quotes_ = 0;               ///< of the block's first line
    std::size_t object_indent_ = nowhere;  ///< until the block names an object
    std::size_t fence_at_ = nowhere;       ///< in the block's text, if a fence ends its last line
    bool may_have_ended_ = false;          ///< at a root prompt, or at a fence that ends a line
    bool after_blank_ = false;
    bool has_fences_ = false;
};

struct PasteMarks {
    bool separators = false;  ///< fences, prompts or quotes
    bool no_break_spaces = false;
    bool comments = false;
    bool notices = false;
};

/// `in_object`: the text starts within an object, so that indented fences belong to strings.
void add_paste_marks(std::string_view text, bool in_object, PasteMarks& marks) {
    while (!text.empty() && !marks.separators) {
        const auto line = take_line(text);
        marks.separators = line.quotes > 0 || is_prompt(line) ||
                           (is_fence(line.text) && (line.indent == 0 || !in_object));
        marks.no_break_spaces = marks.no_break_spaces || line.blanks.size() > line.indent;
        marks.comments = marks.comments || is_comment_line(line);
        marks.notices = marks.notices || is_notice(line);
        in_object = in_object || names_an_object(line.text);
    }
}

/// Of a large text only both ends are searched, which keeps dumps fast.
PasteMarks paste_marks(std::string_view text) {
    constexpr std::size_t searched = std::size_t{256} << 10U;
    PasteMarks marks;
    if (text.size() <= 2 * searched) {
        add_paste_marks(text, false, marks);
        return marks;
    }
    const auto tail = text.substr(text.size() - searched);
    add_paste_marks(text.substr(0, searched), false, marks);
    add_paste_marks(tail.substr(std::min(tail.find('\n'), tail.size())), true, marks);
    return marks;
}

}  // namespace

std::optional<std::vector<PastedBlock>> pasted_blocks(std::string_view text) {
    const auto marks = paste_marks(text);
    const bool drops_comments = marks.comments && !marks.separators && is_commented_json(text);
    auto output =
        marks.notices || drops_comments ? without_notices(text, drops_comments) : std::string{};
    const bool has_output = output.find_first_not_of(" \t\r\n") != nowhere;
    text = has_output ? std::string_view{output} : text;
    if (!marks.separators && !(marks.no_break_spaces && !parses_with_no_break_spaces(text))) {
        if (!has_output) {
            return std::nullopt;
        }
        std::vector<PastedBlock> whole;
        whole.push_back({.line = 1, .text = std::move(output)});
        return whole;
    }
    BlockCutter cutter;
    while (!text.empty()) {
        cutter.add(take_line(text));
    }
    return cutter.take();
}

}  // namespace scout::cluster
