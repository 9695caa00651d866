// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <random>
#include <set>

#include "drain/settings.h"

namespace scout::drain::simulation {

enum class Fault : std::uint8_t {
    // An upgrade must complete despite these.
    kills,
    outages,
    expired_token,
    lost_responses,
    silent_watch,
    lost_cordon,
    failed_migration,
    failed_command,
    cut_off_ssh,
    node_down,
    node_joins,
    owners,
    // These may stop it for good.
    node_deleted,
    lethal_nodes,
    lost_device,
    tolerant_vm,
    bare_pod,
    skipped_vm,  ///< its claim may be being deleted
    count,
};

/// What the user's command does.
enum class Style : std::uint8_t {
    reboots_later,
    awaits_reboot,
    restarts_kubelet,
    reinstalls,
    replaces,
    count
};

class Dice {
public:
    explicit Dice(unsigned seed) : random_(seed) {}
    int between(int low, int high) {
        return low + static_cast<int>(random_() % static_cast<unsigned>(high - low + 1));
    }
    bool chance(int percent) { return between(1, 100) <= percent; }

    template <class Range>
    auto& one_of(Range& range) {
        return *std::next(range.begin(), between(0, static_cast<int>(range.size()) - 1));
    }

private:
    std::mt19937 random_;
};

struct Scenario {
    unsigned seed = 0;
    int nodes = 3;          ///< selected ones
    int control_plane = 0;  ///< of these; one more is not selected
    int vms = 3;
    int unmovable = 0;  ///< of these
    std::size_t at_once = 1;
    Style style = Style::reboots_later;
    Reboot reboot = Reboot::maybe;
    bool longhorn = false;
    bool ceph = false;
    bool evicts_pods = false;
    bool pauses_briefly = false;  ///< each guest, on an I/O error, when it has migrated
    std::set<Fault> faults = {};
    Names waived = {};
    // In seconds.
    int window = 0;                       ///< 0: none
    int node_time = 0;                    ///< with a window
    int down_at_start = 0;                ///< for so long, the unselected node is not ready
    bool is_killed_after_cordon = false;  ///< the first run, which has no window

    [[nodiscard]] bool has(Fault fault) const { return faults.contains(fault); }
    [[nodiscard]] bool may_be_refused() const {
        return has(Fault::bare_pod) || has(Fault::skipped_vm) ||
               (at_once > 1 && (longhorn || ceph));
    }
    [[nodiscard]] bool must_complete() const {
        return !pauses_briefly && (faults.empty() || *faults.rbegin() < Fault::node_deleted);
    }
};

/// The seed also chooses the rate of faults. Each fifth seed has none.
inline Scenario scenario_of(unsigned seed) {
    Dice dice(seed);
    Scenario out{.seed = seed,
                 .nodes = dice.between(3, 4),
                 .control_plane = dice.chance(50) ? 2 : 0,
                 .vms = dice.between(2, 5),
                 .unmovable = dice.between(0, 2),
                 .at_once = dice.chance(30) ? 2U : 1U,
                 .style = static_cast<Style>(dice.between(0, static_cast<int>(Style::count) - 1))};
    if (dice.chance(40)) {
        out.reboot = out.style == Style::restarts_kubelet ? Reboot::never : Reboot::always;
    }
    out.longhorn = dice.chance(out.at_once == 1 ? 35 : 10);
    out.ceph = dice.chance(out.at_once == 1 ? 35 : 10);
    out.evicts_pods = dice.chance(35);
    const int rate = seed % 5 == 0 ? 0 : dice.between(10, 50);
    for (int i = 0; i < static_cast<int>(Fault::count); ++i) {
        const auto fault = static_cast<Fault>(i);
        if (dice.chance(fault == Fault::kills         ? 2 * rate
                        : fault > Fault::lethal_nodes ? rate / 2
                                                      : rate)) {
            out.faults.insert(fault);
        }
    }
    return out;
}

/// The same upgrade in windows for about one or two nodes, with a node time that may be far off.
inline Scenario windowed_scenario_of(unsigned seed) {
    Dice dice(seed + 1'000'000);
    auto out = scenario_of(seed);
    out.window = dice.between(30, 130);
    out.node_time = dice.between(1, 60);
    return out;
}

}  // namespace scout::drain::simulation
