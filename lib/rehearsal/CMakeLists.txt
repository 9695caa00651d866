# SPDX-License-Identifier: Apache-2.0
scout_library(rehearsal
    SOURCES
        blockers.cpp failover.cpp model.cpp node_fits.cpp other_choices.cpp rehearsal.cpp rolling_drain.cpp scores.cpp
        target_warnings.cpp
        drain_plan.cpp drain_summary.cpp node_ranks.cpp pod_checks.cpp schedule.cpp state.cpp targeted_moves.cpp
        neighbour_limits.cpp causes.cpp common_cpu.cpp fixes.cpp
        ceph_drain.cpp ignored_budgets.cpp limit_warnings.cpp longhorn_drain.cpp
        budgets.cpp procedure.cpp times.cpp vm_stops.cpp
        forecasts.cpp forecast_results.cpp
    PUBLIC scout::base scout::migration scout::cluster Boost::json)
