// SPDX-License-Identifier: Apache-2.0
#include "cli/drain/drain_output.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/clock.h"
#include "base/text/duration.h"
#include "cli/output/json_parts.h"
#include "cli/output/style.h"
#include "cli/output/text.h"
#include "cli/session/session.h"

namespace scout::cli {
namespace {

/// An event in both of its forms, for Session::show_event().
struct DrainLine {
    boost::json::value json;
    std::string text;
};

boost::json::value to_json(const DrainLine& line) {
    return line.json;
}

std::string to_table(const DrainLine& line, const TableStyle& /*style*/) {
    return line.text;
}

Tone event_tone(std::string_view event) {
    if (event == "failed" || event == "left" || event == "lost") {
        return Tone::bad;
    }
    return event == "drained" ? Tone::good : Tone::plain;
}

/// Only the summary has several lines. It holds nothing but names that the API server has accepted.
std::string event_text(const drain::Event& event) {
    return event.event == "summary" ? event.text : shown(event.text);
}

std::string progress_bar(std::optional<double> fraction) {
    constexpr double width = 20;
    const auto full = std::lround(std::clamp(fraction.value_or(0), 0.0, 1.0) * width);
    return fmt::format("[{:<20}]", std::string(static_cast<std::size_t>(full), '#'));
}

std::string time_left(std::optional<std::int64_t> seconds) {
    return seconds > 0 ? ", about " + age_text(std::chrono::seconds{seconds.value_or(0)}) + " left"
                       : "";
}

std::string migration_progress_text(const MigrationProgress& move) {
    const auto copied = move.is_measured && move.fraction
                            ? fmt::format(", {:.0f}% copied", *move.fraction * 100)
                            : "";
    return fmt::format("{}{}: {}{}{}", move.vmi, move.target.empty() ? "" : " to " + move.target,
                       move.phase, copied, time_left(move.seconds_left));
}

std::string node_progress_text(const NodeProgress& progress) {
    return fmt::format("{}: {} of {} VMs done{}", progress.nodes, progress.done, progress.all,
                       time_left(progress.seconds_left));
}

/// Moves to the start of the lines, and erases them.
std::string erase_lines(std::size_t count) {
    return count == 0 ? "" : fmt::format("\r\x1b[{}A\x1b[J", count);
}

}  // namespace

DrainOutput::DrainOutput(Session& session)
    : session_(&session),
      has_bars_(session.for_people() && session.progress() && !session.progress_beside_output()) {}

/// A reader that has gone is no reason to stop a drain half-way.
void DrainOutput::write(boost::json::value json, std::string text) {
    is_closed_ =
        is_closed_ || session_->show_event(DrainLine{.json = std::move(json),
                                                     .text = std::move(text)}) != exit_code::can;
}

void DrainOutput::emit(const drain::Event& event) {
    auto object = json_answer();
    const auto time = rfc3339(session_->clock().wall());
    object["time"] = time;
    object["event"] = event.event;
    object["node"] = json_text_or_null(event.node);
    object["vmi"] = json_text_or_null(event.vmi);
    object["target"] = json_text_or_null(event.target);
    object["text"] = json_text(event.text);
    object.insert(event.more.begin(), event.more.end());
    const auto text = erase_lines(std::exchange(drawn_lines_, 0)) +
                      paint(event_text(event), event_tone(event.event), session_->style().colour);
    drawn_.clear();
    write(std::move(object), text);
}

void DrainOutput::show(const NodeProgress& progress) {
    const auto now = session_->clock().steady();
    const auto every = std::chrono::seconds{session_->for_people() ? 15 : 5};
    if (has_bars_) {
        draw(progress);
    } else if (!reported_at_ || now - *reported_at_ >= every) {
        if (std::exchange(reported_at_, now)) {
            report(progress);
        }
    }
}

void DrainOutput::clear() {
    if (drawn_lines_ > 0) {
        // The line that this writes is taken back too.
        const auto text = erase_lines(std::exchange(drawn_lines_, 0)) + "\x1b[1A";
        drawn_.clear();
        write({}, text);
    }
}

void DrainOutput::draw(const NodeProgress& progress) {
    constexpr std::size_t most_bars = 12;
    std::vector<std::string> lines;
    double done = static_cast<double>(progress.done);
    for (const auto& move : progress.migrations) {
        done += move.fraction.value_or(0);
        if (lines.size() < most_bars) {
            lines.push_back(progress_bar(move.fraction) + " " +
                            shown(migration_progress_text(move)));
        }
    }
    const auto all = static_cast<double>(std::max<std::size_t>(progress.all, 1));
    lines.push_back(progress_bar(done / all) + " " + shown(node_progress_text(progress)));
    auto text = fmt::format("{}", fmt::join(lines, "\n"));
    if (text != drawn_) {
        // Without wrapping, each bar takes one line.
        const auto frame = erase_lines(drawn_lines_) + "\x1b[?7l" + text + "\x1b[?7h";
        write({}, frame);
        drawn_lines_ = lines.size();
        drawn_ = std::move(text);
    }
}

void DrainOutput::report(const NodeProgress& progress) {
    auto text = node_progress_text(progress);
    boost::json::array migrations;
    for (const auto& move : progress.migrations) {
        text += "; " + migration_progress_text(move);
        boost::json::object entry{{"vmi", json_text(move.vmi)},
                                  {"target", json_text_or_null(move.target)},
                                  {"phase", json_text(move.phase)},
                                  {"percent", nullptr},
                                  {"secondsLeft", nullptr}};
        if (move.is_measured && move.fraction) {
            entry["percent"] = std::lround(*move.fraction * 100);
        }
        if (move.seconds_left) {
            entry["secondsLeft"] = *move.seconds_left;
        }
        migrations.push_back(std::move(entry));
    }
    emit({.event = "progress",
          .text = std::move(text),
          .more = {{"done", progress.done},
                   {"all", progress.all},
                   {"secondsLeft", progress.seconds_left},
                   {"migrations", std::move(migrations)}}});
}

}  // namespace scout::cli
