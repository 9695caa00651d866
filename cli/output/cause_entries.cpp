// SPDX-License-Identifier: Apache-2.0
#include "cli/output/cause_entries.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "cli/output/advice_parts.h"
#include "cli/output/prose.h"
#include "cli/output/style.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

constexpr std::size_t entry_indent = 2;
constexpr std::size_t case_indent = 4;

/// Each form adds to the one before it.
enum class EntryForm : std::uint8_t { line, fix, text, commands, example };

std::size_t screen_width(const TableStyle& style) {
    constexpr std::size_t piped = 100;
    return style.columns == 0 ? piped : style.columns;
}

std::string labelled_line(std::string_view label, const std::string& text, const TableStyle& style,
                          std::size_t indent) {
    return text.empty() ? std::string{} : prose(fmt::format("{}{}", label, text), style, indent);
}

/// A command is never wrapped, so that it can be copied.
std::string command_lines(const std::vector<std::string>& commands, std::size_t indent) {
    std::string out;
    for (const auto& command : commands) {
        out += std::string(indent, ' ') + printable(command) + "\n";
    }
    return out;
}

/// The label, and as many subjects as fit beside it.
std::string entry_heading(const CauseEntry& entry, const TableStyle& style) {
    constexpr std::size_t max_names = 6;
    auto heading = entry.label;
    for (auto count = std::min(entry.subjects.size(), max_names); count > 0; --count) {
        heading = fmt::format("{}: {}", entry.label, short_list(entry.subjects, count));
        if (heading.size() <= screen_width(style)) {
            break;
        }
    }
    return "\n" + prose(heading, style, 0, entry.tone);
}

std::string one_line_entry(const CauseEntry& entry, const TableStyle& style) {
    const auto lines =
        wrapped(shown(fmt::format("{}: {}", entry.label, entry.brief)), screen_width(style) - 2);
    return paint(lines.front() + (lines.size() > 1 ? " …" : ""), entry.tone, style.colour) + "\n";
}

/// A command never appears without its risks.
std::string example_heading(const CauseEntry& entry, const CauseCase& example) {
    auto text = fmt::format("For {}:", example.subject);
    if (entry.fix.find(example.advice.fix) == std::string::npos) {
        for (const auto& risk : example.advice.risks) {
            text += " " + risk.text;
        }
    }
    return text;
}

std::string short_entry(const CauseEntry& entry, EntryForm form, const TableStyle& style) {
    if (form == EntryForm::fix) {
        return "\n" + one_line_entry(entry, style) +
               labelled_line(fix_label(entry.cost), entry.fix, style, entry_indent);
    }
    const auto& first = entry.cases.front();
    const bool has_several = entry.subjects.size() > 1;
    auto out = entry_heading(entry, style) + labelled_line("", entry.text, style, entry_indent) +
               labelled_line("", entry.effect, style, entry_indent);
    if (form == EntryForm::example) {
        if (has_several && first.text != entry.text) {
            out += labelled_line(first.subject + ": ", first.text, style, entry_indent);
        }
        if (!first.evidence.empty()) {
            out += labelled_line(
                has_several ? fmt::format("Evidence for {}: ", first.subject) : "Evidence: ",
                first.evidence.front(), style, entry_indent);
        }
    }
    out += labelled_line(fix_label(entry.cost), entry.fix, style, entry_indent);
    if (form >= EntryForm::commands && !first.advice.commands.empty()) {
        out += has_several ? prose(example_heading(entry, first), style, entry_indent) : "";
        out += command_lines(first.advice.commands, case_indent);
    }
    return out;
}

std::string wide_entry(const CauseEntry& entry, const TableStyle& style) {
    const bool has_several = entry.subjects.size() > 1;
    const auto indent = has_several ? case_indent : entry_indent;
    auto out = entry_heading(entry, style) + labelled_line("", entry.text, style, entry_indent);
    const auto fix = labelled_line(fix_label(entry.cost), entry.fix, style, entry_indent);
    out += has_several ? fix : "";
    std::string commands;
    for (const auto& each : entry.cases) {
        out += has_several ? prose(each.subject, style, entry_indent, Tone::strong) : "";
        if (entry.text.find(each.text) == std::string::npos) {
            out += labelled_line("", each.text, style, indent);
        }
        out += labelled_line("Since: ", each.since, style, indent);
        for (const auto& evidence : each.evidence) {
            out += labelled_line("Evidence: ", evidence, style, indent);
        }
        out += each.advice.fix == entry.fix ? ""
                                            : labelled_line(fix_label(cost_text(each.advice)),
                                                            each.advice.fix, style, indent);
        const auto lines = command_lines(each.advice.commands, indent + entry_indent);
        if (has_several) {
            out += lines;
        } else if (commands.find(lines) == std::string::npos) {
            commands += lines;
        }
    }
    out +=
        (has_several ? "" : fix + commands) + labelled_line("", entry.effect, style, entry_indent);
    for (const auto& subject : entry.affected) {
        out += prose(subject, style, case_indent);
    }
    return out;
}

/// Lengthens entries, one form at a time, while there is room.
class EntryFitter {
public:
    EntryFitter(const std::vector<CauseEntry>& entries, std::size_t lines, const TableStyle& style)
        : entries_(&entries),
          style_(&style),
          forms_(entries.size(), EntryForm::line),
          room_(lines - std::min(lines, entries.size() + 1)) {
        texts_.reserve(entries.size());
        for (const auto& entry : entries) {
            texts_.push_back(one_line_entry(entry, style));
        }
    }

    void lengthen(EntryForm form, bool only_bad) {
        for (std::size_t i = 0; i < texts_.size(); ++i) {
            const auto& entry = (*entries_)[i];
            if (forms_[i] >= form || (only_bad && entry.tone != Tone::bad)) {
                continue;
            }
            auto text = short_entry(entry, form, *style_);
            // A one-line entry after this one needs an empty line before it.
            const auto before = screen_lines(texts_[i], *style_) + separators();
            const auto old = std::exchange(forms_[i], form);
            const auto after = screen_lines(text, *style_) + separators();
            if (after <= room_ + before) {
                room_ = room_ + before - after;
                texts_[i] = std::move(text);
            } else {
                forms_[i] = old;
            }
        }
    }

    [[nodiscard]] FittedText text() const {
        FittedText out;
        for (std::size_t i = 0; i < texts_.size(); ++i) {
            const auto& entry = (*entries_)[i];
            out.text += (starts_list(i) ? "\n" : "") + texts_[i];
            out.is_complete = out.is_complete && forms_[i] == EntryForm::example &&
                              entry.subjects.size() < 2 && entry.cases.size() == 1 &&
                              entry.cases.front().evidence.size() < 2 && entry.affected.empty();
        }
        return out;
    }

private:
    [[nodiscard]] bool starts_list(std::size_t index) const {
        return forms_[index] == EntryForm::line &&
               (index == 0 || forms_[index - 1] != EntryForm::line);
    }

    [[nodiscard]] std::size_t separators() const {
        std::size_t count = 0;
        for (std::size_t i = 0; i < forms_.size(); ++i) {
            count += starts_list(i) ? 1U : 0U;
        }
        return count;
    }

    const std::vector<CauseEntry>* entries_;
    const TableStyle* style_;
    std::vector<EntryForm> forms_;
    std::vector<std::string> texts_;
    std::size_t room_;
};

}  // namespace

void set_common_fix(CauseEntry& entry, std::string_view general) {
    std::vector<remedy::SubjectAdvice> all;
    all.reserve(entry.cases.size());
    for (const auto& each : entry.cases) {
        all.push_back({.subject = each.subject, .advice = each.advice});
    }
    const auto common = remedy::common_advice(all, general);
    entry.fix = common.fix;
    entry.cost = cost_text(common);
}

std::size_t screen_lines(std::string_view text, const TableStyle& style) {
    std::size_t lines = 0;
    std::size_t column = 0;
    bool in_colour_code = false;
    for (const char each : text) {
        const bool continues_character = (static_cast<unsigned char>(each) & 0xC0U) == 0x80U;
        if (in_colour_code || each == '\x1b') {
            in_colour_code = each != 'm';
        } else if (each == '\n') {
            lines += 1 + (column == 0 ? 0 : (column - 1) / screen_width(style));
            column = 0;
        } else if (!continues_character) {
            ++column;
        }
    }
    return lines;
}

FittedText fit_entries(const std::vector<CauseEntry>& entries, std::size_t lines,
                       const TableStyle& style) {
    if (style.wide) {
        FittedText out;
        for (const auto& entry : entries) {
            out.text += wide_entry(entry, style);
        }
        return out;
    }
    EntryFitter fitter(entries, lines, style);
    for (const bool only_bad : {true, false}) {
        fitter.lengthen(EntryForm::fix, only_bad);
        fitter.lengthen(EntryForm::text, only_bad);
        fitter.lengthen(EntryForm::commands, only_bad);
    }
    fitter.lengthen(EntryForm::example, false);
    return fitter.text();
}

}  // namespace scout::cli
