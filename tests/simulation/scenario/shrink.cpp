// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/shrink.h"

#include <chrono>
#include <cstddef>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <boost/describe.hpp>
#include <boost/mp11/algorithm.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace scout::simulation {

BOOST_DESCRIBE_STRUCT(VmSpec, (),
                      (name, node, prestop, grace, migratable, schedulable, memory_mib, dirty_mib_s,
                       shutdown_time, target_start_time, prepare_time, copy_time,
                       converged_copy_time, final_copy_time, failing_copies, failure_time,
                       earlier_failures, post_copy_after, abort_time, report_time, source_exit_time,
                       failed_target_time, undefine_time, descending_pod_uids))
BOOST_DESCRIBE_STRUCT(ClusterSpec, (),
                      (slots_per_node, plugins, controller_lag, folder_removal_time,
                       fills_slots_at_once, cache_lag, version))
BOOST_DESCRIBE_STRUCT(Step, (), (action, vm, after, of, occurrence, delay, lasts, reset))
BOOST_DESCRIBE_STRUCT(Phase, (), (vms, steps, eviction_grace))
BOOST_DESCRIBE_STRUCT(Scenario, (),
                      (seed, cluster, escalation, latency, watch_lag, faults, quiet, must_survive,
                       install))

namespace {

template <class T>
using Members = boost::describe::describe_members<T, boost::describe::mod_public>;

template <class T>
std::string literal_of(const T& value) {
    std::vector<std::string> parts;
    if constexpr (std::is_same_v<T, std::string>) {
        return '"' + value + '"';
    } else if constexpr (std::is_enum_v<T>) {
        return boost::describe::enum_to_string(value, "?");
    } else if constexpr (std::is_arithmetic_v<T>) {
        return fmt::to_string(value);
    } else if constexpr (std::is_convertible_v<T, Duration>) {
        const auto ms = Duration{value}.count();
        return ms % 1000 == 0 ? fmt::format("{}s", ms / 1000) : fmt::format("{}ms", ms);
    } else if constexpr (requires { value.has_value(); }) {
        return value ? literal_of(*value) : "{}";
    } else if constexpr (requires { value.begin(); }) {
        for (const auto& element : value) {
            parts.push_back(literal_of(element));
        }
    } else {
        boost::mp11::mp_for_each<Members<T>>([&value, &parts](auto member) {
            const auto text = literal_of(value.*member.pointer);
            if (text == "evict" || text != literal_of(T{}.*member.pointer)) {
                parts.push_back(fmt::format(".{} = {}", member.name, text));
            }
        });
    }
    return fmt::format("{{{}}}", fmt::join(parts, ", "));
}

struct Shrinker {
    Scenario scenario;
    std::function<bool(const Scenario&)> fails;

    /// `part` belongs to the scenario.
    template <class T>
    void try_value(T& part, T simpler) {
        if (literal_of(part) != literal_of(simpler)) {
            std::swap(part, simpler);
            if (!fails(scenario)) {
                part = std::move(simpler);
            }
        }
    }

    template <class T>
    void simplify_members(T& object, const T& plain) {
        boost::mp11::mp_for_each<Members<T>>([this, &object, &plain](auto member) {
            auto& value = object.*member.pointer;
            this->try_value(value, plain.*member.pointer);
            if constexpr (std::is_same_v<decltype(value), Duration&>) {
                if (value > std::chrono::seconds{1}) {
                    this->try_value(value,
                                    Duration{std::chrono::round<std::chrono::seconds>(value)});
                }
            }
        });
    }

    void remove_parts(Phase& phase) {
        for (const auto vms = phase.vms; const auto& vm : vms) {
            auto less = phase;
            std::erase_if(less.vms, [&vm](const auto& each) { return each.name == vm.name; });
            std::erase_if(less.steps, [&vm](const auto& each) { return each.vm == vm.name; });
            try_value(phase, less);
        }
        for (auto i = std::ssize(phase.steps); i-- > 0;) {
            auto less = phase.steps;
            less.erase(less.begin() + i);
            try_value(phase.steps, less);
        }
    }
};

}  // namespace

Scenario shrink(Scenario scenario, const std::function<bool(const Scenario&)>& fails) {
    Shrinker shrinker{.scenario = std::move(scenario), .fails = fails};
    auto& small = shrinker.scenario;
    shrinker.simplify_members(small, {.install = small.install});
    shrinker.remove_parts(small.faults);
    shrinker.remove_parts(small.quiet);
    shrinker.simplify_members(small.cluster, {});
    for (auto* const phase : {&small.faults, &small.quiet}) {
        for (auto& vm : phase->vms) {
            shrinker.simplify_members(vm, {.name = vm.name, .node = vm.node});
        }
        for (auto& step : phase->steps) {
            auto plain = step;
            plain.reset = false;
            shrinker.simplify_members(step, plain);
        }
    }
    return small;
}

std::string to_literal(const Scenario& scenario) {
    return literal_of(scenario);
}

}  // namespace scout::simulation
