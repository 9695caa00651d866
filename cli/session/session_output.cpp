// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cli/output/json_parts.h"
#include "cli/output/prose.h"
#include "cli/output/table_parts.h"
#include "cli/output/text.h"
#include "cli/output/write_levels.h"
#include "cli/session/session.h"

// Writes answers and errors.
namespace scout::cli {

int Session::show_names(std::string_view kind, const std::vector<std::string>& names) {
    std::string text;
    for (const auto& name : names) {
        text += fmt::format("{}/{}\n", kind, shown(name));
    }
    return show_text(text);
}

int Session::show(const AnyMatrix& answer) {
    const auto* levels = std::get_if<LevelsAnswer>(&answer);
    if (levels == nullptr) {
        return show(std::get<MatrixAnswer>(answer));
    }
    if (const auto checked = check_selector_used(); !checked) {
        return fail_with(checked.error());
    }
    tell_source();
    TextSink sink(surroundings_.write);
    write_levels(*levels, format_, style(), sink);
    return told_all(sink.finish());
}

int Session::show_text(std::string_view text, int code) {
    const auto gaps = gaps_for(code);
    std::string footer;
    if (for_people()) {
        footer = input_notes_.empty() ? "" : note_lines(input_notes_);
        footer += gap_lines(gaps, style());
    }
    // These forms have neither a verdict nor notes.
    if (const auto caveat = aggregator_caveat(code);
        !caveat.empty() && (format_ == Format::name || (for_people() && no_headers_))) {
        tell("warning: " + caveat);
    }
    code = write(text, !gaps.empty() && needs_.is_question ? exit_code::unknown : code);
    return footer.empty() || code == exit_code::error ? code : write(footer, code);
}

int Session::write(std::string_view text, int code) const {
    if (const auto checked = check_selector_used(); !checked) {
        return fail_with(checked.error());
    }
    tell_source();
    return told_all(surroundings_.write(text), code);
}

std::string Session::serialize(boost::json::value answer, const Gaps& gaps, IncompleteForm form,
                               int code) const {
    auto added = input_notes_;
    added.insert(added.begin(), aggregator_caveat(code));
    for (const auto& note : added) {
        if (note.empty()) {
            continue;
        }
        auto* notes = answer.is_object() ? answer.as_object().if_contains("notes") : nullptr;
        if (notes != nullptr && notes->is_array()) {
            notes->as_array().push_back(json_text(note));
        } else {
            tell(note);
        }
    }
    if (!gaps.empty()) {
        add_gaps(answer, gaps, std::move(form));
    }
    return format_ == Format::json ? to_json_text(answer) : to_yaml_text(answer);
}

void Session::add_gap(cluster::Gap gap) {
    if (gaps_ && std::ranges::count(*gaps_, gap.kind, &cluster::Gap::kind) == 0) {
        gaps_->push_back(std::move(gap));
    }
}

void Session::ignore_missing_nodes() {
    if (gaps_) {
        std::erase_if(*gaps_, [](const cluster::Gap& gap) { return gap.kind == "Node"; });
    }
}

bool Session::placed_by_aggregator() const {
    const bool named = !asks_dump() && settings_.aggregator == cli::cluster_aggregator;
    return needs::checks_scheduling(needs_) && !used_.objects && (used_.aggregator || named);
}

std::string Session::aggregator_caveat(int code) const {
    if (code == exit_code::cannot || !placed_by_aggregator() || !input_gaps().empty()) {
        return {};
    }
    const bool partly = gaps_ && std::ranges::none_of(*gaps_, [](const cluster::Gap& gap) {
                            return gap.kind == "Pod" || gap.kind == "VirtualMachineInstance";
                        });
    return partly ? "capacity and volumes were not checked in full, because some objects could not "
                    "be read"
                  : "capacity and volumes were not checked, because the aggregator does not check "
                    "them";
}

std::string Session::below_verdict(std::string text, std::string_view unwrapped,
                                   std::string_view warning) const {
    const auto verdict = prose(unwrapped.substr(0, unwrapped.find('\n')), style());
    std::size_t end = 0;
    for (auto lines = std::ranges::count(verdict, '\n'); lines > 0; --lines) {
        end = text.find('\n', end) + 1;
    }
    text.insert(end, prose(fmt::format("Warning: {}.", warning), style(), 0, Tone::doubtful));
    return text;
}

Gaps Session::input_gaps() const {
    if (used_.objects) {
        return gaps_.value_or(Gaps{});
    }
    // Command lines that worked in 0.6.0 keep their exit code.
    if (!automatic_ || is_plugin_ || !placed_by_aggregator()) {
        return {};
    }
    auto gaps = gaps_.value_or(Gaps{
        {.kind = "Node",
         .cause = cluster::Loss::unreadable,
         .text =
             "capacity and volumes were not checked, because you are not allowed to list nodes"}});
    // The aggregator knows every node, so further objects could only rule nodes out.
    for (auto& gap : gaps) {
        gap.affects = cluster::Affects::yes;
    }
    return gaps;
}

Gaps Session::gaps_for(int code) const {
    auto gaps = input_gaps();
    std::erase_if(gaps, [code](const cluster::Gap& gap) {
        return (code == exit_code::can && gap.affects == cluster::Affects::no) ||
               (code == exit_code::cannot && gap.affects == cluster::Affects::yes);
    });
    return gaps;
}

int Session::told_all(bool written, int code) const {
    if (!written) {
        surroundings_.tell(cannot_write);
    }
    return written ? code : exit_code::error;
}

void Session::tell(std::string_view line) const {
    surroundings_.tell("scoutctl: " + shown(line));
}

int Session::fail_with(const Error& error) const {
    tell_source();
    tell(error.message);
    // The subject of the question may be among the objects that could not be read.
    auto gaps = error.code == Errc::not_found ? input_gaps() : Gaps{};
    std::erase_if(gaps, [](const cluster::Gap& gap) {
        return !gap.kind.starts_with("VirtualMachineInstance") ||
               gap.cause == cluster::Loss::missing;
    });
    if (gaps.empty() || !needs_.is_question) {
        return exit_code::error;
    }
    const auto text = for_people() ? gap_lines(gaps, style())
                                   : serialize(json_answer(), gaps, {}, exit_code::unknown);
    return told_all(surroundings_.write(text), exit_code::unknown);
}

}  // namespace scout::cli
