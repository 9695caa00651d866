// SPDX-License-Identifier: Apache-2.0
#include "cli/check/change_output.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/codes.h"
#include "check/comparison.h"
#include "check/report.h"
#include "cli/output/prose.h"
#include "cli/output/style.h"

namespace scout::cli {
namespace {

/// Without -o wide, a list has at most this many lines.
constexpr std::size_t max_change_lines = 4;

std::string change_lines(const std::vector<std::string>& lines, const TableStyle& style,
                         std::size_t indent, Tone tone) {
    const auto count = style.wide ? lines.size() : std::min(lines.size(), max_change_lines);
    std::string text;
    for (std::size_t i = 0; i < count; ++i) {
        text += prose(lines[i], style, indent, tone);
    }
    return count == lines.size()
               ? text
               : text + prose(fmt::format("-o wide shows {} more.", lines.size() - count), style,
                              indent);
}

/// One line for each run of items with the same code and cause.
template <class Item>
std::vector<std::string> lines_by_cause(const std::vector<Item>& items, std::string_view prefix,
                                        const TableStyle& style) {
    std::vector<std::string> lines;
    for (auto first = items.begin(); first != items.end();) {
        std::vector<std::string> subjects;
        auto each = first;
        for (; each != items.end() && each->code == first->code && each->cause == first->cause;
             ++each) {
            subjects.push_back(each->subject.empty() ? "the cluster" : each->subject);
        }
        lines.push_back(fmt::format("{} {} ({}): {}", prefix, first->code, first->cause,
                                    some_names(subjects, style, 3)));
        first = each;
    }
    return lines;
}

std::string accepted_line(const check::Accepted& each) {
    return fmt::format("accepted {} ({}): {}{}. {}", each.code, each.cause,
                       each.subject.empty() ? "the cluster" : each.subject,
                       each.until ? ", until " + *each.until : "",
                       each.reason.empty() ? "The VM's annotation accepts it." : each.reason);
}

std::string accepted_list(const std::vector<check::Accepted>& accepted, const TableStyle& style) {
    const auto head =
        fmt::format("{} {} accepted. That changes nothing for a drain or an upgrade.",
                    count_of(accepted.size(), "finding"), accepted.size() == 1 ? "is" : "are");
    auto lines = lines_by_cause(accepted, "accepted", style);
    if (style.wide) {
        lines.resize(accepted.size());
        std::ranges::transform(accepted, lines.begin(), &accepted_line);
    }
    return prose(head, style) + change_lines(lines, style, 2, Tone::plain);
}

}  // namespace

std::string accepted_text(const check::Report& report, const TableStyle& style) {
    std::vector<std::string> unused;
    unused.reserve(report.unused_accepts.size());
    for (const auto& each : report.unused_accepts) {
        unused.push_back(each.text);
    }
    return (report.accepted.empty() ? "" : accepted_list(report.accepted, style)) +
           change_lines(unused, style, 0, Tone::doubtful);
}

std::string comparison_text(const check::Comparison& comparison, const check::Report& added,
                            const TableStyle& style) {
    const auto& [since, fresh, resolved, unconfirmed, unchanged] = comparison;
    const bool has_error =
        std::ranges::count(added.findings, check::Severity::error, &check::Finding::severity) > 0;
    auto text =
        prose(fmt::format("Since the report{}: {} new, {} resolved, {} unchanged.",
                          since ? " of " + *since : "", fresh.size(), resolved.size(), unchanged),
              style, 0, has_error ? Tone::bad : Tone::plain);
    text += change_lines(lines_by_cause(resolved, "resolved", style), style, 2, Tone::good);
    if (!unconfirmed.empty()) {
        text += prose(
            fmt::format("{} no longer reported, but missing input or another finding "
                        "may hide {}.",
                        unconfirmed.size() == 1 ? "1 finding is"
                                                : count_of(unconfirmed.size(), "finding") + " are",
                        unconfirmed.size() == 1 ? "it" : "them"),
            style, 0, Tone::doubtful);
        text += change_lines(lines_by_cause(unconfirmed, "unconfirmed", style), style, 2,
                             Tone::doubtful);
    }
    return text;
}

}  // namespace scout::cli
