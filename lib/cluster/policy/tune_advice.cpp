// SPDX-License-Identifier: Apache-2.0
#include "cluster/policy/tune_advice.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/node_state.h"
#include "kube/kubevirt/vmi.h"
#include "migration/core/quantity.h"
#include "migration/policy/convergence.h"
#include "migration/policy/copy_speed.h"
#include "migration/policy/escalation.h"
#include "migration/policy/migration_settings.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {
namespace {

struct TuneCandidate {
    migration::MigrationSettings settings;
    TuneAdvice advice;
};

/// The least disruptive comes first.
std::vector<TuneCandidate> tune_candidates(const migration::MigrationSettings& settings,
                                           std::uint64_t link, bool supports_post_copy) {
    std::vector<TuneCandidate> out;
    const auto add = [&out, &settings](std::string flags, const char* fix) -> auto& {
        out.push_back({.settings = settings, .advice = {.flags = std::move(flags), .fix = fix}});
        return out.back().settings;
    };
    for (auto mib = migration::bandwidth_limit(settings.bandwidth).value_or(0);
         mib > 0 && mib < (link >> 20U); mib *= 2) {
        add(fmt::format("--bandwidth {}Mi", 2 * mib), "raise the bandwidth limit").bandwidth =
            migration::Quantity{mib << 21U};
    }
    const auto longer = 4 * settings.completion_per_gib;
    add(fmt::format("--completion-timeout {}", longer.count()), "raise the completion timeout")
        .completion_per_gib = longer;
    add("--auto-converge", "allow auto-converge, which slows the guest down while it migrates")
        .allow_auto_converge = true;
    auto& both = add(fmt::format("--auto-converge --completion-timeout {}", longer.count()),
                     "allow auto-converge, which slows the guest down, and give it more time");
    both.allow_auto_converge = true;
    both.completion_per_gib = longer;
    if (supports_post_copy) {
        auto& post_copy = add("--post-copy --workload-disruption", "allow post-copy");
        post_copy.allow_post_copy = post_copy.allow_workload_disruption = true;
        out.back().advice.post_copy = true;
    }
    add("--workload-disruption", "allow KubeVirt to pause the guest until the copy is complete")
        .allow_workload_disruption = true;
    return out;
}

migration::Labels selectable_labels(const kube::Vmi& vmi) {
    auto labels = migration::lasting_labels(plain_labels(vmi.labels));
    labels.erase("kubevirt.io/nodeName");
    return labels;
}

}  // namespace

TuneAdvice advise_tune(migration::MigrationLoad load, const migration::MigrationSettings& settings,
                       const kube::Vmi& vmi) {
    load.dirty_rate.likely = load.dirty_rate.most;
    const bool supports_post_copy = !vmi.holds_devices && !vmi.shares_files;
    for (auto& each : tune_candidates(settings, load.bandwidth.likely, supports_post_copy)) {
        if (each.settings != settings &&
            migration::forecast(load, each.settings).expected.moved()) {
            return std::move(each.advice);
        }
    }
    return {.flags = {}, .fix = "reduce the guest's load"};
}

std::uint64_t dirty_rate_of_timeout(std::uint64_t link,
                                    const migration::MigrationSettings& settings) {
    auto rate = link;
    if (const auto limit = migration::bandwidth_limit(settings.bandwidth);
        limit && *limit < (rate >> 20U)) {
        rate = (*limit << 20U) + migration::limit_overshoot;
    }
    // Auto-converge leaves a guest a hundredth of its CPU time.
    return settings.allow_auto_converge ? 200 * rate : rate + (rate / 2);
}

TuneCommands::TuneCommands(const std::vector<kube::Vmi>& vmis) {
    for (const auto& vmi : vmis) {
        ++counts_[{vmi.meta.space.view(), "", ""}];
        for (const auto& [key, value] : selectable_labels(vmi)) {
            ++counts_[{vmi.meta.space.view(), key, value}];
        }
    }
}

remedy::Remedy TuneCommands::of(const kube::Vmi& vmi, const TuneAdvice& advice) const {
    if (advice.flags.empty()) {
        return {.text = advice.fix, .alternatives = {remedy::or_stop(full_name(vmi.meta))}};
    }
    const auto space = vmi.meta.space.view();
    bool is_unique = counts_.at({space, "", ""}) == 1;
    std::string selector;
    for (const auto& [key, value] : selectable_labels(vmi)) {
        is_unique = is_unique || counts_.at({space, key, value}) == 1;
        selector += fmt::format("{}{}={}", selector.empty() ? "" : ",", key, value);
    }
    const auto vms = is_unique ? shell_word(full_name(vmi.meta))
                               : "-n " + shell_word(space) +
                                     (selector.empty() ? "" : " -l " + shell_word(selector));
    const auto* caveat =
        is_unique ? "" : "; the VM has no unique label, so other VMs may be tuned too";
    return {.text = advice.fix + caveat,
            .actions = {remedy::Tune{.vm = full_name(vmi.meta),
                                     .arguments = fmt::format("{} --for 4h {}", vms, advice.flags),
                                     .post_copy = advice.post_copy}}};
}

}  // namespace scout::cluster
