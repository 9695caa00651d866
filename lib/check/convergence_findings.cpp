// SPDX-License-Identifier: Apache-2.0
#include <string>

#include "assess/codes.h"
#include "check/evaluation.h"
#include "check/findings.h"
#include "migration/remedy/advice.h"
#include "rehearsal/durations.h"

namespace scout::check {

void find_not_converging(const Evaluation& input, Findings& out) {
    const auto* effect = input.drain().evicts_vms ? "which would keep a drain from moving it."
                                                  : "and the upgrade would then switch the VM off.";
    for (const auto& vm : input.drain().not_converging) {
        const auto* cause = vm.basis == rehearsal::Basis::own ? "timed-out" : "dirty-rate";
        out.add_vm({.code = vm.certain ? Code::will_not_converge : Code::drain_may_block,
                    .cause = vm.certain ? cause : "may-not-converge",
                    .summary = "a migration that is expected to time out",
                    .text = std::string{"The VM's migration "} + (vm.certain ? "would" : "may") +
                            " time out under its policy, " + effect,
                    .evidence = {vm.reason},
                    .root = out.roots().lost_node_of(vm.vmi),
                    .advice = remedy::advice_of(vm)},
                   vm.vmi);
    }
}

}  // namespace scout::check
