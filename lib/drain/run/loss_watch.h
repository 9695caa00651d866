// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "drain/record.h"
#include "drain/run/run_state.h"
#include "kube/kubevirt/vmi.h"

namespace scout::drain {

/// Watches each VM that the run has touched, and ends the run if one dies or pauses on an error.
class LossWatch {
public:
    explicit LossWatch(RunState& run) : run_(&run) {}

    /// KubeVirt replaces a failed VMI within a second, so the latest state alone does not show it.
    void observe(const std::vector<kube::Vmi>& changes);
    /// Takes over the VMs that earlier runs have recorded.
    void load();
    /// Adds the VMI to the record of the held node.
    void watch(const std::string& node, const kube::Vmi& vmi, bool restarted = false);
    /// The VMI is about to end by the run's wish.
    void expect_end(const std::string& uid);
    /// Reports the VMs that have arrived, ended or were lost.
    [[nodiscard]] Next check();
    /// Stores which VMIs need no further watch.
    void store(Record& record, bool with_losses) const;

    /// Why the VMs are not known to be well; empty if they are.
    [[nodiscard]] std::string doubt() const;

private:
    struct Entry {
        WatchedVm vm;
        std::string source = {};
        std::string node = {};
        bool is_untouched = false;  ///< it has neither migrated nor restarted
        std::string target = {};    ///< of its migration, while that runs
        bool is_before_reboot =
            false;  ///< it ran on `node` after the command and before the reboot
        // Seen in the VMI's changes, which can be ahead of the objects.
        bool has_resumed = false;
        bool has_paused = false;  ///< on a new error
    };

    void add(const std::string& node, const WatchedVm& vm);
    void add_unseen_crashes();
    void follow(Entry& entry, const kube::Vmi& vmi);
    [[nodiscard]] bool is_hit_by_reboot(Entry& entry) const;

    void report(const Entry& entry, std::string_view cause);
    void report_loss(const Entry& entry, std::string_view cause);

    RunState* run_;
    std::map<std::string, Entry> entries_;          ///< by the VMI's UID
    std::map<std::string, std::string_view> ends_;  ///< the first cause that was seen, by UID
    Names ended_;
    Names lost_;
    std::optional<SteadyTime> arrived_at_;
};

}  // namespace scout::drain
