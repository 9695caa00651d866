// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "drain/gates.h"

/// The gates that wait for replicated storage. With Reboot::never they only warn.
namespace scout::drain {

[[nodiscard]] Warnings check_longhorn(const GateQuery& query);
[[nodiscard]] Warnings check_ceph(const GateQuery& query);

}  // namespace scout::drain
