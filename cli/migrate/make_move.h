// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cluster/migrate/move_forecast.h"
#include "cluster/model/objects.h"
#include "migration/placement/named_target.h"

namespace scout::cli {

class Session;

/// Creates a migration that passed its forecast, and watches it if `wait` is set. `manifest` is the
/// text of -f, or empty. Returns the exit code.
[[nodiscard]] int make_move(Session& session, const cluster::Objects& objects,
                            const std::string& manifest, migration::MoveRequest asked,
                            cluster::MoveForecast forecast, bool wait);

}  // namespace scout::cli
