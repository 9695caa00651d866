// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

#include "cluster/model/objects.h"
#include "kube/kubevirt/vmi.h"

namespace scout::cluster {

/// Whether this launcher pod of the VMI is the source of a migration that has just succeeded. Such
/// a pod ends within seconds. False if it is overdue, or if the input does not show its age.
[[nodiscard]] bool is_about_to_end(const Objects& objects, const kube::Vmi& vmi,
                                   std::string_view pod, std::string_view node);

}  // namespace scout::cluster
