// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/clock.h"
#include "drain/progress.h"
#include "drain/record.h"
#include "drain/run/run_state.h"
#include "kube/objects/node.h"

namespace scout::drain {

/// Keeps the Nodes' annotations and cordons equal to the run's progress. A record is also a lock:
/// the run renews it, and each write checks that the run still holds it.
class RecordStore {
public:
    explicit RecordStore(RunState& run) : run_(&run) {}

    /// Takes the node, after waiting for an earlier holder. Empty once it is held, or gone.
    [[nodiscard]] Next claim(const std::string& name);
    /// The next flush() gives the node up. Its record stays, unless it is blank.
    void release(const std::string& name);
    void release_all();
    [[nodiscard]] bool holds(const std::string& name) const { return held_.contains(name); }

    /// The next write that is due.
    [[nodiscard]] Next flush();
    /// Removes the upgrade's records from the nodes that are not held.
    [[nodiscard]] Next remove_records();
    /// Removes the watched and moved VMs from the records of the nodes that are done.
    [[nodiscard]] Next forget_vms();
    /// Removes these nodes' progress from all checkpoints, and stops writing the run's own.
    [[nodiscard]] Next remove_checkpoints(const Names& nodes);

    /// The Node, including the run's own writes. Null if it is gone.
    [[nodiscard]] const kube::Node* node(const std::string& name) const;

private:
    struct Hold {
        std::string uid;
        Record stored;
        bool is_due = false;  ///< for its renewal
        bool is_released = false;
    };

    [[nodiscard]] bool has_ended(const std::string& name, const Holder& other);
    [[nodiscard]] Next flush(const kube::Node& node, const Hold& hold);
    [[nodiscard]] bool is_still_held(const kube::Node& node, const Hold& hold);
    void note_write(const op::PatchNode& written, const std::string& uid, const Record& record);
    [[nodiscard]] Names checkpoint_nodes() const;
    [[nodiscard]] Next flush_checkpoint();
    [[nodiscard]] Decision patch(op::PatchNode operation, std::function<void()> done = {});

    RunState* run_;
    std::map<std::string, Hold> held_;
    std::map<std::string, kube::Node> written_;
    std::map<std::string, std::pair<Holder, SteadyTime>> rivals_;  ///< by node, as first seen
    SteadyTime renewed_at_ = {};
    Checkpoint checkpoint_;
    std::string checkpoint_text_;
    bool writes_checkpoint_ = true;
    bool may_patch_others_ = true;  ///< nodes outside the upgrade
};

}  // namespace scout::drain
