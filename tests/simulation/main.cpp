// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <exception>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "base/text/number.h"
#include "simulation/interference/play_interference.h"
#include "simulation/scenario/play.h"
#include "simulation/scenario/random_scenario.h"
#include "simulation/scenario/shrink.h"

namespace scout::simulation {
namespace {

constexpr const char* usage =
    R"(usage: evacuation_simulation [FLAG] COMMAND SEED [LAST_SEED]
  run      print each failing seed, the coverage and the rate
  digests  print the digest of each seed's trace
  trace    print the scenario, its trace and the programs' logs
  shrink   like trace, for a smaller scenario that fails in the same way
--interference plays another series of seeds, which cannot be shrunk.
--older plays the Plugin and 0.9.0's hook, which can lose guests. --as-released also keeps its reserve.
The exit code is 1 if a seed fails.
)";

struct Flags {
    bool interference = false;
    Install install = Install::current;
};

Scenario shrink_failure(const Scenario& scenario) {
    const auto original = play(scenario).violation;
    return shrink(scenario, [&original](const Scenario& smaller) {
        const auto found = play(smaller).violation;
        return original && found && found->text == original->text;
    });
}

Outcome play_seed(std::string_view command, Flags flags, std::uint64_t seed) {
    const bool with_trace = command == "trace" || command == "shrink";
    if (flags.interference) {
        return play_interference(seed, flags.install, with_trace);
    }
    auto scenario = random_scenario(seed, flags.install);
    if (command == "shrink") {
        scenario = shrink_failure(scenario);
    }
    auto outcome = play(scenario, with_trace);
    if (with_trace) {
        outcome.trace += to_literal(scenario) + "\n";
    }
    return outcome;
}

/// Returns whether the seed passes.
bool run_seed(std::string_view command, Flags flags, std::uint64_t seed, Coverage& coverage) try {
    const auto outcome = play_seed(command, flags, seed);
    fmt::print("{}", outcome.trace);
    if (command == "digests") {
        fmt::print("{} {:016x}\n", seed, outcome.digest);
    }
    if (outcome.violation) {
        fmt::print("seed {} violates {}\n", seed, to_string(*outcome.violation));
    }
    for (const auto& [name, count] : outcome.coverage) {
        coverage[name] += count;
    }
    return !outcome.violation;
} catch (const std::exception& error) {
    fmt::print("seed {} throws: {}\n", seed, error.what());
    return false;
}

int run_seeds(std::string_view command, Flags flags, std::uint64_t first, std::uint64_t count) {
    Coverage coverage;
    std::uint64_t failed = 0;
    for (std::uint64_t i = 0; i < count; ++i) {
        failed += run_seed(command, flags, first + i, coverage) ? 0 : 1;
        static_cast<void>(std::fflush(stdout));
    }
    if (command == "run") {
        for (const auto& [name, times] : coverage) {
            fmt::print("{:>10} {}\n", times, name);
        }
        const auto seconds = static_cast<double>(std::clock()) / CLOCKS_PER_SEC;
        fmt::print("{} of {} seeds failed; {:.1f} s of CPU, {:.0f} evacuations a second\n", failed,
                   count, seconds, static_cast<double>(coverage["stop_began"]) / seconds);
    }
    return failed == 0 ? 0 : 1;
}

}  // namespace
}  // namespace scout::simulation

int main(int argc, char** argv) try {
    std::vector<std::string_view> words(argv + 1, argv + argc);
    using scout::simulation::Install;
    scout::simulation::Flags flags{.interference = std::erase(words, "--interference") > 0};
    flags.install = std::erase(words, "--older") > 0 ? Install::upgraded : flags.install;
    flags.install = std::erase(words, "--as-released") > 0 ? Install::as_released : flags.install;
    std::erase(words, "--known-limits");  // No seed avoids a fault.
    const auto commands = {"run", "digests", "trace", "shrink"};
    if ((words.size() == 2 || words.size() == 3) && std::ranges::count(commands, words[0]) > 0) {
        const auto first = scout::whole_number(words[1]);
        const auto last = scout::whole_number(words.back());
        if (first && last && *first <= *last) {
            return scout::simulation::run_seeds(words[0], flags, *first,
                                                scout::saturated_sum(*last - *first, 1));
        }
    }
    static_cast<void>(std::fputs(scout::simulation::usage, stderr));
    return 2;
} catch (const std::exception& error) {
    static_cast<void>(std::fputs(error.what(), stderr));
    return 2;
}
