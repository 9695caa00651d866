// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "assess/vm_facts.h"
#include "migration/remedy/messages.h"

// Follows a start to its first unmet step: the pod's creation, scheduling, the kubelet's admission,
// volumes, the network, each init container, the other containers, and the domain.
namespace scout::assess {

struct UnmetStep {
    remedy::Match cause;
    std::vector<std::string> evidence = {};  ///< without warnings of steps that are over
    bool is_reported = false;                ///< a known message names the cause
    bool is_pulling = false;                 ///< the kubelet is pulling an image
    std::string container = {};              ///< whose log says more
    std::string detail = {};                 ///< a sentence about other objects
};

[[nodiscard]] UnmetStep first_unmet_step(const VmFacts& vm);
/// The step at which the earlier attempts failed, from what is left of their pods and VMIs.
[[nodiscard]] UnmetStep step_of_earlier_attempts(const VmFacts& vm);

/// Removes those of the Events that are about a pod's node, volumes or network.
void drop_setup_warnings(const std::vector<const kube::SeenEvent*>& events,
                         std::vector<std::string>& evidence);

/// Names the label or the device's users, which the scheduler's message leaves out.
void name_unmet_demand(const VmFacts& vm, UnmetStep& step);

}  // namespace scout::assess
