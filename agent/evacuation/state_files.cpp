// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/state_files.h"

namespace scout::agent {
namespace {

class StateFolder final : public StateFiles {
public:
    explicit StateFolder(const std::filesystem::path& folder)
        : marks_(folder / "launcher-marks"), handover_(folder / "handover") {}

    Result<KeptMarks> read_marks(SteadyTime now) override {
        return agent::read_marks(marks_, boot_id_file, now);
    }
    Status write_marks(const MarkTimes& marks) override {
        return agent::write_marks(marks_, boot_id_file, marks);
    }
    Status note_alive() override { return agent::note_alive(marks_); }
    Status write_handover(const Handover& handover) override {
        return agent::write_handover(handover_, handover);
    }
    Result<Handover> take_handover(SteadyTime now) override {
        return agent::take_handover(handover_, now);
    }

private:
    std::filesystem::path marks_;
    std::filesystem::path handover_;
};

}  // namespace

std::shared_ptr<StateFiles> state_files_in(const std::filesystem::path& folder) {
    return folder.empty() ? nullptr : std::make_shared<StateFolder>(folder);
}

}  // namespace scout::agent
