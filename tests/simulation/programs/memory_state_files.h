// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <utility>

#include "agent/evacuation/state_files.h"
#include "simulation/process.h"

namespace scout::simulation {

/// A node's state folder, which outlives its agents.
struct StateDisk {
    agent::KeptMarks marks;
    std::optional<std::string> handover;
};

/// One process's access to it. A killed process changes nothing.
class MemoryStateFiles final : public agent::StateFiles {
public:
    MemoryStateFiles(const Process& process, StateDisk& disk) : process_(process), disk_(disk) {}

    Result<agent::KeptMarks> read_marks(SteadyTime /*now*/) override { return disk().marks; }
    Status write_marks(const agent::MarkTimes& marks) override {
        disk().marks.marks = marks;
        return note_alive();
    }
    Status note_alive() override {
        disk().marks.alive = process_.scheduler().now();
        return {};
    }
    Status write_handover(const agent::Handover& handover) override {
        disk().handover = agent::format_handover(handover);
        return {};
    }
    Result<agent::Handover> take_handover(SteadyTime now) override {
        const auto text = std::exchange(disk().handover, std::nullopt);
        return text ? agent::parse_handover(*text, now) : fail(Errc::not_found, "no handover");
    }

private:
    StateDisk& disk() { return process_.alive() ? disk_ : discarded_; }

    const Process& process_;
    StateDisk& disk_;
    StateDisk discarded_;
};

}  // namespace scout::simulation
