// SPDX-License-Identifier: Apache-2.0
#include "cli/describe/vm_list.h"

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>

namespace scout::cli {
namespace {

Cell targets_cell(const cluster::VmReach* reach) {
    if (reach == nullptr) {
        return {};
    }
    if (reach->verdict() == migration::Verdict::unknown) {
        return {.text = "unknown", .tone = Tone::doubtful};
    }
    return {.text = std::to_string(reach->can), .tone = reach->can > 0 ? Tone::plain : Tone::bad};
}

Cell protection_cell(const cluster::VmProtection* vm) {
    if (vm == nullptr) {
        return {};
    }
    const auto verdict = vm->answer.verdict;
    return {
        .text = std::string{migration::protection_label(vm->answer)},
        .tone = verdict == migration::ProtectionVerdict::guarded && vm->answer.not_against.empty()
                    ? Tone::good
                    : Tone::doubtful};
}

std::string health_detail(const assess::Subject& vm) {
    if (!vm.problems.empty()) {
        return vm.problems.front().summary;
    }
    if (vm.state == assess::State::unknown) {
        return "the input lacks " + vm.missing;
    }
    return vm.status == "running" || vm.node.empty() ? "" : vm.status;
}

}  // namespace

std::vector<std::string> health_headers() {
    return {"HEALTH", "TARGETS", "PROTECTION", "DETAIL"};
}

std::vector<Cell> health_cells(const check::Evaluation& overview, const std::string& vm) {
    const auto* subject = overview.assessment().find(assess::Kind::vm, vm);
    if (subject == nullptr) {
        return {};
    }
    return {{.text = std::string{to_string(subject->state)}, .tone = tone_of(subject->state)},
            targets_cell(overview.targets_of(vm)),
            protection_cell(overview.protection_of(vm)),
            {.text = health_detail(*subject)}};
}

std::string unchecked_columns_text(const check::Evaluation& overview,
                                   const std::vector<GuestLine>& guests) {
    const auto any_running_without = [&guests, &overview](auto lookup) {
        return std::ranges::any_of(guests, [&overview, lookup](const GuestLine& guest) {
            return guest.state == "Running" && (overview.*lookup)(guest.name) == nullptr;
        });
    };
    const bool targets = overview.target_input() != fleet::TargetInput::complete &&
                         any_running_without(&check::Evaluation::targets_of);
    const bool protection =
        overview.protection().vms.empty() && any_running_without(&check::Evaluation::protection_of);
    if (!targets && !protection) {
        return {};
    }
    const auto* one = targets ? "Targets were" : "Protection was";
    return fmt::format("{} not checked, because the input is incomplete.",
                       targets && protection ? "Targets and protection were" : one);
}

}  // namespace scout::cli
