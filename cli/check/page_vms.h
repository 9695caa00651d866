// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/array.hpp>

#include "cli/check/check_input.h"
#include "cli/check/page_pool.h"

namespace scout::cli {

/// What `describe` and `where` say about each VM, in the order that decodeVm() in state.js reads.
[[nodiscard]] boost::json::array page_vms(const check::Evaluation& input, PagePool& pool);

}  // namespace scout::cli
