// SPDX-License-Identifier: Apache-2.0
#include "aggregator/query/move_answers.h"

#include <algorithm>
#include <chrono>
#include <string>

#include "cluster/model/find_vmi.h"

namespace scout::aggregator {
namespace {

/// Agents read every 4 s, and a launcher may take 5 s to answer.
constexpr std::chrono::seconds good_for{15};

std::string why_unknown(const Registry* registry, const Node* node) {
    if (registry == nullptr) {
        return "agents report to another aggregator replica";
    }
    if (node == nullptr || node->kind != NodeKind::agent) {
        return "no agent reports from the VM's node";
    }
    if (node->freshness != Freshness::fresh) {
        return "the agent on the VM's node has stopped reporting";
    }
    return "the agent on the VM's node reports no running migration for it";
}

}  // namespace

cluster::RunningMove move_of(const kube::Vmi& vmi, const Registry* registry, SteadyTime now) {
    cluster::RunningMove out;
    out.vmi = cluster::full_name(vmi.meta);
    const auto* node = registry == nullptr ? nullptr : registry->find(vmi.node.view());
    if (node != nullptr && now - node->moves.at < good_for) {
        const auto& jobs = node->moves.jobs;
        const auto job = std::find_if(jobs.begin(), jobs.end(), [&vmi](const auto& one) {
            return one.vmi_uid == vmi.meta.uid;
        });
        if (job != jobs.end()) {
            out.job = *job;
            out.age = std::chrono::floor<std::chrono::milliseconds>(now - node->moves.at);
            return out;
        }
    }
    out.why = why_unknown(registry, node);
    return out;
}

}  // namespace scout::aggregator
