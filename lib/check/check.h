// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>

#include "assess/codes.h"
#include "check/input.h"
#include "check/report.h"

namespace scout::check {

/// Turns the answers into findings, groups equal ones and ranks them by harm. Pure.
[[nodiscard]] Report examine(const Input& input);

/// How many different subjects have this code. The whole cluster counts as one.
[[nodiscard]] std::size_t count_subjects(const Report& report, Code code);

}  // namespace scout::check
