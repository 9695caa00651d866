// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/pod_checks.h"

#include <algorithm>

#include "migration/scheduler/node_filters.h"

namespace scout::rehearsal {
namespace {

Fit fit_with(Fit fit, const scheduling::Findings& findings) {
    for (const auto& finding : findings) {
        fit = std::max(fit, finding.verdict == migration::Verdict::cannot ? Fit::no : Fit::unknown);
    }
    return fit;
}

}  // namespace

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
    check_unranked(node, out);
    return out;
}

void PodChecks::check_unranked(std::size_t node, scheduling::Findings& out) {
    const auto& placed = state_.nodes()[node];
    const auto& pod = *workload_.next;
    spread_.judge(*placed.node, out);
    affinity_.judge(*placed.node, out);
    if (const auto issue = state_.disks().objection(workload_, state_.model().node_name(node))) {
        if (issue->verdict == migration::Verdict::cannot) {
            scheduling::refuse(out, migration::ReasonCode::volume, issue_text(*issue),
                               {issue->code});
        } else {
            scheduling::leave_open(out, issue_text(*issue), {issue->code});
        }
    }
    if (state_.is_near_volume_limit(node, pod)) {
        (volumes_ ? *volumes_ : volumes_.emplace(state_.model().cluster(), state_.nodes(), pod))
            .judge(placed, out);
    }
}

Fit PodChecks::fit(std::size_t node) {
    const auto fit = state_.fit_alone(workload_, node);
    return fit == Fit::no ? fit : fit_with(fit, check(node));
}

Fit PodChecks::fit_of_ranked(std::size_t node) {
    scheduling::Findings findings;
    check_unranked(node, findings);
    return fit_with(state_.fit_alone(workload_, node), findings);
}

void PodChecks::add_domains(std::vector<scheduling::Domain>& out) const {
    affinity_.add_domains(out);
    spread_.add_domains(out);
}

}  // namespace scout::rehearsal
