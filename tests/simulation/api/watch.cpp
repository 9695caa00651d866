// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace scout::simulation {

ApiWatch::ApiWatch(Scheduler& scheduler, const ApiStore& store, ApiQuery query, Path path,
                   Random random)
    : scheduler_(scheduler),
      store_(store),
      query_(std::move(query)),
      path_(path),
      random_(random),
      epoch_(path.server->epoch() + path.link->epoch()) {}

void ApiWatch::start(std::uint64_t oldest_version) {
    const auto version = query_.version;
    if (!version) {
        for (const auto& [key, object] : store_.all(query_.kind)) {
            if (query_.selector.matches(*object)) {
                lines_.push_back({.type = "ADDED", .object = object});
            }
        }
        push_bookmark(true);
    } else if (*version < oldest_version) {
        expire();
    } else {
        for (const auto& change : store_.history()) {
            if (change.kind == query_.kind && change.object->version > *version) {
                add(change);
            }
        }
    }
    schedule_bookmark(query_.timeout);
}

void ApiWatch::add(const ApiChange& change) {
    const bool matched = change.before && query_.selector.matches(*change.before);
    if (!change.removed && query_.selector.matches(*change.object)) {
        push({.type = matched ? "MODIFIED" : "ADDED", .object = change.object});
    } else if (matched) {
        push({.type = "DELETED", .object = change.object});
    }
}

void ApiWatch::expire() {
    lines_.clear();
    push({.type = "ERROR",
          .text = encode_api_reply({.status = 410, .message = "too old resource version"})});
    push({});
}

void ApiWatch::wake() const {
    if (on_readable) {
        on_readable();
    }
}

ApiWatch::Next ApiWatch::take(std::string& line) {
    if (path_.link->health() == ApiHealth::paused) {
        return Next::nothing;
    }
    if (epoch_ != path_.server->epoch() + path_.link->epoch()) {
        return Next::broken;
    }
    if (lines_.empty() || path_.server->health() == ApiHealth::paused ||
        scheduler_.now() < std::max(lines_.front().due, *path_.stalled_until)) {
        return Next::nothing;
    }
    const auto& next = lines_.front();
    if (next.type == nullptr) {
        return Next::ended;
    }
    line.assign(R"({"type":")").append(next.type).append(R"(","object":)");
    line.append(next.object ? next.object->text() : next.text).append("}");
    lines_.pop_front();
    return Next::line;
}

void ApiWatch::push(Line line) {
    line.due = scheduler_.now() + random_.between(Duration{0}, *path_.max_lag);
    if (!lines_.empty() && line.due <= lines_.back().due && scheduler_.now() < lines_.back().due) {
        line.due = lines_.back().due;  // one wake-up serves both
    } else {
        scheduler_.at(line.due, [weak = weak_from_this()] {
            if (const auto watch = weak.lock()) {
                watch->wake();
            }
        });
    }
    lines_.push_back(std::move(line));
}

void ApiWatch::push_bookmark(bool ends_list) {
    push({.type = "BOOKMARK",
          .text = R"({"metadata":{"resourceVersion":")" + std::to_string(store_.version()) +
                  (ends_list ? R"(","annotations":{"k8s.io/initial-events-end":"true"}}})"
                             : R"("}})")});
}

/// The server sends a bookmark every minute, and one before it ends the watch.
void ApiWatch::schedule_bookmark(Duration left) {
    const auto delay = std::min<Duration>(left, std::chrono::minutes{1});
    scheduler_.after(delay, [weak = weak_from_this(), rest = left - delay] {
        if (const auto watch = weak.lock()) {
            watch->push_bookmark(false);
            if (rest > Duration{0}) {
                watch->schedule_bookmark(rest);
            } else {
                watch->push({});
            }
        }
    });
}

}  // namespace scout::simulation
