// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/text/shared_map.h"
#include "kube/json/shared_text.h"

namespace scout::kube {

/// Labels, annotations and node selectors.
using Labels = SharedMap;

}  // namespace scout::kube
