// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "simulation/api/request.h"
#include "simulation/model/context.h"

namespace scout::simulation {

/// virt-api's webhooks for VMIs, migrations and evictions, and its subresource evacuate/cancel.
[[nodiscard]] ApiReply serve_virt_api(ModelContext& context, ApiReview& review);

}  // namespace scout::simulation
