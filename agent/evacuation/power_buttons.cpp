// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/power_buttons.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "launcher/domain_json.h"
#include "launcher/launcher_table.h"

namespace scout::agent {
namespace {

/// libvirt blocks the call during a migration, and refuses it for a paused guest.
bool takes_power_button(const launcher::Domain& domain) {
    return domain.marked && domain.status == "Running" && !launcher::migration_in_progress(domain);
}

}  // namespace

bool is_stopping(const launcher::Domain& domain) noexcept {
    return domain.marked && launcher::is_alive(domain);
}

std::vector<std::string> PowerButtons::take_due(const launcher::LauncherTable& launchers,
                                                const Deadline& deadline, SteadyTime now) {
    std::vector<std::string> due;
    const auto before = std::exchange(buttons_, {});
    for (const auto& [pod, launcher] : launchers.launchers()) {
        const auto& domain = launcher.domain;
        if (!domain || !takes_power_button(*domain)) {
            continue;
        }
        const auto latest = deadline(pod, *domain);
        if (!latest) {
            continue;
        }
        const auto known = before.find(pod);
        auto button = known != before.end()
                          ? known->second
                          : Button{.due = std::min(now + handler_timeout, *latest)};
        if (domain->first_shutdown_request && button.presses == 0) {
            continue;
        }
        if (now >= button.due) {
            button = {.due = now + repeat_interval, .presses = button.presses + 1};
            due.push_back(pod);
        }
        buttons_.emplace(pod, button);
    }
    return due;
}

SteadyTime PowerButtons::next_due() const {
    auto next = SteadyTime::max();
    for (const auto& [pod, button] : buttons_) {
        next = std::min(next, button.due);
    }
    return next;
}

}  // namespace scout::agent
