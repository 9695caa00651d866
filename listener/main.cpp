// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <optional>
#include <string_view>
#include <vector>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <fmt/core.h>
#include <malloc.h>
#include <sys/resource.h>

#include "base/logging.h"
#include "base/text/duration.h"
#include "base/version.h"
#include "listener/listener.h"
#include "listener/supervisor.h"

namespace scout::listener {
namespace {

constexpr int exit_usage = 2;
constexpr std::string_view help_text =
    R"(Passes the domain events of each launcher's libvirt to virt-scout-agent. Run it as user 107.
Usage: virt-scout-listener --agent-socket=PATH [--poll-interval=TIME]

Options:
  --agent-socket=PATH   the agent's events-socket
  --poll-interval=TIME  how often each VM is checked for a disk copy; at least 100ms (default: 10s)
  --version             print the version
  -h, --help            print this help
)";

std::optional<Options> parse_options(const std::vector<std::string_view>& arguments) {
    Options options;
    for (const auto argument : arguments) {
        const auto value = argument.substr(argument.find('=') + 1);
        if (argument.starts_with("--agent-socket=")) {
            options.agent_socket = value;
        } else if (argument.starts_with("--poll-interval=")) {
            options.poll_interval = parse_duration(value).value_or(std::chrono::milliseconds{0});
        } else {
            return std::nullopt;
        }
    }
    if (options.agent_socket.empty() || options.poll_interval < std::chrono::milliseconds{100}) {
        return std::nullopt;
    }
    return options;
}

void prepare_process() {
    static_cast<void>(std::signal(SIGPIPE, SIG_IGN));  // libvirt writes without MSG_NOSIGNAL
    // NOLINTNEXTLINE(concurrency-mt-unsafe): no thread has started
    ::mallopt(M_ARENA_MAX, 1);  // the threads are many, and mostly idle
    rlimit files{};             // each launcher takes five
    if (::getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        ::setrlimit(RLIMIT_NOFILE, &files);
    }
    static_cast<void>(set_up_logging({}));
}

[[noreturn]] void work(const Options& options, bool restarted) {
    const SystemClock clock;
    asio::io_context loop{1};
    const auto keep_running = asio::make_work_guard(loop);
    Listener listener(options, loop.get_executor(), clock);
    if (restarted) {
        listener.publish({.at = clock.wall(), .kind = migration::DomainEventKind::gap});
    }
    for (;;) {
        check_worker();
        listener.tick();
        loop.run_for(Listener::tick_interval);
    }
}

int run(const std::vector<std::string_view>& arguments) {
    const auto only = arguments.size() == 1 ? arguments.front() : "";
    if (only == "--version") {
        fmt::print("virt-scout-listener {} (commit {})\n", version, commit);
    } else if (only == "--help" || only == "-h") {
        fmt::print("{}", help_text);
    } else if (const auto options = parse_options(arguments)) {
        prepare_process();
        supervise([valid = *options](bool restarted) { work(valid, restarted); });
    } else {
        fmt::print(stderr, "virt-scout-listener: an option is missing or invalid.\n\n{}",
                   help_text);
        return exit_usage;
    }
    return EXIT_SUCCESS;
}

}  // namespace
}  // namespace scout::listener

int main(int argc, char** argv) {
    try {
        return scout::listener::run({argv + 1, argv + argc});
    } catch (const std::exception& error) {
        std::fprintf(stderr, "virt-scout-listener: %s\n", error.what());
        return EXIT_FAILURE;
    }
}
