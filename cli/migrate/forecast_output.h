// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <boost/json/fwd.hpp>

#include "cli/output/style.h"
#include "cluster/migrate/move_forecast.h"

/// Shows what would become of a migration.
namespace scout::cli {

[[nodiscard]] int forecast_exit_code(const cluster::MoveForecast& forecast);
[[nodiscard]] boost::json::value move_forecast_json(const cluster::MoveForecast& answer);
[[nodiscard]] std::string move_forecast_text(const cluster::MoveForecast& answer,
                                             const TableStyle& style);

}  // namespace scout::cli
