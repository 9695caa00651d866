// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "assess/assessment.h"
#include "cluster/source/coverage.h"

namespace scout::check {

/// The inputs that the problem declares, and those of the prediction that it reports.
[[nodiscard]] cluster::Inputs needs_of(const assess::Problem& problem);

}  // namespace scout::check
