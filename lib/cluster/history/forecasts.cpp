// SPDX-License-Identifier: Apache-2.0
#include "cluster/history/forecasts.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/clock.h"
#include "cluster/history/durations.h"
#include "cluster/history/migration_history.h"
#include "cluster/history/migration_overhead.h"
#include "cluster/model/objects.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/policy/move_policy.h"
#include "cluster/policy/tune_advice.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"
#include "migration/core/quantity.h"
#include "migration/evacuation/evacuation_outlook.h"
#include "migration/policy/convergence.h"
#include "migration/policy/copy_speed.h"
#include "migration/policy/dirty_rate.h"
#include "migration/policy/migration_settings.h"

namespace scout::cluster {
namespace {

constexpr std::uint64_t one_mib = std::uint64_t{1} << 20U;
constexpr migration::MoveAssumptions assumptions;
/// The transfer of a smaller guest is too short to show a speed.
constexpr std::uint64_t least_sample_bytes = 1024 * one_mib;
constexpr std::size_t most_speed_samples = 20;
/// Bounds the search for samples, which matches each VM with the policies.
constexpr std::size_t most_speed_candidates = 500;
/// After this time the guest's load may be different.
constexpr std::chrono::days timeout_relevance{7};

std::int64_t seconds_rounded_up(std::chrono::milliseconds time) {
    return std::chrono::ceil<std::chrono::seconds>(time).count();
}

/// From the first samples. The next migration may be twice as fast or as slow as any of them.
migration::Range speed_range(std::vector<std::uint64_t> speeds) {
    speeds.resize(std::min(speeds.size(), most_speed_samples));
    std::ranges::sort(speeds);
    return {.least = speeds.front() / 2,
            .likely = speeds[(speeds.size() - 1) / 2],
            .most = speeds.back() * 2};
}

/// An idle guest whose memory is all in use, except in the best case.
migration::MigrationLoad assumed_load(std::uint64_t memory, migration::CopiedDisks disks,
                                      std::uint64_t claim_bytes) {
    disks.bytes.likely += claim_bytes;
    disks.bytes.most += claim_bytes;
    disks.counted += claim_bytes;  // getVMIMigrationDataSize() lengthens the timeout by them.
    const auto link = assumptions.bandwidth;
    return {.memory = {.least = memory / 512, .likely = memory, .most = memory},
            .dirty_rate = {},
            .bandwidth = {.least = link / 10, .likely = link / 2, .most = link},
            .disks = disks};
}

void add_measurement(const migration::DirtyRate& measured, migration::MigrationLoad& load) {
    const auto memory = load.memory.most;
    const auto rate = std::min(measured.bytes_per_second, memory);
    // libvirt samples one page in 2 MiB, for one second.
    const auto error = (rate / 3) + (4 * one_mib);
    load.dirty_rate = {.least = rate - std::min(rate, error), .likely = rate, .most = rate + error};
    if (measured.used_bytes > 0) {
        load.memory.likely = std::clamp(measured.used_bytes, rate, memory);
        load.memory.least = load.memory.likely / 2;
    }
    load.memory.least = std::max(load.memory.least, rate);
}

/// The bandwidth limit in bytes per second, if it is below what the network is taken to carry.
std::optional<std::uint64_t> binding_limit(const migration::MigrationSettings& settings) {
    const auto limit = migration::bandwidth_limit(settings.bandwidth);
    return limit && *limit <= assumptions.bandwidth / one_mib ? std::optional{*limit * one_mib}
                                                              : std::nullopt;
}

/// Claims are copied before the memory, so neither post-copy nor a pause shortens that.
bool claims_outlast_timeout(const migration::MigrationLoad& load,
                            const migration::MigrationSettings& settings) {
    const auto timeout =
        migration::completion_limit(settings, load.memory.most + load.disks.counted).count();
    const auto speed =
        std::min(binding_limit(settings).value_or(load.bandwidth.likely), load.bandwidth.likely);
    return timeout > 0 && speed > 0 && std::cmp_greater(load.disks.counted / speed, timeout);
}

std::string model_evidence(const migration::MigrationLoad& load,
                           const migration::MigrationSettings& settings, Basis basis) {
    const auto limit = binding_limit(settings);
    const auto speed = limit && *limit <= load.bandwidth.likely
                           ? fmt::format("the bandwidth limit of {} MiB/s", *limit / one_mib)
                           : fmt::format("an estimated {} MiB/s", load.bandwidth.likely / one_mib);
    const auto bytes = (load.memory.likely + load.disks.bytes.likely) / one_mib;
    return basis == Basis::measured
               ? fmt::format("the guest writes {} MiB/s, and {} MiB are copied at {}",
                             load.dirty_rate.likely / one_mib, bytes, speed)
               : fmt::format("up to {} MiB are copied at {}", bytes, speed);
}

/// Whether any setting of `next` gives a migration a better chance.
bool is_relaxed(const migration::MigrationSettings& next,
                const migration::MigrationSettings& past) {
    const auto bandwidth = [](const migration::MigrationSettings& settings) {
        return migration::bandwidth_limit(settings.bandwidth)
            .value_or(std::numeric_limits<std::uint64_t>::max());
    };
    const auto timeout = [](std::chrono::seconds value) {
        return value.count() == 0 ? std::chrono::seconds::max() : value;
    };
    return (next.allow_auto_converge && !past.allow_auto_converge) ||
           (next.allow_workload_disruption && !past.allow_workload_disruption) ||
           (next.allow_workload_disruption && next.allow_post_copy && !past.allow_post_copy) ||
           bandwidth(next) > bandwidth(past) || next.max_downtime > past.max_downtime ||
           timeout(next.completion_per_gib) > timeout(past.completion_per_gib) ||
           timeout(next.progress) > timeout(past.progress);
}

/// A success counts under the same settings, and a timeout until a setting is relaxed. The name of
/// the next migration's policy decides if the attempt's settings were not recorded.
bool predicts_next(const Attempt& attempt, const migration::MigrationSettings& next,
                   std::string_view policy) {
    const auto& state = *attempt.state;
    if (!state.settings && state.policy.view() != policy) {
        return false;
    }
    const auto past = state.settings ? settings_of(*state.settings) : next;
    const bool is_sample = attempt.outcome == Attempt::Outcome::succeeded &&
                           attempt.transfer().count() > 0 && !is_relaxed(past, next);
    return (is_sample || attempt.outcome == Attempt::Outcome::timed_out) && !is_relaxed(next, past);
}

std::uint64_t transfer_speed(std::uint64_t bytes, std::chrono::seconds transfer) {
    const auto copy = std::max(transfer - qemu_start_time, std::chrono::seconds{1});
    return bytes / static_cast<std::uint64_t>(copy.count());
}

/// A migration that copied disks says how long its memory alone would take.
std::chrono::seconds memory_transfer(std::chrono::seconds transfer,
                                     const migration::MigrationStats& stats) {
    const auto bytes = std::max<std::uint64_t>(stats.memory_bytes + stats.disk_bytes, 1);
    const std::chrono::duration<double, std::milli> disks{static_cast<double>(stats.duration_ms) *
                                                          static_cast<double>(stats.disk_bytes) /
                                                          static_cast<double>(bytes)};
    return std::max(transfer - std::chrono::floor<std::chrono::seconds>(disks),
                    std::min(transfer, qemu_start_time));
}

/// A tenant controls these values, so they count only for its own VM.
Basis add_own_stats(const std::optional<migration::MigrationStats>& stats, Basis basis,
                    migration::MigrationLoad& load) {
    if (!stats || stats->memory_bytes + stats->disk_bytes < least_sample_bytes) {
        return basis;
    }
    load.bandwidth =
        speed_range({(stats->memory_bytes + stats->disk_bytes) / stats->duration_ms * 1000});
    if (basis == Basis::measured) {
        return basis;
    }
    load.memory.likely = std::clamp(stats->memory_bytes, load.memory.least, load.memory.most);
    return Basis::own;
}

/// No setting helps then.
bool meets_broken_network(const Objects& objects, const MigrationHistory& history,
                          const kube::Vmi& vmi) {
    const auto* last = history.failures(vmi.meta).last;
    return (last != nullptr && last->broken_network && last->outcome == Attempt::Outcome::failed) ||
           (vmi.migration && vmi.migration->is_under_way() && hangs_beyond_timeout(objects, vmi));
}

}  // namespace

Forecasts::Forecasts(const Objects& objects) : Forecasts(objects, MigrationHistory(objects)) {}

Forecasts::Forecasts(const Objects& objects, MigrationHistory history)
    : objects_(&objects),
      policies_(lasting_policies(objects.policies)),
      history_(std::move(history)) {
    for (const auto& each : objects.namespaces) {
        namespaces_.emplace(each.meta.name, &each.labels);
    }
    for (const auto& each : objects.dirty_rates) {
        dirty_rates_.emplace(each.vmi_uid, &each);
    }
    learn_speeds();
}

void Forecasts::learn_speeds() {
    std::map<std::string_view, std::vector<std::uint64_t>> speeds;
    const auto& all = history_.all();
    auto left = most_speed_candidates;
    for (auto each = all.rbegin(); each != all.rend() && left > 0; ++each) {
        const auto* vmi = each->vmi;
        if (vmi == nullptr || each->restarted || each->outcome != Attempt::Outcome::succeeded ||
            !vmi->copied_disks.empty() || !vmi->traits.unshared_claims.empty() ||
            memory_of(*vmi) < least_sample_bytes) {
            continue;
        }
        --left;
        const auto [numbers, policy] = settings_of(*vmi);
        if (predicts_next(*each, numbers.settings, policy)) {
            speeds[policy].push_back(transfer_speed(memory_of(*vmi), each->transfer()));
        }
    }
    for (const auto& [policy, samples] : speeds) {
        speeds_.emplace(policy, speed_range(samples));
    }
}

Forecasts::Past Forecasts::past_of(const kube::Vmi& vmi, const Settings& next) const {
    Past out;
    for (const auto& each : history_.of(vmi.meta)) {
        if (!predicts_next(each, next.numbers.settings, next.policy)) {
            continue;
        }
        out.timeout = each.outcome == Attempt::Outcome::timed_out ? &each : nullptr;
        if (out.timeout == nullptr) {
            const auto stats = each.stats();
            const bool memory_only = vmi.copied_disks.empty() && !vmi.copies_unnamed &&
                                     vmi.traits.unshared_claims.empty();
            out.transfers.push_back(stats && memory_only ? memory_transfer(each.transfer(), *stats)
                                                         : each.transfer());
            out.stats = stats ? stats : out.stats;
        }
    }
    std::ranges::sort(out.transfers);
    return out;
}

Forecasts::Settings Forecasts::settings_of(const kube::Vmi& vmi) const {
    const kube::Labels none;
    const auto found = namespaces_.find(vmi.meta.space.view());
    const auto& labels = found == namespaces_.end() ? none : *found->second;
    const auto* policy = policy_of_next(vmi, labels, policies_);
    return {.numbers =
                migration_numbers(vmi, labels, policies_, kubevirt_in_force(objects_->kubevirts)),
            .policy = policy == nullptr ? std::string_view{} : policy->name};
}

Forecast Forecasts::from_model(const migration::MigrationLoad& load,
                               const MigrationNumbers& numbers, Basis basis) const {
    const auto downtime =
        numbers.downtime_obeyed ? std::optional{numbers.settings.max_downtime} : std::nullopt;
    const auto limit = binding_limit(numbers.settings);
    auto fastest = numbers.settings;
    if (limit) {
        fastest.bandwidth = migration::Quantity{*limit + migration::limit_overshoot};
    }
    const auto best = migration::forecast(load, fastest, downtime).optimistic;
    const auto courses = migration::forecast(load, numbers.settings, downtime);
    // The lower bound of an attempt that times out is the timeout itself.
    const auto least = best.moved() ? best.duration + assumptions.setup : best.duration;
    Forecast out{
        .basis = basis,
        .range = {.min_seconds = seconds_rounded_up(least)},
        .converges = courses.expected.moved() && !claims_outlast_timeout(load, numbers.settings),
        .speed = basis == Basis::assumed ? 0 : load.bandwidth.likely,
        .dirty_rate = load.dirty_rate.likely};
    if (!out.converges) {
        out.certain = basis == Basis::measured && limit && !best.moved();
        out.evidence = model_evidence(load, numbers.settings, basis);
        return out;
    }
    const auto typical =
        std::max<std::chrono::milliseconds>(history_.overhead().typical, assumptions.setup);
    const auto seconds = seconds_rounded_up(courses.expected.duration + typical);
    out.seconds = seconds;
    out.range.min_seconds = std::min(out.range.min_seconds, seconds);
    // If the worst case times out, the range ends at the timeout.
    if (courses.pessimistic.end != migration::MigrationEnd::never) {
        out.range.max_seconds = std::max(
            seconds, seconds_rounded_up(courses.pessimistic.duration + history_.overhead().worst));
    }
    return out;
}

Forecast Forecasts::from_transfers(const std::vector<std::chrono::seconds>& times,
                                   std::uint64_t bytes) const {
    const auto around = std::max<std::chrono::milliseconds>(
        history_.overhead().typical - qemu_start_time, assumptions.setup);
    const auto median = times[times.size() / 2];
    return {.basis = Basis::own,
            .seconds = seconds_rounded_up(median + around),
            .range = {.min_seconds = seconds_rounded_up((times.front() / 2) + assumptions.setup),
                      .max_seconds =
                          seconds_rounded_up((times.back() * 2) + history_.overhead().worst)},
            .speed = median > qemu_start_time ? transfer_speed(bytes, median) : 0};
}

Forecast Forecasts::from_timeout(std::chrono::seconds length, WallTime ended) const {
    const bool is_recent = ended + timeout_relevance >= objects_->moment;
    return {.basis = Basis::own,
            .range = {.min_seconds = length.count()},
            .converges = false,
            .certain = is_recent,
            .evidence = fmt::format(
                "its last migration timed out{}{}, and no setting has been relaxed since",
                length.count() == 0 ? "" : fmt::format(" after {} s", length.count()),
                is_recent ? "" : ", more than a week ago")};
}

Basis Forecasts::add_evidence(const kube::Vmi& vmi, std::string_view policy,
                              migration::MigrationLoad& load) const {
    auto basis = Basis::assumed;
    if (const auto speed = speeds_.find(policy); speed != speeds_.end()) {
        load.bandwidth = speed->second;
        basis = Basis::cluster;
    }
    if (const auto rate = dirty_rates_.find(vmi.meta.uid); rate != dirty_rates_.end()) {
        add_measurement(*rate->second, load);
        basis = Basis::measured;
    }
    if (basis == Basis::measured || load.disks.counted > 0) {
        // Zero pages make past migrations look faster than the network is.
        load.bandwidth.likely = std::min(load.bandwidth.likely, assumptions.bandwidth / 2);
        load.bandwidth.least = std::min(load.bandwidth.least, load.bandwidth.likely);
    }
    return basis;
}

Forecast Forecasts::of(const kube::Vmi& vmi, std::uint64_t disk_bytes) const {
    const auto next = settings_of(vmi);
    const auto& [numbers, policy] = next;
    auto load = assumed_load(memory_of(vmi), numbers.disks, disk_bytes);
    const auto [transfers, timeout, stats] = past_of(vmi, next);
    const auto basis = add_own_stats(stats, add_evidence(vmi, policy, load), load);
    auto out = load.memory.most == 0 ? Forecast{} : from_model(load, numbers, basis);
    // A guest that now writes faster than its limit is not helped by its past successes.
    const auto limit = binding_limit(numbers.settings);
    const bool outruns_limit = !out.converges && limit && load.dirty_rate.likely >= *limit;
    const auto bytes = load.memory.most + load.disks.bytes.likely;
    if (timeout != nullptr && !out.certain) {
        const auto rate = dirty_rate_of_timeout(assumptions.bandwidth, numbers.settings);
        load.dirty_rate.most = outruns_limit ? load.dirty_rate.most : rate;
        const auto bytes_per_second =
            transfers.empty() ? out.speed : from_transfers(transfers, bytes).speed;
        out = from_timeout(timeout->transfer(), timeout->ended);
        out.speed = bytes_per_second;
        out.dirty_rate = rate;
    } else if (timeout == nullptr && !transfers.empty() && !outruns_limit) {
        // Those migrations may have copied no claim, so they can only lengthen a copy's forecast.
        if (auto own = from_transfers(transfers, bytes);
            load.disks.counted == 0 || (out.seconds && own.seconds > out.seconds)) {
            out = std::move(own);
        }
    }
    out.disk_bytes = load.disks.counted;
    out.last = stats;
    if (!out.converges && meets_broken_network(*objects_, history_, vmi)) {
        out.advice.fix = "repair the network or the firewall that broke the VM's last migration";
    } else if (!out.converges && claims_outlast_timeout(load, numbers.settings)) {
        out.advice.fix = "raise the VM's completionTimeoutPerGiB or bandwidthPerMigration";
    } else if (!out.converges) {
        out.advice = advise_tune(load, numbers.settings, vmi);
    }
    return out;
}

bool Forecasts::has_evidence(const kube::Vmi& vmi) const {
    return !speeds_.empty() || dirty_rates_.contains(vmi.meta.uid) ||
           !history_.of(vmi.meta).empty();
}

std::string Forecasts::certain_timeout(const kube::Vmi& vmi) const {
    if (!dirty_rates_.contains(vmi.meta.uid) &&
        std::ranges::count(history_.of(vmi.meta), Attempt::Outcome::timed_out, &Attempt::outcome) ==
            0) {
        return {};
    }
    auto forecast = of(vmi);
    return forecast.certain ? std::move(forecast.evidence) : std::string{};
}

}  // namespace scout::cluster
