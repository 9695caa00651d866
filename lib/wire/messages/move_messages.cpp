// SPDX-License-Identifier: Apache-2.0
#include "wire/messages/move_messages.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "wire/messages/checks.h"

namespace scout::wire {
namespace {

namespace v1 = virt_scout::v1;

std::optional<std::uint64_t> told(bool has, std::uint64_t value) {
    return has ? std::optional{value} : std::nullopt;
}

migration::MoveJob job_from(const v1::MoveJob& message, Checks& checks) {
    migration::MoveJob job{
        .vmi_uid = checks.name("jobs.vmi_uid", message.vmi_uid()),
        .move_uid = checks.name("jobs.migration_uid", message.migration_uid()),
        .source_stopped = message.source_stopped(),
        .total = told(message.has_total_bytes(), message.total_bytes()),
        .remaining = told(message.has_remaining_bytes(), message.remaining_bytes()),
        .copy_rate = told(message.has_copied_bytes_per_second(), message.copied_bytes_per_second()),
        .dirty_rate =
            told(message.has_dirtied_bytes_per_second(), message.dirtied_bytes_per_second())};
    if (const auto total = message.disk_total_bytes(); total > 0) {
        job.disks = migration::DiskProgress{.copied = std::min(message.disk_copied_bytes(), total),
                                            .total = total};
    }
    if (job.vmi_uid.empty()) {
        checks.fault("jobs.vmi_uid", "a UID", "nothing");
    }
    return job;
}

}  // namespace

v1::MoveJob to_wire(const migration::MoveJob& job) {
    v1::MoveJob out;
    out.set_vmi_uid(clean(job.vmi_uid));
    out.set_migration_uid(clean(job.move_uid));
    out.set_source_stopped(job.source_stopped);
    if (job.disks) {
        out.set_disk_copied_bytes(job.disks->copied);
        out.set_disk_total_bytes(job.disks->total);
    }
    if (job.total) {
        out.set_total_bytes(*job.total);
    }
    if (job.remaining) {
        out.set_remaining_bytes(*job.remaining);
    }
    if (job.copy_rate) {
        out.set_copied_bytes_per_second(*job.copy_rate);
    }
    if (job.dirty_rate) {
        out.set_dirtied_bytes_per_second(*job.dirty_rate);
    }
    return out;
}

v1::MoveJobs to_wire(const std::vector<migration::MoveJob>& jobs) {
    v1::MoveJobs out;
    for (const auto& job : jobs) {
        if (static_cast<std::size_t>(out.jobs_size()) == migration::most_move_jobs) {
            break;
        }
        *out.add_jobs() = to_wire(job);
    }
    return out;
}

Result<std::vector<migration::MoveJob>> from_wire(const v1::MoveJobs& message) {
    Checks checks;
    std::vector<migration::MoveJob> jobs;
    if (checks.count("jobs", message.jobs_size(), migration::most_move_jobs)) {
        for (const auto& job : message.jobs()) {
            jobs.push_back(job_from(job, checks));
        }
    }
    if (auto status = checks.status(); !status) {
        return fail(std::move(status.error()));
    }
    return jobs;
}

}  // namespace scout::wire
