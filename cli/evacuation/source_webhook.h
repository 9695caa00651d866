// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/session/session.h"

namespace scout::cli {

/// True if the input shows that the webhook source.virt-scout.io is not installed. False if the
/// webhook configurations cannot be read. Blocking.
[[nodiscard]] bool source_webhook_is_missing(const Session& session);

}  // namespace scout::cli
