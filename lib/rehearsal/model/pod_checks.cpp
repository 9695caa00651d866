// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/pod_checks.h"

#include <algorithm>

#include "migration/scheduler/node_filters.h"

namespace scout::rehearsal {

PodChecks::PodChecks(const State& state, std::size_t workload)
    : state_(state),
      workload_(state.model().workloads()[workload]),
      affinity_(state.model().cluster(), state.pods(), state.unreadable_terms(), *workload_.next),
      spread_(state.topologies(), state.pods(), *workload_.next) {}

scheduling::Findings PodChecks::check(std::size_t node) {
    const auto& placed = state_.nodes()[node];
    const auto& pod = *workload_.next;
    scheduling::Findings out;
    scheduling::judge_resources(pod, placed, out);
    scheduling::judge_ports(pod, placed, out);
    spread_.judge(*placed.node, out);
    affinity_.judge(*placed.node, out);
    if (state_.is_near_volume_limit(node, pod)) {
        (volumes_ ? *volumes_ : volumes_.emplace(state_.model().cluster(), state_.nodes(), pod))
            .judge(placed, out);
    }
    return out;
}

Fit PodChecks::fit(std::size_t node) {
    auto fit = state_.fit_alone(workload_, node);
    if (fit == Fit::no) {
        return fit;
    }
    for (const auto& finding : check(node)) {
        fit = std::max(fit, finding.verdict == migration::Verdict::cannot ? Fit::no : Fit::unknown);
    }
    return fit;
}

void PodChecks::add_domains(std::vector<scheduling::Domain>& out) const {
    affinity_.add_domains(out);
    spread_.add_domains(out);
}

}  // namespace scout::rehearsal
