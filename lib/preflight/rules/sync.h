// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "preflight/model/messages.h"

namespace scout::preflight {

/// What one cluster's synchronization controller is known by.
struct SyncSide {
    std::string ca_bundle;
    std::vector<std::string> addresses;
    std::string network;     ///< migrations.network
    const Dialled& dialled;  ///< from this side
};

/// Of the subject of a certificate that is served.
[[nodiscard]] bool is_of_sync_controller(const std::string& subject);

/// The three paths between the controllers, and the trust of each in the other (design §8; dossier
/// §16). `url`: as "host:port"; may be empty.
void judge_sync(const std::string& url, const SyncSide& source, const SyncSide& target,
                const Limits& limits, WallTime now, Findings& out);

}  // namespace scout::preflight
