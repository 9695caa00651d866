// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "agent/evacuation/followed_launcher.h"
#include "agent/state/messages.h"
#include "simulation/interference/findings.h"
#include "simulation/model/context.h"

namespace scout::simulation {

/// Checks one agent's commands and vetoes for one VM against what the leader has sent it.
class CommandChecks {
public:
    CommandChecks(const Scheduler& scheduler, Findings& findings, const VmModel& vm)
        : scheduler_(scheduler), findings_(findings), vm_(vm) {}

    void received(const agent::Request& request);
    void sent(const agent::EvacuationOrderMessage& command,
              const migration::Evacuation& evacuation);
    /// A leader sends nothing to an idle node, so an open stream counts as a sign of life.
    void stream_is_open() { known_.heard_at = scheduler_.now(); }
    void vetoed(const migration::Evacuation& evacuation);
    /// A new agent cannot know whether the last one refused virt-handler.
    void restart() {
        known_ = {};
        refused_ = true;
    }

private:
    struct Knowledge {
        agent::EvacuationRules rules;
        SteadyTime rules_at{};
        SteadyTime heard_at{};
        SteadyTime received_at{};
        agent::EvacuationOrderMessage command;  ///< the last one
        SteadyTime sent_at{};
        bool deleted = false;      ///< a read showed the VMI's deletion
        bool may_migrate = false;  ///< an unfinished migration exists, or may exist
        bool dry_run_passed = false;
        bool mark_cancelled = false;
        bool replaces = false;          ///< the purpose of the last cancellation
        unsigned unanswered_marks = 0;  ///< each may set the mark after its cancellation
        SteadyTime marks_land_by{};
        unsigned touches = 0;
    };

    void take(const agent::EvacuationResult& result);
    void take(const std::vector<migration::MoveFacts>& migrations);
    void check_request(const migration::EvacuationOrder& command, SteadyTime cancel_at);
    void require(bool holds, const char* otherwise) {
        findings_.require(holds, Property::commands, vm_.spec.name, otherwise);
    }

    const Scheduler& scheduler_;
    Findings& findings_;
    const VmModel& vm_;
    Knowledge known_;
    bool refused_ = false;
};

}  // namespace scout::simulation
