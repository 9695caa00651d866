// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cli/session/session.h"
#include "doctor/input.h"

namespace scout::cli {

/// Reads what `doctor` checks, from the dump or the cluster of the command line. A kind that
/// cannot be listed is recorded in the input. Errors: unusable dump; no access to the API server.
[[nodiscard]] Result<doctor::Input> read_doctor_input(const Session& session);

}  // namespace scout::cli
