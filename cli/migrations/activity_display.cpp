// SPDX-License-Identifier: Apache-2.0
#include "cli/migrations/activity_display.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <limits>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/output/json_parts.h"
#include "cli/output/json_text.h"
#include "cli/output/prose.h"
#include "cli/output/text.h"
#include "kube/objects/meta.h"

namespace scout::cli {
namespace {

bool stdout_can_redraw() {
    const char* term = std::getenv("TERM");  // NOLINT(concurrency-mt-unsafe): nothing sets it
    return ::isatty(STDOUT_FILENO) == 1 && (term == nullptr || std::string_view{term} != "dumb");
}

/// Overwrites the screen from the top. Line wrap is off meanwhile, so that nothing scrolls.
std::string screen_frame(const std::string& text, std::size_t height) {
    const auto count = static_cast<std::size_t>(std::ranges::count(text, '\n'));
    const auto visible = count < height ? count : height - 2;
    std::string frame = "\x1b[?7l\x1b[H";
    std::istringstream lines(text);
    std::string line;
    for (std::size_t i = 0; i < visible && std::getline(lines, line); ++i) {
        frame += "\x1b[K" + line + "\n";
    }
    if (visible < count) {
        frame += fmt::format("\x1b[K({} more lines)\n", count - visible);
    }
    return frame + "\x1b[J\x1b[?7h";
}

}  // namespace

ActivityDisplay::ActivityDisplay(Session& session)
    : session_(&session), redraws_(session.for_people() && stdout_can_redraw()) {}

bool ActivityDisplay::show(const ActivityView& view) {
    now_ = view.report.at;
    current_at_ = view.stale.empty() ? now_ : current_at_;
    if (redraws_) {
        output_ = screen(view);
    } else {
        add_status_events(view);
        // Stale caches can disagree with each other, so their changes wait.
        if (view.stale.empty()) {
            add_migration_events(view.report);
            add_drain_events(view.report);
            is_first_ = false;
        }
    }
    return output_.empty() || session_->show_text(std::exchange(output_, {})) != exit_code::error;
}

std::string ActivityDisplay::screen(const ActivityView& view) {
    winsize size{};
    const bool has_size = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 2;
    auto style = session_->style();
    style.columns = has_size ? size.ws_col : style.columns;
    auto text = prose(rfc3339(now_) + "  Press Ctrl-C to exit.", style, 0, Tone::faint);
    if (!view.stale.empty()) {
        const auto since = current_at_ == WallTime{} ? "" : " since " + rfc3339(current_at_);
        text += prose(fmt::format("stale{}: {}", since, view.stale), style, 0, Tone::bad);
    }
    for (const auto& each : view.missing) {
        text += prose("incomplete: " + each, style, 0, Tone::doubtful);
    }
    return screen_frame(text + activity_tables(view.report, style),
                        has_size ? size.ws_row : std::numeric_limits<std::size_t>::max());
}

void ActivityDisplay::add_status_events(const ActivityView& view) {
    const bool is_stale = !view.stale.empty();
    if (is_stale && !was_stale_) {
        add_event("stale", "the view is stale: " + view.stale);
    } else if (!is_stale && (was_stale_ || is_first_)) {
        add_event("current", "the view is current. " + activity_headline(view.report));
    }
    was_stale_ = is_stale;
    if (is_stale) {
        return;
    }
    for (const auto& each : view.missing) {
        if (std::ranges::count(missing_, each) == 0) {
            add_event("incomplete", "incomplete: " + each);
        }
    }
    missing_ = view.missing;
}

void ActivityDisplay::add_migration_events(const ActivityReport& report) {
    auto before = std::exchange(migrations_, {});
    for (const auto& row : report.activity.finished) {
        const auto old = before.extract(row.uid);
        if (!is_first_ && (old.empty() || old.mapped().phase != row.phase)) {
            add_event("ended", migration_row_text(row, now_), migration_row_json(row));
        } else if (!is_first_ && row.stats && !old.mapped().stats) {
            add_event("measured", migration_row_text(row, now_), migration_row_json(row));
        }
        migrations_.emplace(row.uid, row);
    }
    for (const auto& row : report.activity.migrations) {
        const auto old = before.extract(row.uid);
        const auto fields = migration_row_json(row);
        if (old.empty() || migration_row_json(old.mapped()) != fields) {
            add_event("migration", migration_row_text(row, now_), fields);
        }
        migrations_.emplace(row.uid, row);
    }
    for (auto& [uid, row] : before) {
        if (!kube::is_final_phase(row.phase)) {
            row.phase.clear();  // It was deleted, and its outcome is unknown.
            add_event("ended", migration_row_text(row, now_), migration_row_json(row));
        }
    }
}

void ActivityDisplay::add_drain_events(const ActivityReport& report) {
    auto before = std::exchange(drains_, {});
    for (const auto& row : report.activity.drains) {
        const auto old = before.extract(row.node);
        auto fields = drain_row_json(row, report.all_vms);
        if (old.empty() || old.mapped() != fields) {
            add_event("drain", drain_row_text(row, report.all_vms), fields);
        }
        drains_.emplace(row.node, std::move(fields));
    }
    for (const auto& [node, fields] : before) {
        boost::json::object ended;
        ended["node"] = json_text(node);
        add_event("drain-ended", "node " + node + " shows no sign of a drain any more", ended);
    }
}

void ActivityDisplay::add_event(std::string_view event, std::string_view text,
                                const boost::json::object& fields) {
    if (session_->for_people()) {
        output_ += fmt::format("{}  {}\n", rfc3339(now_), shown(text));
        return;
    }
    auto object = json_answer();
    object["time"] = json_text(rfc3339(now_));
    object["event"] = json_text(event);
    object["text"] = json_text(shortened(text));
    for (const auto& field : fields) {
        object[field.key()] = field.value();
    }
    output_ += session_->format() == Format::yaml ? "---\n" + to_yaml_text(object)
                                                  : to_json_line(object) + "\n";
}

}  // namespace scout::cli
