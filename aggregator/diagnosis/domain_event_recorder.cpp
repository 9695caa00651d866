// SPDX-License-Identifier: Apache-2.0
#include "aggregator/diagnosis/domain_event_recorder.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstddef>
#include <utility>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "base/crypto/digest.h"
#include "base/logging.h"
#include "cluster/model/domain_records.h"
#include "cluster/model/object_references.h"
#include "migration/diagnosis/cause_order.h"

namespace scout::aggregator {
namespace {

using migration::DomainEvent;
using migration::DomainEventKind;

bool was_deleted_before(const EventLauncher& pod, const kube::Vmi* vmi, WallTime at) {
    const auto second = std::chrono::floor<std::chrono::seconds>(at);
    return (pod.deletion_requested && *pod.deletion_requested < second) ||
           (vmi != nullptr && vmi->deletion && *vmi->deletion < second);
}

/// Every leader gives an event the same name.
kube::EventRecord domain_event_record(const EventLauncher& pod, const kube::Vmi* vmi,
                                      DomainEvent event) {
    const auto digest = sha256_hex(
        fmt::format("{} {} {} {}", event.pod_uid, to_string(event.kind), event.detail, event.disk));
    if (event.kind == DomainEventKind::shutdown && was_deleted_before(pod, vmi, event.at)) {
        event.detail = "asked";
    }
    const auto shown = describe_event(event);
    const auto ns = pod.space.str();
    return {.space = ns,
            .name = fmt::format("{}.{:x}.{:.12}", pod.name, event.at.time_since_epoch().count(),
                                digest),
            .note = {.regarding = cluster::vmi_reference(ns, pod.vmi_name, pod.vmi_uid),
                     .warning = shown.warning,
                     .reason = std::string{shown.reason},
                     .action = "Record",
                     .note = shown.text},
            .time = event.at,
            .annotations = {{std::string{cluster::domain_event_annotation},
                             cluster::annotation_of({.pod = pod.name, .event = event})}}};
}

std::string stats_patch(const kube::Migration& move, const migration::MigrationStats& stats) {
    boost::json::object patch;
    auto& meta = patch["metadata"].emplace_object();
    meta["uid"] = move.meta.uid;
    meta["annotations"].emplace_object()[cluster::stats_annotation] =
        boost::json::serialize(cluster::stats_json(stats));
    return boost::json::serialize(patch);
}

bool exceeds_lifetime(const DomainEvent& event, const kube::Migration& move) {
    const auto longest = event.at - move.creation.value_or(event.at) + std::chrono::minutes{1};
    return std::cmp_greater(std::max(event.stats.duration_ms, event.stats.downtime_ms.value_or(0)),
                            longest.count());
}

}  // namespace

EventLauncher::EventLauncher(const kube::LauncherPod& pod)
    : space(pod.meta.space),
      node(pod.node),
      name(pod.meta.name),
      vmi_name(pod.vmi_name),
      vmi_uid(pod.vmi_uid) {
    if (pod.deletion) {
        deletion_requested = *pod.deletion - pod.deletion_grace.value_or(std::chrono::seconds{0});
    }
}

void DomainEventCounters::add(const migration::MigrationStats& stats) {
    memory_bytes += stats.memory_bytes;
    disk_bytes += stats.disk_bytes;
    iterations += stats.iterations;
    if (const auto downtime = stats.downtime_ms) {
        downtime_ms += *downtime;
        for (std::size_t i = 0; i < downtime_buckets.size(); ++i) {
            if (i == downtime_bounds_ms.size() || *downtime <= downtime_bounds_ms.at(i)) {
                ++downtime_buckets.at(i);
            }
        }
    }
}

DomainEventRecorder::DomainEventRecorder(const asio::any_io_executor& loop, Sources sources,
                                         kube::Client& client, const Clock& clock)
    : sources_(sources), client_(client), clock_(clock), alarm_(loop) {
    sources_.launchers.on_change([this](const kube::Informer<kube::LauncherPod>::Change& change) {
        constexpr std::size_t max_pods = 16'384;
        if (!change.now && recent_.size() < max_pods) {
            auto& gone = recent_[change.before->meta.uid];
            gone.pod = std::make_shared<const EventLauncher>(*change.before);
            const auto vmi = vmi_of(*gone.pod);
            gone.held_guest = !vmi || vmi->node == gone.pod->node;
            gone.updated = clock_.steady();
        }
    });
}

DomainEventRecorder::Pod DomainEventRecorder::find_pod(const std::string& uid) const {
    const auto gone = recent_.find(uid);
    if (gone != recent_.end() && gone->second.pod) {
        return gone->second.pod;
    }
    const auto live = sources_.launchers.find_uid(uid);
    return live ? std::make_shared<const EventLauncher>(*live) : nullptr;
}

std::shared_ptr<const kube::Vmi> DomainEventRecorder::vmi_of(const EventLauncher& pod) const {
    const auto vmi = sources_.vmis.find(pod.space.view(), pod.vmi_name);
    return vmi && vmi->meta.uid == pod.vmi_uid ? vmi : nullptr;
}

/// A pod is the source of at most one migration that has not failed.
std::shared_ptr<const kube::Migration> DomainEventRecorder::migration_from(const EventLauncher& pod,
                                                                           WallTime at) const {
    const auto vmi = vmi_of(pod);
    const auto last = vmi ? vmi->migration : std::nullopt;
    std::shared_ptr<const kube::Migration> found;
    sources_.migrations.each([&pod, &last, &found, at](const auto& move) {
        const auto& state = last && last->uid == move->meta.uid ? last : move->state;
        if (move->meta.space == pod.space && state && state->source_pod == pod.name &&
            !state->failed && move->phase != "Failed" &&
            move->creation <= at + migration::clocks_differ) {
            found = move;
        }
    });
    return found;
}

void DomainEventRecorder::add(const std::string& node, const DomainEvent& event) {
    enqueue({.node = node, .event = event, .received = clock_.steady(), .due = clock_.steady()});
    alarm_.ring();
}

void DomainEventRecorder::enqueue(Job job) {
    constexpr std::size_t max_queued = 2048;
    const auto pod = find_pod(job.event.pod_uid);
    auto& queue = queues_[pod ? pod->space.str() : ""];
    if (queue.size() < max_queued) {
        queue.push_back(std::move(job));
    } else {
        ++counters_.dropped;
    }
}

std::vector<DomainEventRecorder::Job> DomainEventRecorder::take_round() {
    const auto now = clock_.steady();
    std::vector<Job> round;
    for (auto& [ns, queue] : queues_) {
        const auto job =
            std::ranges::find_if(queue, [now](const Job& each) { return each.due <= now; });
        if (job != queue.end()) {
            round.push_back(std::move(*job));
            queue.erase(job);
        }
    }
    std::erase_if(queues_, [](const auto& each) { return each.second.empty(); });
    return round;
}

Task<> DomainEventRecorder::run() {
    constexpr std::chrono::milliseconds first_retry{250};
    for (bool goes_on = true; goes_on;) {
        auto round = take_round();
        for (auto& job : round) {
            const auto outcome = co_await record(job);
            const auto age = clock_.steady() - job.received;
            if (outcome == Outcome::retry && age < migration::event_replay_period) {
                job.due = clock_.steady() + first_retry + (age / 2);
                enqueue(std::move(job));
            } else if (outcome != Outcome::done && std::has_single_bit(++counters_.dropped)) {
                spdlog::info("a domain event was not recorded node={} pod_uid={} kind={} total={}",
                             log_value(job.node), log_value(job.event.pod_uid),
                             to_string(job.event.kind), counters_.dropped);
            }
        }
        std::erase_if(recent_, [now = clock_.steady()](const auto& each) {
            return now - each.second.updated > migration::event_replay_period;
        });
        const std::chrono::milliseconds idle =
            queues_.empty() ? std::chrono::minutes{1} : first_retry;
        const auto pause = round.empty() ? idle : std::chrono::milliseconds{1};
        goes_on = co_await alarm_.wait(pause);
    }
}

Task<DomainEventRecorder::Outcome> DomainEventRecorder::record(Job job) {
    constexpr std::size_t max_remembered = 64;
    const auto pod = find_pod(job.event.pod_uid);
    if (!pod || pod->node != job.node) {
        co_return pod ? Outcome::dropped : Outcome::retry;
    }
    auto& recent = recent_[job.event.pod_uid];
    recent.updated = clock_.steady();
    if (std::ranges::any_of(recent.recorded,
                            [&job](const auto& each) { return is_repeat(each, job.event); })) {
        co_return Outcome::done;
    }
    // QEMU also ends on a migration's source, and on the target of a failed one.
    if (const auto vmi = vmi_of(*pod); job.event.kind == DomainEventKind::stopped &&
                                       (vmi ? vmi->node != pod->node : !recent.held_guest)) {
        const auto state = vmi ? vmi->migration : std::nullopt;
        co_return state && !state->failed && state->target_pod == pod->name ? Outcome::retry
                                                                            : Outcome::done;
    }
    auto write = job.event.kind == DomainEventKind::migration_completed
                     ? write_stats(pod, job.event)
                     : write_event(pod, job.event);
    const auto outcome = co_await std::move(write);
    if (outcome == Outcome::done) {
        recent.recorded.insert(recent.recorded.begin(), job.event);
        recent.recorded.resize(std::min(recent.recorded.size(), max_remembered));
    }
    co_return outcome;
}

Task<DomainEventRecorder::Outcome> DomainEventRecorder::write_event(Pod pod, DomainEvent event) {
    auto object = domain_event_record(*pod, vmi_of(*pod).get(), std::move(event));
    const auto written = co_await sources_.events.create(std::move(object));
    if (written) {
        co_return Outcome::done;
    }
    const auto& error = written.error();
    spdlog::debug("failed to record a domain event reason={}", log_value(error.message));
    co_return error.code == Errc::unavailable || error.code == Errc::timed_out ? Outcome::retry
                                                                               : Outcome::dropped;
}

Task<DomainEventRecorder::Outcome> DomainEventRecorder::write_stats(Pod pod, DomainEvent event) {
    const auto move = migration_from(*pod, event.at);
    if (!move || exceeds_lifetime(event, *move)) {
        co_return move ? Outcome::dropped : Outcome::retry;
    }
    if (cluster::recorded_stats(move->annotations) == event.stats) {
        co_return Outcome::done;
    }
    if (std::ranges::count(recent_[event.pod_uid].recorded, event.kind, &DomainEvent::kind) > 0) {
        co_return Outcome::dropped;
    }
    kube::Target target{.resource = kube::resources::migrations(),
                        .object = {.space = move->meta.space.str(), .name = move->meta.name}};
    auto patch = stats_patch(*move, event.stats);
    const kube::CallOptions options;
    const auto written = co_await client_.merge_patch(std::move(target), std::move(patch), options);
    if (written) {
        counters_.add(event.stats);
        co_return Outcome::done;
    }
    spdlog::debug("failed to record a migration's downtime reason={}",
                  log_value(written.error().error.message));
    co_return kube::may_pass(written.error()) ? Outcome::retry : Outcome::dropped;
}

}  // namespace scout::aggregator
