// SPDX-License-Identifier: Apache-2.0
#include "cli/drain/processes.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <random>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/crypto/digest.h"
#include "base/os/files.h"
#include "base/result.h"
#include "drain/record.h"

namespace scout::cli {
namespace {

std::atomic<bool>& interrupt_flag() {
    static std::atomic<bool> flag = false;
    return flag;
}

/// Empty if it cannot be told.
std::string machine_digest() {
    constexpr std::size_t digits = 16;
    std::error_code error;
    const auto pids = std::filesystem::read_symlink("/proc/self/ns/pid", error);
    const auto boot = read_file("/proc/sys/kernel/random/boot_id");
    return error || !boot ? std::string{} : sha256_hex(*boot + pids.string()).substr(0, digits);
}

/// Runs the words with these descriptors as its standard input, output and error.
Result<std::int64_t> spawn_process(std::vector<std::string> words,
                                   const std::array<int, 3>& streams) {
    posix_spawn_file_actions_t files;
    ::posix_spawn_file_actions_init(&files);
    for (int target = 0; const int stream : streams) {
        if (stream != target) {
            ::posix_spawn_file_actions_adddup2(&files, stream, target);
        }
        ++target;
    }
    ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    sigset_t defaults;
    sigemptyset(&defaults);
    sigaddset(&defaults, SIGPIPE);
    ::posix_spawnattr_setsigdefault(&attributes, &defaults);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGDEF);
    std::vector<char*> argv(words.size() + 1);
    std::ranges::transform(words, argv.begin(), [](std::string& word) { return word.data(); });
    pid_t pid = 0;
    const int error = ::posix_spawn(&pid, argv.front(), &files, &attributes, argv.data(), environ);
    ::posix_spawnattr_destroy(&attributes);
    ::posix_spawn_file_actions_destroy(&files);
    if (error != 0) {
        return fail(Errc::unavailable,
                    "failed to start the command: " + std::generic_category().message(error));
    }
    return pid;
}

/// For a pipe, a descriptor whose data goes there while it has a reader, and is discarded later.
/// A process of its own relays the data, because the command can outlive this one.
int relayed(int stream) {
    struct stat status{};
    std::array<int, 2> ends{};
    if (::fstat(stream, &status) != 0 || !(S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode)) ||
        ::pipe2(ends.data(), O_CLOEXEC) != 0) {
        return stream;
    }
    const auto relay = spawn_process(
        {"/bin/sh", "-c",
         "trap '' INT TERM HUP; exec 2>/dev/null; command -p cat; while read -r _; do :; done"},
        {ends[0], stream, STDERR_FILENO});
    ::close(ends[0]);
    if (!relay) {
        ::close(ends[1]);
    }
    return relay ? ends[1] : stream;
}

}  // namespace

void survive_closed_pipes() {
    static_cast<void>(std::signal(SIGPIPE, SIG_IGN));
}

drain::Holder this_holder() {
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    std::random_device random;
    return {.id = fmt::format("{:08x}{:08x}", random(), random()),
            .host = host.data(),
            .machine = machine_digest(),
            .pid = ::getpid()};
}

bool is_process_alive(std::int64_t pid) {
    // The state follows the name, which is in parentheses.
    const auto stat = read_file(fmt::format("/proc/{}/stat", pid));
    if (!stat) {
        // /proc may hide the processes of other users.
        return pid > 0 && (::kill(static_cast<pid_t>(pid), 0) == 0 || errno == EPERM);
    }
    const auto end = stat->rfind(") ");
    return end == std::string::npos || stat->compare(end + 2, 1, "Z") != 0;
}

void catch_interrupts() {
    interrupt_flag() = false;
    struct sigaction action{};
    action.sa_handler = [](int /*signal*/) { interrupt_flag() = true; };
    action.sa_flags = static_cast<int>(SA_RESETHAND | SA_RESTART);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
        // nohup has asked for the signal to be ignored.
        if (struct sigaction old{};
            ::sigaction(signal, nullptr, &old) == 0 && old.sa_handler != SIG_IGN) {
            ::sigaction(signal, &action, nullptr);
        }
    }
}

bool is_interrupted() {
    return interrupt_flag();
}

Result<std::int64_t> start_command(const std::string& command, const std::string& node,
                                   bool writes_to_stderr) {
    static const int errors = relayed(STDERR_FILENO);
    static const int output = writes_to_stderr ? errors : relayed(STDOUT_FILENO);
    return spawn_process({"/usr/bin/env", "SCOUT_NODE=" + node, "/bin/sh", "-c", command},
                         {STDIN_FILENO, output, errors});
}

std::optional<int> command_exit_code(std::int64_t pid) {
    constexpr int signal_base = 128;
    int status = 0;
    const auto ended = ::waitpid(static_cast<pid_t>(pid), &status, WNOHANG);
    if (ended == 0) {
        return std::nullopt;
    }
    if (ended < 0) {
        return 1;
    }
    return WIFEXITED(status) ? WEXITSTATUS(status) : signal_base + WTERMSIG(status);
}

}  // namespace scout::cli
