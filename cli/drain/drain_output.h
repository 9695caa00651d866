// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "cli/session/session.h"
#include "drain/operations.h"

namespace scout::cli {

struct MigrationProgress {
    std::string vmi;
    std::string target;
    std::string phase;
    std::optional<double> fraction;  ///< from 0 to 1
    bool is_measured = false;        ///< by the bytes that are copied, and not by the forecast
    std::optional<std::int64_t> seconds_left;
};

struct NodeProgress {
    std::string nodes;
    std::size_t done = 0;  ///< VMs
    std::size_t all = 0;
    std::int64_t seconds_left = 0;
    std::vector<MigrationProgress> migrations;
};

/// Writes the course of a drain: with progress bars on a terminal, as lines otherwise, and as one
/// object for each event in JSON. Refers to the session.
class DrainOutput {
public:
    explicit DrainOutput(Session& session);

    void emit(const drain::Event& event);
    /// Call it often. It writes only what is due.
    void show(const NodeProgress& progress);
    /// Removes the bars, before anybody else writes.
    void clear();

private:
    void write(boost::json::value json, std::string text);
    void draw(const NodeProgress& progress);
    void report(const NodeProgress& progress);

    Session* session_;
    bool has_bars_;
    bool is_closed_ = false;
    std::size_t drawn_lines_ = 0;
    std::string drawn_;
    std::optional<SteadyTime> reported_at_;
};

}  // namespace scout::cli
