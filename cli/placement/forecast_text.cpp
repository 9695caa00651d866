// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/forecast_text.h"

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/byte_text.h"
#include "cli/output/cause_entries.h"
#include "cli/output/prose.h"
#include "cli/output/style.h"
#include "cli/output/table_parts.h"
#include "migration/remedy/advice.h"
#include "rehearsal/durations.h"
#include "rehearsal/rehearsal.h"
#include "rehearsal/time_text.h"

namespace scout::cli {
namespace {

std::string forecast_time(std::int64_t count) {
    return rehearsal::estimate_text(count);
}

std::string time_range_text(const rehearsal::TimeRange& range) {
    return forecast_time(range.min_seconds) +
           (range.max_seconds ? " to " + forecast_time(*range.max_seconds) : " or more");
}

/// "the VM's own migrations (2), assumed defaults (5)"
std::string bases_text(const std::map<rehearsal::Basis, std::size_t>& counts) {
    constexpr std::array names{"the VM's own migrations", "measured dirty rates",
                               "the cluster's migrations", "assumed defaults"};
    std::string text;
    for (const auto& [basis, count] : counts) {
        text += fmt::format("{}{}{}", text.empty() ? "" : ", ",
                            names.at(static_cast<std::size_t>(basis)),
                            counts.size() == 1 ? "" : fmt::format(" ({})", count));
    }
    return text;
}

/// Empty unless the range is wide, and better evidence would narrow it.
std::string_view narrowing_hint(const rehearsal::TimeRange& range,
                                const std::map<rehearsal::Basis, std::size_t>& counts) {
    constexpr std::int64_t least_spread = 900;
    if (range.max_seconds && *range.max_seconds < (3 * range.min_seconds) + least_spread) {
        return {};
    }
    if (counts.contains(rehearsal::Basis::assumed)) {
        return " To narrow the range, migrate a few typical VMs first, or add --measure.";
    }
    return counts.contains(rehearsal::Basis::cluster) ? " To narrow the range, add --measure." : "";
}

CauseEntry not_converging_entry(const rehearsal::Rehearsal& answer, bool certain) {
    CauseEntry entry{.label = certain ? "Will not converge" : "May not converge",
                     .tone = certain ? Tone::bad : Tone::doubtful,
                     .brief = {},
                     .subjects = {},
                     .text = "The migration is expected to time out under the present policy.",
                     .fix = {}};
    for (const auto& each : answer.not_converging) {
        if (each.certain == certain) {
            entry.subjects.push_back(each.vmi);
            entry.cases.push_back({.subject = each.vmi,
                                   .text = entry.text,
                                   .evidence = {each.reason},
                                   .advice = remedy::advice_of(each)});
        }
    }
    entry.brief =
        entry.subjects.size() == 1 ? entry.subjects[0] : count_of(entry.subjects.size(), "VM");
    return entry;
}

}  // namespace

std::string disk_copies_text(const CopiedBytes& copies, const TableStyle& style) {
    std::uint64_t total = 0;
    std::vector<std::string> entries;
    for (const auto& [vm, sizes] : copies) {
        const auto bytes = static_cast<std::uint64_t>(sizes.front());
        total += bytes * sizes.size();
        entries.push_back(
            fmt::format("{} ({}{})", vm, bytes == 0 ? "unknown size" : byte_text(bytes),
                        sizes.size() == 1 ? "" : fmt::format(", {} times", sizes.size())));
    }
    return copies.empty()
               ? ""
               : prose(fmt::format("Disk copies: {}. The old claims keep {} until you delete them.",
                                   some_names(entries, style),
                                   total == 0 ? "their space" : byte_text(total)),
                       style);
}

std::string durations_text(const rehearsal::Rehearsal& answer, const TableStyle& style) {
    std::map<rehearsal::Basis, std::size_t> counts;
    CopiedBytes copies;
    Table table({"MIGRATION OF", "FROM", "EXPECTED", "RANGE", "BASIS"});
    for (const auto& step : answer.steps) {
        for (const auto& each : step.migrations) {
            ++counts[each.basis];
            if (each.disk_bytes) {
                copies[each.vmi].push_back(*each.disk_bytes);
            }
            if (style.wide) {
                table.add({{.text = each.vmi},
                           {.text = each.source},
                           {.text = each.seconds ? forecast_time(*each.seconds) : "-"},
                           {.text = time_range_text(each.range)},
                           {.text = std::string{to_string(each.basis)}}});
            }
        }
    }
    if (counts.empty()) {
        return {};
    }
    return prose(fmt::format("Migration time: {}, based on {}.{}", time_range_text(answer.range),
                             bases_text(counts), narrowing_hint(answer.range, counts)),
                 style) +
           disk_copies_text(copies, style) +
           (answer.moves_disks && !copies.empty()
                ? prose("Use 'scoutctl drain --move-disks'. An eviction moves no disk.", style)
                : "") +
           (style.wide ? "\n" + table.text(style) : "");
}

std::vector<CauseEntry> with_not_converging(std::vector<CauseEntry> entries,
                                            const rehearsal::Rehearsal& answer) {
    for (const bool certain : {true, false}) {
        if (auto entry = not_converging_entry(answer, certain); !entry.cases.empty()) {
            set_common_fix(entry, "tune the migration policy of each VM");
            entries.push_back(std::move(entry));
        }
    }
    return entries;
}

}  // namespace scout::cli
