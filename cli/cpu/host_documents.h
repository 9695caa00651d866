// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "cli/backend/offline.h"
#include "cli/session/session.h"

namespace scout::cli {

/// Hosts that were read from files and folders, and the CPU map to evaluate them with.
struct HostDocuments {
    Hosts hosts;
    const migration::CpuMap* map = nullptr;
};

[[nodiscard]] Result<HostDocuments> read_host_documents(Session& session,
                                                        const std::vector<std::string>& paths);

}  // namespace scout::cli
