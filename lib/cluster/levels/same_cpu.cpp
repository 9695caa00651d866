// SPDX-License-Identifier: Apache-2.0
#include "cluster/levels/same_cpu.h"

#include <algorithm>
#include <string>
#include <vector>

#include "cluster/model/name_list.h"
#include "migration/core/feature_set.h"
#include "migration/core/verdict.h"
#include "migration/cpu/guest.h"
#include "migration/labels/stock_gate.h"
#include "migration/placement/comparison.h"

namespace scout::cluster {
namespace {

constexpr const char* passthrough_key = "host-passthrough";

bool has_only_key(const migration::Reason& reason, const char* key) {
    return reason.keys.size() == 1 && reason.keys.front() == key;
}

bool is_of_cpu_truth(const migration::Reason& reason) {
    return reason.layer == migration::Layer::truth;
}

}  // namespace

std::string cpu_identity(const migration::StockNode& node) {
    if (node.host_models.size() != 1 || node.features.empty()) {
        return {};
    }
    return node.arch + ";" + node.host_models.front() + ";" + migration::join(node.vendors) + ";" +
           migration::join(node.required) + ";" + migration::join(node.features);
}

bool needs_same_cpu(const migration::Comparison& answer) {
    return answer.truth == migration::Verdict::unknown &&
           std::ranges::all_of(answer.reasons, [](const migration::Reason& reason) {
               return !is_of_cpu_truth(reason) || has_only_key(reason, passthrough_key) ||
                      has_only_key(reason, "qemu");
           });
}

bool compare_with_source(const migration::GuestCpu& guest, const migration::StockNode& source,
                         const migration::StockNode& target, migration::Comparison& answer) {
    const auto own = cpu_identity(source);
    if (own.empty()) {
        return false;
    }
    if (own == cpu_identity(target) && guest.lost.empty() && guest.doubt.empty()) {
        std::erase_if(answer.reasons, is_of_cpu_truth);
        answer.truth = migration::Verdict::can;
        answer.verdict = answer.gate;
        return true;
    }
    const auto lacking = migration::subtract(source.features, target.features);
    if (guest.mode == migration::CpuMode::host_passthrough && !lacking.empty()) {
        answer.reasons.insert(
            std::ranges::find_if(answer.reasons, is_of_cpu_truth),
            {.code = migration::ReasonCode::feature,
             .layer = migration::Layer::truth,
             .text = "the host-passthrough guest may crash there, because the node lacks CPU "
                     "features of the VM's node: " +
                     first_names(lacking),
             .keys = {passthrough_key}});
        answer.verdict = answer.truth = migration::Verdict::cannot;
    }
    return false;
}

bool endangers_guest(const migration::Comparison& answer) {
    return std::ranges::any_of(answer.reasons, [](const migration::Reason& reason) {
        return reason.code == migration::ReasonCode::feature &&
               has_only_key(reason, passthrough_key);
    });
}

}  // namespace scout::cluster
