// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "base/async/task.h"
#include "base/clock.h"
#include "cluster/migrate/running_move.h"
#include "kube/client/client.h"
#include "kube/http/transport.h"
#include "migration/policy/move_job.h"

namespace scout::cli {

/// How far one migration is, by the last answers of the cluster's aggregator. Pure: time is passed
/// in.
class HeardNumbers {
public:
    explicit HeardNumbers(std::string move_uid) : move_uid_(std::move(move_uid)) {}

    void heard(const cluster::RunningMove& told, SteadyTime now);
    /// There is no answer, and nobody to ask again unless it `may_pass`.
    void failed(std::string why, bool may_pass);

    /// None: nothing is told, or was long ago.
    [[nodiscard]] std::optional<migration::MoveJob> job(SteadyTime now) const;
    /// Why there is none, once; empty: there is, or it is too early to say.
    [[nodiscard]] std::string take_trouble(SteadyTime now);
    [[nodiscard]] bool is_hopeless() const noexcept { return hopeless_; }

private:
    void miss(std::string why);

    std::string move_uid_;
    std::optional<migration::MoveJob> job_;
    SteadyTime job_at_{};
    unsigned misses_ = 0;  ///< since there was a job
    std::string trouble_;
    bool told_ = false;
    bool hopeless_ = false;
};

/// Asks for them with the user's own rights: every 3 s while the migration runs, and never waits
/// long. Whatever goes wrong costs the numbers alone. Loop thread; what the constructor takes by
/// reference outlives it.
class MoveNumbers {
public:
    MoveNumbers(kube::Transport& transport, const Clock& clock, const std::string& space,
                const std::string& vmi, std::string move_uid);

    /// Until cancelled, or it is clear that nobody tells.
    [[nodiscard]] Task<> run();
    /// Only then there is something to ask.
    void set_running(bool running) noexcept { running_ = running; }
    [[nodiscard]] HeardNumbers& heard() noexcept { return heard_; }

private:
    [[nodiscard]] Task<> ask();

    const Clock& clock_;
    kube::Client client_;
    std::string path_;
    HeardNumbers heard_;
    bool running_ = false;
};

}  // namespace scout::cli
