// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "drain/operations.h"
#include "drain/run/disk_moves.h"
#include "drain/run/loss_watch.h"
#include "drain/run/mover.h"
#include "drain/run/node_drainer.h"
#include "drain/run/node_upgrader.h"
#include "drain/run/record_store.h"
#include "drain/run/run_state.h"
#include "drain/run/step_chooser.h"
#include "drain/run/step_timer.h"
#include "drain/run/vm_starter.h"
#include "drain/task.h"
#include "migration/cpu/cpu_map.h"

namespace scout::drain {

/// Decides one run of `drain` or `undrain`: from the cluster's state and the time to the next
/// operation. It does no I/O. Each change is recorded before it is made, so another run can
/// continue after any operation.
class Controller {
public:
    /// `map` may be null, and must outlive the controller.
    Controller(Task task, Host host, const migration::CpuMap* map);
    Controller(const Controller&) = delete;
    Controller& operator=(const Controller&) = delete;
    Controller(Controller&&) = delete;
    Controller& operator=(Controller&&) = delete;
    ~Controller() = default;

    /// Carry the operation out and report() it before the next call, until it is op::Exit.
    [[nodiscard]] Operation step(const Observation& seen);
    void report(const Outcome& outcome, SteadyTime now);

    /// Null unless VMs are being moved.
    [[nodiscard]] const Mover* mover() const { return drainer_.mover(); }

private:
    void observe(const Observation& seen);
    [[nodiscard]] Decision decide();
    [[nodiscard]] Next advance();
    [[nodiscard]] std::string lock_node() const;
    [[nodiscard]] Next load();
    void take_over(const std::string& name, Record& record);
    [[nodiscard]] Next drain();
    [[nodiscard]] Next undrain();
    [[nodiscard]] Next upgrade();
    [[nodiscard]] Next finish_upgrade();
    [[nodiscard]] Next end_window();
    void succeed();
    [[nodiscard]] Decision wind_down();
    [[nodiscard]] Decision exit();

    RunState run_;
    RecordStore store_{run_};
    LossWatch losses_{run_};
    VmStarter starter_{run_, losses_};
    DiskMoves disks_{run_};
    NodeDrainer drainer_{run_, losses_, disks_};
    NodeUpgrader upgrader_{run_, drainer_, starter_};
    StepTimer timer_{run_};
    StepChooser chooser_{run_, store_, drainer_, timer_};

    Decision last_;
    bool is_idle_ = true;     ///< that is a wait, or a disk move uses the time of one
    bool has_begun_ = false;  ///< a plain drain has cordoned its nodes
    bool needs_sync_ = false;
    bool has_failed_sync_ = false;  ///< the last operation was one
    int failures_at_end_ = 0;
    SteadyTime retry_at_ = {};
    std::map<std::size_t, SteadyTime> refused_since_;  ///< by the kind of operation
    std::optional<Event> summary_;                     ///< taken before the records are removed
};

}  // namespace scout::drain
