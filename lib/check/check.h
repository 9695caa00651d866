// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "check/input.h"
#include "check/report.h"

namespace scout::check {

/// Turns the answers into findings, groups equal ones and ranks them by harm. Pure.
[[nodiscard]] Report examine(const Input& input);

}  // namespace scout::check
