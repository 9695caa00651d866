// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/shared_map.h"
#include "kube/shared_text.h"

namespace scout::kube {

/// Labels, annotations and node selectors.
using Labels = SharedMap;

}  // namespace scout::kube
