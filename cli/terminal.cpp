// SPDX-License-Identifier: Apache-2.0
#include "cli/terminal.h"

#include <cerrno>
#include <charconv>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <filesystem>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include <sys/ioctl.h>
#include <unistd.h>

#include "cli/app.h"
#include "cli/output/progress.h"

namespace scout::cli {
namespace {

constexpr const char* fleet_program = "scoutctl-fleet";

/// A terminal that shows colours, and nobody who asked for none (no-color.org).
bool wants_colour() {
    const auto variable = [](const char* name) {
        const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): one thread yet
        return std::string_view(value == nullptr ? "" : value);
    };
    return ::isatty(STDOUT_FILENO) == 1 && variable("NO_COLOR").empty() &&
           variable("TERM") != "dumb";
}

/// COLUMNS, or the width of the terminal. Piped output has no limit, so a row stays one line.
std::size_t terminal_columns() {
    if (::isatty(STDOUT_FILENO) != 1) {
        return 0;
    }
    const char* variable = std::getenv("COLUMNS");  // NOLINT(concurrency-mt-unsafe): one thread yet
    const std::string_view chosen = variable == nullptr ? "" : variable;
    std::size_t columns = 0;
    std::from_chars(chosen.data(), chosen.data() + chosen.size(), columns);
    if (columns > 0) {
        return columns;
    }
    winsize size{};
    return ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

bool write_out(std::string_view text) {
    return std::fwrite(text.data(), 1, text.size(), stdout) == text.size() &&
           std::fflush(stdout) == 0;
}

void tell(std::string_view line) {
    const auto hidden = Progress::hide();
    std::fprintf(stderr, "%.*s\n", static_cast<int>(line.size()), line.data());
}

}  // namespace

int run_on_terminal(int argc, char** argv, const Clock& clock, OpenFleet open_fleet) {
    try {
        return run(argc, argv,
                   {.colour = wants_colour(),
                    .progress = ::isatty(STDERR_FILENO) == 1,
                    .watched = ::isatty(STDOUT_FILENO) == 1,
                    .columns = terminal_columns(),
                    .open_fleet = std::move(open_fleet),
                    .clock = &clock,
                    .write = write_out,
                    .tell = tell});
    } catch (const std::exception& error) {
        tell(std::string("scoutctl: internal error: ") + error.what());
        return exit_code::error;
    }
}

Result<std::unique_ptr<Fleet>> hand_over(char** argv) {
    std::error_code error;
    const auto self = std::filesystem::read_symlink("/proc/self/exe", error);
    if (error) {
        return fail(Errc::internal, "failed to find the path of scoutctl: " + error.message());
    }
    const auto folder = self.parent_path();
    const auto beside = folder / fleet_program;
    const auto hidden = Progress::hide();
    ::execv(beside.c_str(), argv);
    const std::error_code why(errno, std::generic_category());
    ::execv((folder.parent_path() / "libexec" / "virt-scout" / fleet_program).c_str(), argv);
    return fail(Errc::not_found, "failed to start " + beside.string() +
                                     ", which is needed to query an aggregator: " + why.message() +
                                     "; install it in the same folder as scoutctl");
}

}  // namespace scout::cli
