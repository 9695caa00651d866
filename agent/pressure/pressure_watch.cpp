// SPDX-License-Identifier: Apache-2.0
#include "agent/pressure/pressure_watch.h"

#include <algorithm>
#include <utility>

#include <prometheus/counter.h>
#include <spdlog/spdlog.h>

#include "agent/host/node_reading.h"
#include "base/logging.h"

namespace scout::agent {
namespace {

using migration::PressureSignal;
using std::chrono::seconds;

constexpr seconds quiet_pods{30};
constexpr seconds close_pods{5};
constexpr std::chrono::minutes quiet_storage{5};
constexpr seconds close_storage{30};
constexpr seconds storage_wait{1};
constexpr seconds kubelet_look{60};
constexpr std::size_t most_pods = 1'000;
/// Files and folders in the volumes of all pods: of 200 launchers 250 each, read in half a second
/// if the disk is slow. Of pods behind that nothing is known.
constexpr std::size_t most_entries = 50'000;
// So much waiting is no everyday noise: a tenth of the time by some tasks, a hundredth by all.
constexpr double stalled_some = 0.1;
constexpr double stalled_full = 0.01;

bool is_stalled(const std::optional<pressure::Stall>& stall) {
    return stall && (stall->some >= stalled_some || stall->full >= stalled_full);
}

/// Appends one of several things, parted by semicolons.
void append(std::string& list, const std::string& entry) {
    list += (list.empty() || entry.empty() ? "" : "; ") + entry;
}

bool has_newcomer(const std::vector<LauncherPod>& before, const std::vector<LauncherPod>& now) {
    const auto is_new = [&before](const LauncherPod& pod) {
        return std::none_of(before.begin(), before.end(), [&pod](const LauncherPod& known) {
            return known.pod_uid == pod.pod_uid;
        });
    };
    return std::any_of(now.begin(), now.end(), is_new);
}

/// An overcommitted launcher grows past its request, to its guest's size and its own overhead.
migration::PodStandings with_overcommit(migration::PodStandings standings,
                                        const std::vector<LauncherPod>& pods) {
    constexpr std::uint64_t overhead = std::uint64_t{256} << 20U;
    for (const auto& pod : pods) {
        if (pod.guest_memory > 0) {
            auto& request = standings[pod.pod_uid].memory_request;
            request = std::max(request, pod.guest_memory + overhead);
        }
    }
    return standings;
}

}  // namespace

PressureWatch::Reading PressureWatch::Order::carry_out() const {
    const auto pods_root = with_pods_memory ? std::optional{cgroup_root} : std::nullopt;
    Reading reading{.node = pressure::read_node(config.roots, pods_root, pid_view),
                    .usages = {},
                    .kubelet = {}};
    if (with_kubelet) {
        reading.kubelet = pressure::read_kubelet_files(config.kubelet);
    }
    if (with_pods) {
        read_usages(reading);
    }
    if (requests) {
        reading.memories = read_memories(*requests);
    }
    return reading;
}

migration::PodMemories PressureWatch::Order::read_memories(
    const migration::PodStandings& standings) const {
    const pressure::PodCgroups cgroups(config.roots.cgroups, cgroup_root);
    migration::PodMemories memories;
    for (const auto& [uid, standing] : standings) {
        if (const auto usage = cgroups.read_working_set(uid)) {
            memories[uid] = {.usage = *usage, .request = standing.memory_request};
        }
    }
    return memories;
}

/// A pod that is gone by now is no fault.
void PressureWatch::Order::read_usages(Reading& reading) const {
    const pressure::PodCgroups cgroups(config.roots.cgroups, cgroup_root);
    auto& usages = reading.usages.emplace();
    for (const auto& pod : pods) {
        if (auto usage = cgroups.read(pod.pod_uid)) {
            usages.emplace(pod.pod_uid, *std::move(usage));
        }
    }
}

PressureWatch::PressureWatch(PressureConfig config, Parts parts)
    : config_(std::move(config)),
      parts_(std::move(parts)),
      pause_(parts_.loop),
      metrics_(parts_.registry),
      settings_({.files = config_.kubelet,
                 .has_configz = config_.endpoint.has_value(),
                 .minor_version = config_.kubelet_minor}),
      kubelet_(settings_.config()),
      pressure_(kubelet_.eviction) {}

Task<> PressureWatch::run() {
    for (;;) {
        co_await look();
        pause_.expires_after(next_look());
        co_await pause_.async_wait(as_result);
    }
}

Task<> PressureWatch::poll_kubelet() {
    if (!config_.endpoint) {
        co_return;
    }
    KubeletClient client(parts_.loop, *config_.endpoint, parts_.clock);
    std::function<void(Result<EffectiveKubelet>)> use = [this](Result<EffectiveKubelet> response) {
        settings_.take(std::move(response));
        if (settings_.config() != kubelet_ || settings_.source() != source_) {
            pause_.cancel();  // evaluate the new thresholds at once
        }
        use_settings();
    };
    co_await client.run(std::move(use));
}

Task<> PressureWatch::look() {
    metrics_.looks.Increment();
    if (looking_->exchange(true)) {
        take_fault("an earlier poll is still blocked; check for an unresponsive mount");
        co_return;
    }
    const auto now = parts_.clock.steady();
    auto order = next_order(now);
    // Let go when the work is over, and also when it is never begun.
    std::shared_ptr<void> held(nullptr, [looking = looking_](void*) { *looking = false; });
    auto work = [order, held = std::move(held)]() mutable -> Result<Reading> {
        const auto over = std::move(held);
        return order.carry_out();
    };
    auto reading = co_await offload(parts_.pool, file_limit, std::move(work));
    if (!reading) {
        make_due_again(order, now);
        take_fault(std::move(reading.error().message));
        co_return;
    }
    if (order.with_storage) {
        co_await measure(std::move(order));
    }
    take_storages();
    take(*std::move(reading), now);
}

/// Waits a moment, as is enough where the inodes are in memory.
Task<> PressureWatch::measure(Order order) {
    if (walk_->under_way.exchange(true)) {
        co_return;
    }
    // What is done goes on until it is taken.
    std::shared_ptr<void> held(nullptr, [walk = walk_](void*) {
        if (!walk->done) {
            walk->under_way = false;
        }
    });
    auto work = [order = std::move(order), walk = walk_,
                 held = std::move(held)]() mutable -> Result<bool> {
        const auto over = std::move(held);
        auto entries_left = most_entries;
        walk->found.clear();
        for (const auto& pod : order.pods) {
            const auto storage =
                pressure::read_pod_storage(order.config.pods, pod.pod_uid, entries_left);
            if (storage) {
                walk->found.emplace(pod.pod_uid, *storage);
            }
        }
        walk->done = true;
        return true;
    };
    static_cast<void>(co_await offload(parts_.pool, storage_wait, std::move(work)));
}

void PressureWatch::take_storages() {
    if (walk_->done.exchange(false)) {
        launchers_.storages = std::move(walk_->found);
        walk_->under_way = false;
    }
}

PressureWatch::Order PressureWatch::next_order(SteadyTime now) {
    Order order{.config = config_, .cgroup_root = kubelet_.cgroup_root, .pid_view = {}, .pods = {}};
    if (settings_.is_known()) {
        order.pid_view = pressure::PodsPidLimit{.cgroup_root = kubelet_.cgroup_root,
                                                .reserved = kubelet_.reserved_pids};
    }
    order.with_kubelet = now >= kubelet_due_;
    if (order.with_kubelet) {
        kubelet_due_ = now + kubelet_look;
    }
    order.with_pods_memory = has_looked_at_kubelet();
    const bool close = next_look() < migration::PressurePolicy{}.quiet_look;
    if (close) {
        order.requests = with_overcommit(launchers_.standings,
                                         parts_.launchers ? parts_.launchers() : launchers_.pods);
    }
    order.with_pods = now >= pods_due_ || (close && now >= pods_due_ - quiet_pods + close_pods);
    if (order.with_pods) {
        pods_due_ = now + quiet_pods;
        auto& pods = launchers_.pods;
        const auto known = std::move(pods);
        pods = parts_.launchers ? parts_.launchers() : std::vector<LauncherPod>{};
        pods.resize(std::min(pods.size(), most_pods));
        if (has_newcomer(known, pods)) {
            storage_due_ = now;
        }
    }
    order.with_storage =
        !config_.pods.empty() &&
        (now >= storage_due_ ||
         (is_filesystem_near() && now >= storage_due_ - quiet_storage + close_storage));
    if (order.with_storage) {
        storage_due_ = now + quiet_storage;
    }
    if (order.with_pods || order.with_storage) {
        order.pods = launchers_.pods;
    }
    return order;
}

/// What an order in vain was to read: until then nothing better is known than what was before.
void PressureWatch::make_due_again(const Order& order, SteadyTime now) {
    const auto make_due = [now](bool ordered, SteadyTime& due) {
        if (ordered) {
            due = now;
        }
    };
    make_due(order.with_kubelet, kubelet_due_);
    make_due(order.with_pods, pods_due_);
    make_due(order.with_storage, storage_due_);
}

/// Before the kubelet's configuration was looked at nobody knows where their cgroup is.
bool PressureWatch::limits_pods() const {
    const auto& thresholds = kubelet_.eviction.thresholds;
    return has_looked_at_kubelet() &&
           std::any_of(thresholds.begin(), thresholds.end(), [](const auto& threshold) {
               return threshold.signal == PressureSignal::allocatable_memory_available;
           });
}

bool PressureWatch::is_filesystem_near() const {
    const auto near = pressure_.near();
    return std::any_of(near.begin(), near.end(), migration::is_of_filesystem);
}

void PressureWatch::take(Reading reading, SteadyTime now) {
    if (!limits_pods()) {
        reading.node.faults.erase("pods");  // no threshold depends on it
    }
    if (reading.kubelet) {
        settings_.take(*reading.kubelet);
        use_settings();
    }
    count_huge_pages(reading.node);
    if (reading.usages) {
        launchers_.usages = *std::move(reading.usages);
        metrics_.take_headroom(launchers_.headroom());
    }
    const auto& node = reading.node;
    launchers_.own_imagefs = node.own_imagefs;
    const auto changes =
        pressure_.add(now, node.room, is_stalled(node.memory_stall) || is_stalled(node.io_stall),
                      reading.memories ? &*reading.memories : nullptr);
    std::string faults;
    for (const auto& [subject, why] : node.faults) {
        append(faults, subject);
        faults += ": " + why;
    }
    take_fault(std::move(faults));
    metrics_.take(pressure_.outlooks(), node);
    for (const auto& change : changes) {
        tell(change);
    }
    tell_shutdown(now);
    note_warnings();
    hand_over(now);
}

void PressureWatch::use_settings() {
    if (!settings_.is_settled()) {
        return;
    }
    const bool changed = settings_.config() != kubelet_;
    const bool news = std::exchange(source_, settings_.source()) != settings_.source() || changed;
    if (changed) {
        kubelet_ = settings_.config();
        pressure_.use(kubelet_.eviction);
    }
    if (news && settings_.is_known()) {
        spdlog::info(
            "loaded the kubelet's eviction thresholds thresholds={} max_pod_grace={}s source={}",
            kubelet_.eviction.thresholds.size(), kubelet_.eviction.max_pod_grace.count(), source_);
    }
    auto fault = settings_.error();
    if (!fault.empty() && fault != kubelet_fault_) {
        spdlog::warn("failed to load the kubelet's configuration; using {} error={}",
                     settings_.is_known() ? "the previous configuration" : "the kubelet's defaults",
                     log_value(fault));
    }
    kubelet_fault_ = std::move(fault);
    const auto warning = memory_warning();
    if (news && !warning.empty()) {
        spdlog::warn("{}", warning);
    }
    parts_.health.note("kubelet", warning);
    parts_.health.note("using the kubelet's configuration files, which do not include its flags",
                       source_ == "files" ? settings_.configz_error() : std::string{});
    metrics_.config_source.take({{{{"source", std::string{source_}}}, 1}});
    if (news && parts_.kubelet_looked_at) {
        parts_.kubelet_looked_at();
    }
}

std::string PressureWatch::memory_warning() const {
    const auto is_of_memory = [](const migration::EvictionThreshold& threshold) {
        return threshold.signal == PressureSignal::memory_available ||
               threshold.signal == PressureSignal::allocatable_memory_available;
    };
    if (std::ranges::any_of(kubelet_.eviction.thresholds, is_of_memory)) {
        return {};
    }
    return "the kubelet has no memory threshold, so the kernel kills VMs without warning when "
           "memory runs out: scoutctl doctor prints thresholds that fit this node";
}

void PressureWatch::count_huge_pages(pressure::NodeSample& node) const {
    const auto subtracts = settings_.subtracts_huge_pages();
    if (subtracts.value_or(false)) {
        pressure::subtract_huge_pages(node);
    } else if (!subtracts && node.huge_pages > 0 && settings_.is_known()) {
        node.faults["huge pages"] =
            "they count as available, but a kubelet of 1.37 or later subtracts them and evicts "
            "earlier: set kubelet-version";
    }
}

void PressureWatch::take_fault(std::string fault) {
    metrics_.failed_looks.Increment(fault.empty() ? 0 : 1);
    if (!fault.empty() && fault != fault_) {
        spdlog::warn("node pressure data is incomplete error={}", log_value(fault));
    }
    fault_ = std::move(fault);
    parts_.health.note("pressure data is incomplete", trouble());
}

std::string PressureWatch::trouble() const {
    auto all = kubelet_fault_;
    append(all, fault_);
    return all;
}

}  // namespace scout::agent
