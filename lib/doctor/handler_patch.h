// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "doctor/checkup.h"
#include "doctor/report.h"
#include "migration/evacuation/stop_cause.h"

namespace scout::doctor {

/// Makes virt-handler outlast the VMs of its node under these causes. The commands keep the
/// existing tolerations and patches. Needs the KubeVirt object.
[[nodiscard]] Fix keep_handler_running(const Installation& installation,
                                       const migration::StopCauses& causes);

}  // namespace scout::doctor
