// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "base/clock.h"
#include "drain/settings.h"
#include "kube/json/json_pointer.h"
#include "tests/drain/api_model.h"
#include "tests/drain/scenario.h"
#include "tests/drain/world.h"

namespace scout::drain::disk_simulation {

namespace pointer = kube::pointer;
using simulation::Cache;
using simulation::Dice;
using simulation::fill;
using simulation::Object;
using simulation::owned_by;

/// Times are in milliseconds.
inline constexpr int second = 1000;

inline std::string stamp(int time) {
    return rfc3339(simulation::wall_time(time / second));
}

/// The cluster and its VMs before a move.
struct Layout {
    std::string update_method = {};        ///< in workloadUpdateMethods
    std::string strategy = "Always";       ///< "running" stands for spec.running
    std::string storage_class = "static";  ///< or "dynamic"
    int vms = 1;
    int disks = 1;
    int spare_volumes = 1;  ///< static ones, for each disk on each node
    bool has_templates = false;
    bool is_block = false;
    int max_delay = 300;  ///< of a controller's usual reaction
};

/// What the parts of the model share: virtual time, the stored objects and the results.
class Stage {
public:
    Stage(Layout chosen, unsigned seed) : layout(std::move(chosen)), dice(~seed) {}

    void after(int delay, std::function<void()> action) {
        timers_.emplace(now + delay, std::move(action));
    }
    void pass(int duration) {
        const int end = now + duration;
        while (!timers_.empty() && timers_.begin()->first <= end) {
            now = timers_.begin()->first;
            timers_.extract(timers_.begin()).mapped()();
        }
        now = end;
    }
    [[nodiscard]] int reaction_time() {
        return dice.between(10, layout.max_delay * (dice.chance(3) ? 4 : 1));
    }
    [[nodiscard]] int new_id() { return ++last_id_; }

    void log(const std::string& line) { trace += std::to_string(now) + " " + line + "\n"; }
    void count(const std::string& what) {
        ++counts[what];
        log("* " + what);
    }
    void harm(const std::string& code, const std::string& subject) {
        harms.insert(code);
        log("HARM " + code + " " + subject);
    }

    const Layout layout;
    Dice dice;
    int now = 0;
    simulation::Store store;
    std::map<std::string, simulation::Machine> machines;
    Names harms;
    std::map<std::string, int> counts;
    std::string trace;

private:
    std::multimap<int, std::function<void()>> timers_;
    int last_id_ = 100;
};

}  // namespace scout::drain::disk_simulation
