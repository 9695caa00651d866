// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "aggregator/query/query_inputs.h"
#include "base/result.h"

namespace scout::aggregator {

/// The part of a VMI's `where` query that runs in the pool. The benchmark measures it.
[[nodiscard]] Result<std::string> respond_vmi_where(const QueryInputs& inputs);

}  // namespace scout::aggregator
