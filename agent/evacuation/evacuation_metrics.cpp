// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/evacuation_metrics.h"

#include <prometheus/counter.h>
#include <prometheus/family.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>

namespace scout::agent {
namespace {

using migration::EvacuationState;

constexpr std::array<const char*, 3> outcomes{"allowed", "vetoed", "not-understood"};

prometheus::Counter& end_counter(prometheus::Family<prometheus::Counter>& ends,
                                 EvacuationState outcome, migration::EvacuationWhy why) {
    return ends.Add({{"outcome", std::string{migration::to_string(outcome)}},
                     {"reason", std::string{migration::to_string(why)}}});
}

/// Prometheus sees the first increase only if the counter was 0 before.
void start_at_zero(prometheus::Family<prometheus::Counter>& ends) {
    using Why = migration::EvacuationWhy;
    end_counter(ends, EvacuationState::moved, Why::moved);
    for (const auto why : {Why::deleted, Why::stopped, Why::unwanted, Why::too_late, Why::too_many,
                           Why::leaderless, Why::failed, Why::slow_abort}) {
        end_counter(ends, EvacuationState::released, why);
    }
}

}  // namespace

EvacuationMetrics::EvacuationMetrics(prometheus::Registry& registry)
    : ends_(prometheus::BuildCounter()
                .Name("virt_scout_agent_evacuations_ended_total")
                .Help("Launcher pods that were asked to stop, by VM outcome.")
                .Register(registry)),
      seconds_(prometheus::BuildHistogram()
                   .Name("virt_scout_agent_hook_seconds")
                   .Help("How long virt-handler waited for a response.")
                   .Register(registry)
                   .Add({}, prometheus::Histogram::BucketBoundaries{0.0001, 0.0005, 0.001, 0.005,
                                                                    0.02, 0.1, 0.5, 2})),
      aborts_(prometheus::BuildHistogram()
                  .Name("virt_scout_agent_migration_abort_seconds")
                  .Help("How long migrations kept running after they were cancelled to let the "
                        "guest shut down.")
                  .Register(registry)
                  .Add({}, prometheus::Histogram::BucketBoundaries{1, 2, 3, 5, 8, 12, 20, 30})),
      power_buttons_(
          prometheus::BuildCounter()
              .Name("virt_scout_agent_power_button_presses_total")
              .Help("Times that the agent asked a guest to shut down in place of virt-handler.")
              .Register(registry)
              .Add({})) {
    start_at_zero(ends_);
    auto& states = prometheus::BuildGauge()
                       .Name("virt_scout_agent_evacuations")
                       .Help("Launcher pods on this node that were asked to stop, by state.")
                       .Register(registry);
    for (std::size_t i = 0; i < states_.size(); ++i) {
        const auto state = static_cast<EvacuationState>(i);
        states_[i] = &states.Add({{"state", std::string{migration::to_string(state)}}});
    }
    auto& calls = prometheus::BuildCounter()
                      .Name("virt_scout_agent_hook_calls_total")
                      .Help("Node hook calls from virt-handler, by response.")
                      .Register(registry);
    for (std::size_t i = 0; i < calls_.size(); ++i) {
        calls_[i] = &calls.Add({{"answer", outcomes[i]}});
    }
}

void EvacuationMetrics::set(const ByState& count) {
    for (std::size_t i = 0; i < count.size(); ++i) {
        states_[i]->Set(count[i]);
    }
}

void EvacuationMetrics::ended(EvacuationState outcome, migration::EvacuationWhy why) {
    end_counter(ends_, outcome, why).Increment();
}

void EvacuationMetrics::aborted(std::chrono::duration<double> took) {
    aborts_.Observe(took.count());
}

void EvacuationMetrics::pressed_power_button() {
    power_buttons_.Increment();
}

void EvacuationMetrics::called(HookOutcome outcome, std::chrono::duration<double> took) {
    calls_[static_cast<std::size_t>(outcome)]->Increment();
    seconds_.Observe(took.count());
}

}  // namespace scout::agent
