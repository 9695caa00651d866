// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "doctor/input.h"
#include "doctor/report.h"
#include "migration/diagnosis/printed_commands.h"

namespace scout::doctor {

/// Finds the installation of virt-scout and runs all checks on it. Pure.
[[nodiscard]] Report examine(const Input& input, const migration::PrintedCommands& commands);

}  // namespace scout::doctor
