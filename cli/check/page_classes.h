// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/json/array.hpp>

#include "cli/check/check_input.h"
#include "cli/check/page_pool.h"

namespace scout::cli {

/// The heat map: which class of nodes can send host-model VMs to which, by CPU alone.
[[nodiscard]] boost::json::array page_classes(const check::Evaluation& input, PagePool& pool);

}  // namespace scout::cli
