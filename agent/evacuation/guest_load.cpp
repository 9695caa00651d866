// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/guest_load.h"

#include <algorithm>

namespace scout::agent {
namespace {

constexpr std::uint64_t kib = 1024;
constexpr std::uint64_t mib = kib * kib;
/// A launcher is not trusted. These limits keep products of its numbers from overflowing.
constexpr std::uint64_t max_units = std::uint64_t{1} << 40U;
constexpr std::uint64_t max_disk_bytes = std::uint64_t{1} << 56U;

std::optional<std::uint64_t> bytes(std::optional<std::uint64_t> count, std::uint64_t unit) {
    return count ? std::optional{std::min(*count, max_units) * unit} : std::nullopt;
}

}  // namespace

void GuestLoad::on_domain(const launcher::Domain& domain) {
    memory_kib_ = std::min(domain.memory_kib, max_units);
    huge_pages_ = domain.huge_pages;
}

void GuestLoad::on_stats(const launcher::DomainStats& stats, SteadyTime now) {
    if (stats.dirty_mib_s && !stats_) {
        stale_rate_start_ = stats.dirty_rate_start;
    } else if (stats.dirty_mib_s && stats.dirty_rate_start != stale_rate_start_) {
        dirty_mib_s_ = stats.dirty_mib_s;
    }
    stats_ = stats;
    copy_.speed.saw(stats.job.data_remaining, stats.job.memory_bps, now);
    copy_.write_rate.saw(stats.job.dirty_rate);
}

void GuestLoad::on_migration(bool running, SteadyTime now) {
    if (running) {
        copy_.since = copy_.since.value_or(now);
    } else {
        copy_ = {};
    }
}

void GuestLoad::apply(migration::MoveSubject& subject, SteadyTime now) const {
    subject.memory = memory_kib_ * kib;
    if (copy_.since) {
        subject.running = std::chrono::floor<std::chrono::milliseconds>(now - *copy_.since);
    }
    if (!stats_) {
        return;
    }
    const auto& stats = *stats_;
    subject.resident =
        migration::memory_in_use({.rss = huge_pages_ ? std::nullopt : bytes(stats.rss_kib, kib),
                                  .available = bytes(stats.available_kib, kib),
                                  .unused = bytes(stats.unused_kib, kib)});
    const auto rate = copy_.write_rate.least();
    subject.dirty_rate = rate ? rate : bytes(dirty_mib_s_, mib);
    subject.remaining = stats.job.data_remaining;
    subject.copy_speed = copy_.speed.fastest();
    // The leader knows how large the disks may become, and the launcher how much is in use.
    auto& size = subject.disks.bytes;
    size.least = std::min(stats.pod_disks.bytes, max_disk_bytes);
    size.likely = std::max(size.likely, size.least);
    size.most = std::max(size.most, size.least);
    subject.disks.counted += std::min(stats.pod_disks.counted, size.least);
}

}  // namespace scout::agent
