// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

#include "base/clock.h"
#include "drain/disks/request.h"
#include "drain/disks/view.h"
#include "drain/operations.h"

namespace scout::drain::disks {

/// What one process has seen. It only limits waits and retries.
struct Memory {
    SteadyTime now = {};
    std::map<std::string_view, SteadyTime> waits = {};  ///< those of the last round, and since when
    std::set<std::string> attempts = {};                ///< names of migrations
    std::set<std::string> deleted = {};                 ///< those that this process deleted
    bool is_refused = false;  ///< in this phase, the API server keeps refusing a write
};

/// Why a run ends while the move is still open, or has not begun.
struct Stop {
    End end = End::unfinished;
    std::string reason;
    std::string text;
};

/// A change to the VM comes first. The operation counts only in a round without one.
struct Decision {
    Record record;
    boost::json::object spec = {};  ///< a merge patch
    bool closes = false;            ///< the record is removed
    Operation operation = op::Wait{};
    std::optional<Stop> stop = std::nullopt;
};

/// The first write of a move.
[[nodiscard]] Decision begin_move(const View& view, const Request& request);
[[nodiscard]] Decision continue_move(const View& view, Record record, const Request& request,
                                     Memory& memory);

/// Whether the owner wants the VM to stay down. Under Manual, only a stop removes a VMI.
[[nodiscard]] bool is_stopped(const View& view, const Record& record);

}  // namespace scout::drain::disks
