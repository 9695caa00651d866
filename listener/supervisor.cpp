// SPDX-License-Identifier: Apache-2.0
#include "listener/supervisor.h"

#include <csignal>
#include <cstdlib>
#include <ctime>

#include <spdlog/spdlog.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

namespace scout::listener {
namespace {

constexpr unsigned stall_seconds = 30;
/// The manifests limit the container to 128 MiB.
constexpr long max_growth_kib = 96L * 1024;
constexpr timespec restart_delay{.tv_sec = 1, .tv_nsec = 0};

/// False if a signal to stop came first.
bool await_exit(pid_t worker, const sigset_t& signals) {
    int status = 0;
    while (::waitpid(worker, &status, WNOHANG) == 0) {
        if (const int signal = ::sigwaitinfo(&signals, nullptr); signal > 0 && signal != SIGCHLD) {
            ::kill(worker, SIGKILL);
            ::waitpid(worker, nullptr, 0);
            return false;
        }
    }
    spdlog::warn("the worker ended; restarting it wait_status={}", status);
    return true;
}

}  // namespace

void supervise(const std::function<void(bool restarted)>& work) {
    sigset_t stop{};
    ::sigemptyset(&stop);
    ::sigaddset(&stop, SIGTERM);
    ::sigaddset(&stop, SIGINT);
    sigset_t awaited = stop;
    ::sigaddset(&awaited, SIGCHLD);
    ::pthread_sigmask(SIG_BLOCK, &awaited, nullptr);
    const pid_t supervisor = ::getpid();
    for (bool restarted = false;; restarted = true) {
        const pid_t worker = ::fork();
        if (worker == 0) {
            ::pthread_sigmask(SIG_UNBLOCK, &awaited, nullptr);
            ::prctl(PR_SET_PDEATHSIG, SIGKILL);
            if (::getppid() == supervisor) {
                work(restarted);
            }
            std::_Exit(EXIT_FAILURE);
        }
        if ((worker > 0 && !await_exit(worker, awaited)) ||
            ::sigtimedwait(&stop, nullptr, &restart_delay) > 0) {
            return;
        }
    }
}

void check_worker() {
    ::alarm(stall_seconds);
    rusage usage{};
    ::getrusage(RUSAGE_SELF, &usage);
    static const long first_kib = usage.ru_maxrss;
    if (usage.ru_maxrss - first_kib > max_growth_kib) {
        spdlog::warn("the worker uses too much memory resident_kib={}", usage.ru_maxrss);
        std::_Exit(EXIT_FAILURE);
    }
}

}  // namespace scout::listener
