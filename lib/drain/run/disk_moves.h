// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "drain/disks/reconciler.h"
#include "drain/disks/request.h"
#include "drain/plan.h"
#include "drain/run/run_state.h"

namespace scout::drain {

/// Drives the run's disk moves, and those that earlier drains of its nodes left open. They go back
/// when the run ends, and in an `undrain`.
class DiskMoves {
public:
    explicit DiskMoves(RunState& run) : run_(&run) {}

    /// Takes over open moves. Call it before asking which are open.
    void adopt();
    /// Whether the objects show the new claims of all moves. Two could choose one volume otherwise.
    [[nodiscard]] bool can_begin() const;
    /// False if the objects no longer allow the planned move.
    [[nodiscard]] bool begin(const PlannedVm& vm);
    /// Empty while all moves wait.
    [[nodiscard]] Next next();
    /// Once for each begin(), when that move has ended.
    [[nodiscard]] std::optional<disks::Summary> take_summary(const std::string& vm);

    [[nodiscard]] bool is_busy() const { return !moves_.empty(); }
    [[nodiscard]] bool has_adopted() const;
    /// Whether a move of the node's drain could not be ended.
    [[nodiscard]] bool has_left_open(const std::string& node) const;
    /// Whether a run that ends still waits for its moves to go back.
    [[nodiscard]] bool delays_exit();
    /// Names each VM whose move stays open.
    void report_left();

private:
    struct Move {
        disks::Reconciler reconciler;
        std::string drained;
        Names new_claims = {};
        bool is_adopted = false;
        bool is_cancelled = false;
    };

    void finish(const std::string& vm, const Move& move, const disks::Summary& summary);

    RunState* run_;
    std::map<std::string, Move> moves_;                ///< by VM
    std::map<std::string, disks::Summary> summaries_;  ///< by VM
    std::map<std::string, std::string> left_open_;     ///< the drained node, by VM
    Names known_;       ///< the IDs of moves; the objects may still show one that has ended
    std::string turn_;  ///< the VM that is in the middle of a round
    std::optional<SteadyTime> exit_at_;
};

}  // namespace scout::drain
