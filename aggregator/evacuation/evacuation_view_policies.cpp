// SPDX-License-Identifier: Apache-2.0
// Policies of single moves among those of the cluster.
#include <utility>

#include "aggregator/evacuation/evacuation_view.h"
#include "aggregator/runtime/policies.h"
#include "cluster/model/node_state.h"
#include "cluster/policy/migration_numbers.h"

namespace scout::aggregator {

/// Of the VMI and of those that a policy with all its labels could be for as well: others of its
/// namespace and node.
migration::ChosenVmi EvacuationView::chosen(const kube::Vmi& vmi, const kube::Labels& space) const {
    migration::ChosenVmi chosen{.labels = cluster::plain_labels(vmi.labels),
                                .space = cluster::plain_labels(space),
                                .others = {}};
    sources_.vmis.each([&chosen, &vmi](const auto& other) {
        if (cluster::may_share_policy(vmi, *other)) {
            chosen.others.push_back(cluster::plain_labels(other->labels));
        }
    });
    return chosen;
}

Result<cluster::MovePolicy> EvacuationView::move_policy(const NamedEvacuation& named,
                                                        migration::Escalation escalation) const {
    const auto seen = vmi(named);
    const auto space = sources_.namespaces.find({}, named.space);
    if (!seen || !space || !sources_.policies.readable()) {
        return fail(
            Errc::unavailable,
            "the VMI, its namespace or the migration policies were not found in the API server");
    }
    if (const auto& last = seen->migration; last && last->is_under_way()) {
        return fail(Errc::refused,
                    "a migration of this VMI was already handed off and keeps the policies that "
                    "applied then");
    }
    // One of an earlier move of it goes before the new one is made.
    const auto policies = lasting_policies_of(sources_.policies);
    auto policy = migration::policy_of_one(policies, chosen(*seen, space->labels), escalation);
    if (!policy) {
        return fail(std::move(policy.error()));
    }
    return cluster::MovePolicy{.escalation = escalation,
                               .selectors = std::move(policy->selectors),
                               .based_on = std::move(policy->based_on)};
}

std::vector<EvacuationView::MoveWithPolicy> EvacuationView::moves_with_policy() const {
    std::vector<MoveWithPolicy> all;
    sources_.policies.each([&all](const auto& policy) {
        if (cluster::is_move_policy(*policy)) {
            all.push_back({.vmi_uid = policy->move_of, .policy_uid = policy->meta.uid});
        }
    });
    return all;
}

bool EvacuationView::has_left(const NamedEvacuation& named, std::string_view node) const {
    const auto seen = vmi(named);
    return sources_.vmis.readable() && (!seen || seen->node != node);
}

}  // namespace scout::aggregator
