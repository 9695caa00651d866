// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "kube/json/json.h"
#include "kube/kubevirt/records.h"

// Shared by the decoders that tell what became of pods.

namespace scout::kube {

/// One of spec.containers.
struct ContainerSpec {
    SharedText name;
    SharedText memory_limit;
};
[[nodiscard]] Status read_json(JsonValue value, ContainerSpec& target);

/// One of status.containerStatuses.
struct ContainerStatus {
    ContainerRecord record;
    SharedText image_id;
};
[[nodiscard]] Status read_json(JsonValue value, ContainerStatus& target);

[[nodiscard]] Status read_json(JsonValue value, PodToleration& target);
[[nodiscard]] Status read_json(JsonValue value, VolumeRecord& target);

/// Whether no NoExecute taint ever evicts a pod with these tolerations.
[[nodiscard]] bool tolerates_every_no_execute(const std::vector<PodToleration>& tolerations);

/// The statuses, each with the limit of the specification that has its name.
[[nodiscard]] std::vector<ContainerRecord> containers_of(const std::vector<ContainerStatus>& states,
                                                         const std::vector<ContainerSpec>& specs);

}  // namespace scout::kube
