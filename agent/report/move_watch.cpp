// SPDX-License-Identifier: Apache-2.0
#include "agent/report/move_watch.h"

#include <utility>

#include <spdlog/spdlog.h>

#include "base/logging.h"

namespace scout::agent {
namespace {

/// Launchers remember their numbers for 3.25 s (dossier §1.4): sooner they would tell the same.
constexpr std::chrono::seconds read_every{4};

/// Without numbers; none: it migrates no guest. Of the source alone has a launcher such metadata.
std::optional<migration::MoveJob> running_job(const launcher::Domain& domain) {
    const auto& move = domain.migration;
    if (!launcher::is_alive(domain) || domain.vmi_uid.empty() || !move || move->end ||
        move->failed) {
        return std::nullopt;
    }
    migration::MoveJob job;
    job.vmi_uid = domain.vmi_uid;
    job.move_uid = move->uid;
    job.source_stopped = move->mode == "PostCopy" || move->mode == "Paused";
    return job;
}

migration::MoveJob with_numbers(migration::MoveJob job, const launcher::JobInfo& info) {
    job.total = info.data_total;
    job.remaining = info.data_remaining;
    job.copy_rate = info.memory_bps;
    job.dirty_rate = info.dirty_rate;
    return job;
}

}  // namespace

std::vector<MoveWatch::Source> MoveWatch::sources() const {
    std::vector<Source> out;
    for (const auto& [pod_uid, one] : parts_.launchers.launchers().launchers()) {
        auto job = one.domain ? running_job(*one.domain) : std::nullopt;
        if (job && out.size() < migration::most_move_jobs) {
            if (parts_.domain_events != nullptr) {
                job->disks = parts_.domain_events->disk_progress(pod_uid);
            }
            out.push_back({.pod_uid = pod_uid, .job = *std::move(job)});
        }
    }
    return out;
}

/// One after the other: a node moves a few at a time, and one that hangs delays what is shown.
Task<> MoveWatch::run() {
    const auto news = parts_.launchers.watch_launchers([this](const auto& /*table*/) {
        if (!sources().empty()) {
            parts_.pacer.wake();
        }
    });
    for (;;) {
        const auto due = parts_.pacer.now() + read_every;
        const auto moving = sources();
        std::vector<migration::MoveJob> jobs;
        for (const auto& source : moving) {
            const auto stats = co_await parts_.launchers.stats(source.pod_uid);
            if (!stats) {
                spdlog::debug("failed to get migration progress from the launcher pod={} error={}",
                              log_value(source.pod_uid), log_value(stats.error().message));
            } else if (const auto& told = *stats; told && told->job.data_remaining) {
                jobs.push_back(with_numbers(source.job, told->job));
                continue;
            }
            if (source.job.disks) {
                jobs.push_back(source.job);
            }
        }
        take(std::move(jobs));
        if (moving.empty()) {
            co_await parts_.pacer.wait_until(SteadyTime::max());
        }
        while (!moving.empty() && parts_.pacer.now() < due) {
            co_await parts_.pacer.wait_until(due);
        }
    }
}

void MoveWatch::take(std::vector<migration::MoveJob> jobs) {
    const bool worth = !jobs.empty() || !jobs_.empty();
    jobs_ = std::move(jobs);
    if (worth) {
        due_ = true;
        parts_.tell();
    }
}

std::optional<MoveJobsMessage> MoveWatch::next() {
    if (!std::exchange(due_, false)) {
        return std::nullopt;
    }
    return MoveJobsMessage{.jobs = jobs_};
}

}  // namespace scout::agent
