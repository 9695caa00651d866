// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "cluster/guard/guard.h"
#include "cluster/model/objects.h"
#include "migration/cpu/cpu_map.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/remedy/advice.h"
#include "migration/remedy/remedy.h"
#include "migration/remedy/review.h"

namespace scout::cluster {

/// Turns remedies into printed advice, and leaves out what the guard refuses. Refers to the
/// objects, which should have guard_parts, and to the map, which may be null. For one thread.
class Adviser {
public:
    Adviser(const Objects& objects, migration::PrintedCommands commands,
            const migration::CpuMap* map = nullptr);

    [[nodiscard]] remedy::Advice advise(remedy::Remedy wanted) const;
    [[nodiscard]] const Guard& guard() const { return guard_; }

private:
    /// Also sends each patch to the object that owns its fields.
    [[nodiscard]] remedy::Review review(std::vector<remedy::Action>& actions) const;
    void add_actions(const std::vector<remedy::Action>& actions, remedy::Advice& out) const;

    const Objects* objects_;
    migration::PrintedCommands commands_;
    Guard guard_;
};

}  // namespace scout::cluster
