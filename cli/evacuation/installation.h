// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/session/session.h"

namespace scout::cli {

/// True if the API server has neither virt-scout's query API nor its ScoutConfig. False for a
/// dump, and if the API server does not say so.
[[nodiscard]] bool scout_is_absent(const Session& session);

}  // namespace scout::cli
