// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include <boost/json/value.hpp>

#include "cli/migrate/follow_move.h"
#include "cli/output/render_table.h"
#include "cluster/migrate/move_calls.h"
#include "cluster/migrate/move_forecast.h"
#include "cluster/model/objects.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/placement/named_target.h"

namespace scout::cli {

class Session;
struct Request;

/// A migration that was made, and what is known of its end.
struct MadeMove {
    cluster::MoveForecast forecast;
    std::string name;                 ///< NAMESPACE/NAME of the migration
    std::optional<FollowedMove> end;  ///< none: nobody waited for it
    migration::PrintedCommands commands;
};
[[nodiscard]] boost::json::value to_json(const MadeMove& move);
[[nodiscard]] std::string to_table(const MadeMove& move, const TableStyle& style);

struct CancelledMoves {
    std::string vmi;
    cluster::MovesCancelled done;
};
[[nodiscard]] boost::json::value to_json(const CancelledMoves& answer);
[[nodiscard]] std::string to_table(const CancelledMoves& answer, const TableStyle& style);

/// "12 s  Running, PreCopy, to n2; 1.5 GiB of 8.0 GiB left, …", and a line why that is not told.
[[nodiscard]] std::string progress_text(const MoveNews& news);
/// "1.5 GiB of 8.0 GiB left, copied 512.0 MiB/s, dirty rate 64.0 MiB/s: about 4 s left at this
/// rate"
[[nodiscard]] std::string job_text(const migration::MoveJob& job);

/// Makes a migration that was judged, and follows it if that is asked for. `manifest` is its text,
/// empty where it was asked for on the command line. Answers the exit code.
[[nodiscard]] int make_move(Session& session, const Request& request,
                            const cluster::Objects& objects, const std::string& manifest,
                            migration::MoveRequest asked, cluster::MoveForecast forecast);

/// `migrate --cancel`. Answers the exit code.
[[nodiscard]] int cancel_moves(Session& session, const Request& request);

}  // namespace scout::cli
