// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/simulated_launchers.h"

#include <algorithm>
#include <utility>

#include "base/async/timer.h"
#include "launcher/launcher_client.h"
#include "simulation/model/kubelet_pod.h"

namespace scout::simulation {

namespace {

constexpr Duration folder_debounce{50};

Duration call_time(const LauncherProcess* launcher) {
    if (launcher == nullptr) {
        return Duration{1};
    }
    return launcher->hangs() ? launcher::CallLimits{}.call : launcher->spec().response_time;
}

Status call_status(const LauncherProcess* launcher) {
    if (launcher == nullptr) {
        return fail(Errc::unavailable, "connection refused");
    }
    return launcher->hangs() ? fail(Errc::timed_out, "deadline exceeded") : Status{};
}

}  // namespace

SimulatedLaunchers::SimulatedLaunchers(Process& process, NodeModel& node)
    : process_(process),
      node_(node),
      lifetime_(std::make_shared<Process*>(&process)),
      folder_watch_(node.folder_changes.add(
          [this](const std::string&) { later(folder_debounce, [this] { scan(); }); })) {
    later(Duration{1}, [this] { scan(); });
}

Scheduler::EventId SimulatedLaunchers::later(SteadyTime::duration delay,
                                             std::function<void()> action) {
    return process_.scheduler().after(
        delay, [lifetime = std::weak_ptr{lifetime_}, action = std::move(action)]() mutable {
            if (const auto process = lifetime.lock()) {
                (*process)->post(std::move(action));
            }
        });
}

LauncherProcess* SimulatedLaunchers::listener(const std::string& pod_uid) const {
    const auto found = node_.pod_folders.find(pod_uid);
    const bool listens = found != node_.pod_folders.end() && found->second->launcher().runs();
    return listens && process_.alive() ? &found->second->launcher() : nullptr;
}

/// The socket of a launcher that has exited stays until its folder goes.
void SimulatedLaunchers::scan() {
    std::vector<launcher::LauncherSocket> sockets;
    sockets.reserve(node_.pod_folders.size());
    for (const auto& [uid, pod] : node_.pod_folders) {
        sockets.push_back({.pod_uid = uid, .state = launcher::SocketState::ready});
    }
    looked_ = true;
    publish(table_.found(sockets, process_.scheduler().now()));
}

void SimulatedLaunchers::publish(bool changed) {
    if (changed) {
        updates_.tell(table_);
    }
    responses_.tell(table_);
    poll_due();
}

void SimulatedLaunchers::poll_due() {
    const auto now = process_.scheduler().now();
    for (const auto& question : table_.take_due(now)) {
        poll(question);
    }
    if (const auto due = table_.next_due(); due != SteadyTime::max() && due != next_poll_.first) {
        process_.scheduler().cancel(next_poll_);
        next_poll_ = later(due - now, [this] { poll_due(); });
    }
}

/// The response shows the domain at the start of the call, even if the agent pauses meanwhile.
void SimulatedLaunchers::poll(const launcher::Question& question) {
    const auto* const launcher = listener(question.socket.pod_uid);
    Result<std::optional<launcher::Domain>> response;
    if (auto status = call_status(launcher); !status) {
        response = fail(std::move(status.error()));
    } else if (const auto* const domain = launcher->domain()) {
        response = std::optional{*domain};
    }
    later(call_time(launcher), [this, question, response = std::move(response)]() mutable {
        publish(table_.answered(question, std::move(response), process_.scheduler().now()));
    });
}

void SimulatedLaunchers::ask_all() {
    table_.ask_all(process_.scheduler().now());
    poll_due();
}

Task<> SimulatedLaunchers::ask_now(std::vector<std::string> pods, Duration limit) {
    const auto since = process_.scheduler().now();
    const auto responded = [this, since](const auto& pod) {
        return table_.asked_since(pod, since);
    };
    for (const auto& pod : pods) {
        table_.hurry(pod, since);
    }
    if (std::ranges::all_of(pods, responded)) {
        co_return;
    }
    poll_due();
    Timer timer(process_.loop(), limit);
    const auto watch = responses_.add([&pods, &responded, &timer](const auto&) {
        if (std::ranges::all_of(pods, responded)) {
            timer.cancel();
        }
    });
    co_await timer.wait();
}

Task<Result<LauncherProcess*>> SimulatedLaunchers::reach(std::string pod_uid) {
    if (!table_.launchers().contains(pod_uid)) {
        co_return fail(Errc::not_found, "there is no such launcher");
    }
    Timer timer(process_.loop(), call_time(listener(pod_uid)));
    co_await timer.wait();
    auto* const launcher = listener(pod_uid);
    co_return call_status(launcher).map([launcher] { return launcher; });
}

Task<Result<std::optional<launcher::DomainStats>>> SimulatedLaunchers::stats(std::string pod_uid) {
    const auto reached = co_await reach(std::move(pod_uid));
    co_return reached.map([](LauncherProcess* launcher) { return launcher->stats(); });
}

Task<Result<std::uint64_t>> SimulatedLaunchers::dirty_rate(std::string pod_uid) {
    const auto reached = co_await reach(std::move(pod_uid));
    if (!reached) {
        co_return fail(reached.error());
    }
    const auto previous = (*reached)->measure_dirty_rate();
    Timer timer(process_.loop(), (previous ? 1 : 2) * LauncherProcess::measurement_time);
    co_await timer.wait();
    if (!previous) {
        co_return fail(Errc::unavailable, "the dirty rate has not been measured yet");
    }
    co_return *previous;
}

Task<Status> SimulatedLaunchers::cancel_migration(std::string pod_uid) {
    const auto reached = co_await reach(std::move(pod_uid));
    co_return reached.map([this](LauncherProcess* launcher) {
        node_.context.trace.note(process_.name(), "aborts the migration of " + launcher->pod_uid());
        launcher->abort_copy("agent");
    });
}

Task<Status> SimulatedLaunchers::shut_down(std::string pod_uid) {
    const auto reached = co_await reach(pod_uid);
    if (!reached) {
        co_return fail(reached.error());
    }
    node_.context.trace.note(process_.name(), "presses the power button of " + pod_uid);
    (*reached)->press_power_button("agent");
    if ((*reached)->is_copying()) {
        Timer timer(process_.loop(), launcher::CallLimits{}.call);
        co_await timer.wait();
    }
    co_return (*reached)->is_copying() ? fail(Errc::timed_out, "deadline exceeded") : Status{};
}

}  // namespace scout::simulation
