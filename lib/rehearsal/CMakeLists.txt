# SPDX-License-Identifier: Apache-2.0
scout_library(rehearsal
    SOURCES
        causes.cpp ignored_budgets.cpp procedure.cpp stop_review.cpp time_text.cpp
        limits/budgets.cpp limits/ceph_drain.cpp limits/limit_warnings.cpp limits/longhorn_drain.cpp
        model/blockers.cpp model/model.cpp model/node_fits.cpp model/node_ranks.cpp model/pod_checks.cpp
        model/schedule.cpp model/scores.cpp model/state.cpp model/vm_stops.cpp model/disk_copies.cpp
        plan/common_cpu.cpp plan/drain_plan.cpp plan/drain_summary.cpp plan/failover.cpp plan/fixes.cpp
        plan/forecast_results.cpp plan/rehearsal.cpp plan/target_warnings.cpp plan/targeted_moves.cpp
        plan/platform_holds.cpp plan/time_limits.cpp
        rolling/neighbour_limits.cpp rolling/other_choices.cpp rolling/rolling_drain.cpp rolling/times.cpp
    PUBLIC scout::base scout::migration scout::cluster Boost::json)
