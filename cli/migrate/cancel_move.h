// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace scout::cli {

class Session;

/// `migrate --cancel` for the VM that the user named. Returns the exit code.
[[nodiscard]] int cancel_moves(Session& session, const std::string& vm);

}  // namespace scout::cli
