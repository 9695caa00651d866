// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>

#include "agent/evacuation/handover.h"
#include "agent/evacuation/mark_times.h"
#include "base/clock.h"
#include "base/result.h"

namespace scout::agent {

/// What an agent leaves on its node for the next one; see mark_times.h and handover.h. Every call
/// blocks, and may come from any thread.
class StateFiles {
public:
    StateFiles() = default;
    virtual ~StateFiles() = default;
    StateFiles(const StateFiles&) = delete;
    StateFiles& operator=(const StateFiles&) = delete;
    StateFiles(StateFiles&&) = delete;
    StateFiles& operator=(StateFiles&&) = delete;

    [[nodiscard]] virtual Result<KeptMarks> read_marks(SteadyTime now) = 0;
    [[nodiscard]] virtual Status write_marks(const MarkTimes& marks) = 0;
    [[nodiscard]] virtual Status note_alive() = 0;
    [[nodiscard]] virtual Status write_handover(const Handover& handover) = 0;
    [[nodiscard]] virtual Result<Handover> take_handover(SteadyTime now) = 0;
};

/// Null if the path is empty.
[[nodiscard]] std::shared_ptr<StateFiles> state_files_in(const std::filesystem::path& folder);

}  // namespace scout::agent
