// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/launcher_process.h"

#include <algorithm>
#include <utility>

namespace scout::simulation {

namespace {

/// How long a launcher without a guest waits for virt-handler to undefine the domain.
constexpr Duration undefine_limit{15'000};
/// How long libvirt lets a command wait for a migration.
constexpr Duration job_wait_limit{30'000};
/// The longest --qemu-timeout, after which a launcher without a domain exits.
constexpr Duration qemu_timeout{360'000};
constexpr Duration stats_lifetime{3'250};
constexpr Duration launcher_exit_time{200};

}  // namespace

LauncherProcess::LauncherProcess(NodeModel& node, VmModel& vm, std::string pod_uid,
                                 Listeners listeners)
    : scheduler_(node.context.scheduler),
      node_(node),
      vm_(vm),
      pod_uid_(std::move(pod_uid)),
      listeners_(std::move(listeners)),
      domain_{.name = vm.spec.name,
              .space = vm_namespace,
              .vmi_uid = vm.uid,
              .uuid = vm.uid,
              .grace = vm.spec.grace,
              .memory_kib = vm.spec.memory_mib << 10U} {}

void LauncherProcess::record(Happened what, std::string_view detail, Duration span) const {
    node_.context.trace.record({.what = what,
                                .vm = spec().name,
                                .node = node_.name,
                                .object = pod_uid_,
                                .detail = std::string{detail},
                                .span = span});
}

void LauncherProcess::set_status(std::string_view status, std::string_view reason) {
    defined_ = true;
    domain_.status = status;
    domain_.reason = reason;
    listeners_.changed();
}

void LauncherProcess::remove_domain() {
    defined_ = false;
    listeners_.changed();
}

void LauncherProcess::start() {
    state_ = State::running;
    scheduler_.after(qemu_timeout, [this] {
        if (domain_.status.empty()) {
            exit("virt-launcher");
        }
    });
}

void LauncherProcess::boot_guest() {
    vm_.guest = this;
    set_status("Running", "Unknown");
}

void LauncherProcess::set_hanging(bool hangs) {
    hangs_ = hangs;
    listeners_.changed();
}

void LauncherProcess::sigterm(Duration grace) {
    record(Happened::sigterm, {}, grace);
    if (exiting_) {
        return;
    }
    if (!defined_) {
        exit_after(launcher_exit_time);
        return;
    }
    domain_.marked = true;
    listeners_.changed();
    scheduler_.after(grace, [this] { kill_guest("virt-launcher"); });
}

void LauncherProcess::press_power_button(std::string_view caller) {
    if (target_ != nullptr || source_ != nullptr) {
        button_waits_until_ = scheduler_.now() + job_wait_limit;
        return;
    }
    begin_shutdown(caller);
    if (has_guest() && !domain_.first_shutdown_request) {
        domain_.first_shutdown_request = node_.context.timestamp();
        listeners_.changed();
    }
}

void LauncherProcess::begin_shutdown(std::string_view caller) {
    if (!has_guest()) {
        return;
    }
    record(Happened::power_button, caller);
    if (const auto time = spec().shutdown_time; !std::exchange(vm_.shuts_down, true) && time) {
        // A guest that migrates meanwhile finishes its shutdown on the target.
        scheduler_.after(*time, [this] {
            if (vm_.guest != nullptr) {
                vm_.guest->end_guest(Happened::guest_shut_down, "Shutdown", {});
            }
        });
    }
}

void LauncherProcess::end_guest(Happened what, std::string_view reason, std::string_view cause) {
    if (source_ != nullptr) {
        source_->fail_copy(Happened::copy_failed, "target");
    }
    if (!has_guest()) {
        return;
    }
    vm_.guest = nullptr;
    record(what, cause);
    set_status("Shutoff", reason);
    fail_copy(Happened::copy_failed, "source");
    exit_after(undefine_limit);
}

void LauncherProcess::undefine() {
    const bool migrated = launcher::has_moved_away(domain_);
    scheduler_.after(migrated ? spec().undefine_time : Duration{}, [this] { remove_domain(); });
    exit_after(migrated ? spec().source_exit_time : launcher_exit_time);
}

void LauncherProcess::clean_up_target() {
    if (!exiting_) {
        exit_after(spec().failed_target_time);
    }
}

void LauncherProcess::exit_after(Duration delay) {
    exiting_ = true;
    scheduler_.after(delay, [this] { exit("virt-launcher"); });
}

void LauncherProcess::exit(std::string_view cause) {
    if (state_ == State::exited) {
        return;
    }
    kill_guest(cause);
    state_ = State::exited;
    remove_domain();
    listeners_.exited();
    record(Happened::launcher_exited);
}

void LauncherProcess::record_copy(Happened what, std::string_view detail) const {
    node_.context.trace.record({.what = what,
                                .vm = spec().name,
                                .node = node_.name,
                                .object = copy_.options.name,
                                .detail = std::string{detail}});
}

void LauncherProcess::during_copy(Duration delay, std::function<void()> action) {
    scheduler_.after(delay, [this, number = vm_.started_copies, action = std::move(action)] {
        if (is_copying() && number == vm_.started_copies) {
            action();
        }
    });
}

void LauncherProcess::start_copy(LauncherProcess& target, CopyOptions options) {
    const auto converged = spec().converged_copy_time.value_or(spec().copy_time);
    copy_ = {
        .metadata = {.uid = options.uid, .start = node_.context.timestamp(), .mode = "PreCopy"},
        .began = scheduler_.now(),
        .length = options.auto_converge ? converged : spec().copy_time};
    copy_.options = std::move(options);
    domain_.migration = copy_.metadata;
    target_ = &target;
    target.source_ = this;
    ++vm_.started_copies;
    listeners_.changed();
    record_copy(Happened::copy_started, target.node_.name);
    if (!target.runs() || target.exiting_ || !target.node_.handler_runs) {
        fail_copy(Happened::copy_failed, target.node_.handler_runs ? "target" : "proxy");
        return;
    }
    target.set_status("Paused", "Migration");
    const auto timeout =
        copy_.options.timeout > Duration{} ? copy_.options.timeout : Duration::max();
    if (vm_.started_copies <= spec().failing_copies) {
        during_copy(std::min({spec().failure_time.value_or(copy_.length), copy_.length, timeout}),
                    [this] { fail_copy(Happened::copy_failed, "error"); });
    } else if (timeout < copy_.length) {
        during_copy(timeout, [this] { time_out(); });
    } else {
        during_copy(copy_.length, [this] { switch_over(); });
    }
}

void LauncherProcess::time_out() {
    const auto& options = copy_.options;
    if (copy_.aborting || !options.pause) {
        abort_copy("timeout");
        return;
    }
    copy_.metadata.mode = options.post_copy ? "PostCopy" : "Paused";
    copy_.length = options.timeout + spec().final_copy_time;
    domain_.migration = copy_.metadata;
    set_status("Paused", options.post_copy ? "Postcopy" : "User");
    during_copy(spec().final_copy_time, [this] { switch_over(); });
    if (options.post_copy) {
        target_->set_status("Running", "Unknown");
        record_copy(Happened::post_copy_started);
    } else {
        during_copy(options.timeout, [this] { abort_copy("timeout"); });
    }
}

/// The copy can still finish before the abort does. libvirt refuses an abort in post-copy.
void LauncherProcess::abort_copy(std::string_view caller) {
    if (!is_copying() || copy_.aborting || copy_.metadata.mode == "PostCopy") {
        return;
    }
    copy_.aborting = true;
    during_copy(spec().abort_time,
                [this, cause = std::string{caller}] { fail_copy(Happened::copy_aborted, cause); });
}

void LauncherProcess::lose_proxy() {
    (source_ != nullptr ? source_ : this)->fail_copy(Happened::copy_failed, "proxy");
}

LauncherProcess& LauncherProcess::end_copy(bool failed) {
    copy_.metadata.end = node_.context.timestamp();
    copy_.metadata.failed = failed;
    domain_.migration = copy_.metadata;
    target_->source_ = nullptr;
    return *std::exchange(target_, nullptr);
}

void LauncherProcess::switch_over() {
    auto& target = end_copy(false);
    set_status("Shutoff", "Migrated");
    exit_after(undefine_limit);
    target.arrived_at_ = scheduler_.now();
    target.boot_guest();
    target.record(Happened::guest_arrived);
    target.listeners_.guest_arrived();
    if (scheduler_.now() < target.button_waits_until_) {
        target.press_power_button("delayed");
    }
}

void LauncherProcess::fail_copy(Happened what, std::string_view cause) {
    if (!is_copying()) {
        return;
    }
    auto& target = end_copy(true);
    record_copy(what, cause);
    if (target.defined_) {
        target.remove_domain();
        target.clean_up_target();
    }
    if (copy_.metadata.mode == "PostCopy") {
        kill_guest("post-copy");
    } else if (has_guest()) {
        set_status("Running", "Unknown");
        if (scheduler_.now() < std::exchange(button_waits_until_, {})) {
            press_power_button("delayed");
        }
    }
}

/// The copy advances evenly.
launcher::JobInfo LauncherProcess::job() const {
    const auto total = spec().memory_mib << 20U;
    const auto length = static_cast<std::uint64_t>(std::max(copy_.length, Duration{1}).count());
    const auto elapsed = static_cast<std::uint64_t>((scheduler_.now() - copy_.began) / Duration{1});
    const auto done = total * std::min(elapsed, length) / length;
    return {.data_total = total,
            .data_processed = done,
            .data_remaining = total - done,
            .memory_bps = total * 1'000 / length,
            .dirty_rate = spec().dirty_mib_s << 20U};
}

std::optional<launcher::DomainStats> LauncherProcess::stats() {
    const auto now = scheduler_.now();
    if (!defined_) {
        return std::nullopt;
    }
    if (now < stats_expire_) {
        return stats_;
    }
    stats_expire_ = now + stats_lifetime;
    stats_ = {.name = vm_namespace + "_" + spec().name,
              .uuid = vm_.uid,
              .total_kib = domain_.memory_kib,
              .rss_kib = domain_.memory_kib,
              .job = is_copying() ? job() : launcher::JobInfo{}};
    if (measured_at_ && now >= *measured_at_) {
        stats_.dirty_mib_s = spec().dirty_mib_s;
        stats_.dirty_rate_start =
            static_cast<std::uint64_t>(measured_at_->time_since_epoch() / measurement_time);
    }
    return stats_;
}

std::optional<std::uint64_t> LauncherProcess::measure_dirty_rate() {
    const auto previous = std::exchange(measured_at_, scheduler_.now() + measurement_time);
    return previous ? std::optional{spec().dirty_mib_s} : std::nullopt;
}

}  // namespace scout::simulation
