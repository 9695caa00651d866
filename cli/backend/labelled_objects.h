// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "base/result.h"
#include "cli/backend/api_server.h"
#include "cluster/source/dump.h"
#include "kube/client/resource.h"
#include "kube/objects/labelled.h"

/// The names and labels of all objects of one kind, for -l and for completion.
namespace scout::cli {

using LabelledObjects = std::vector<kube::LabelledObject>;

/// All namespaces if `ns` is empty.
[[nodiscard]] Result<LabelledObjects> list_labelled(ApiServer& server,
                                                    const kube::Resource& resource,
                                                    const std::string& ns,
                                                    std::chrono::milliseconds timeout);

/// Skips objects that cannot be read. Errors: those of cluster::read_dump().
[[nodiscard]] Result<LabelledObjects> read_labelled(const std::vector<std::string>& paths,
                                                    const kube::Resource& resource,
                                                    const cluster::DumpLimits& limits = {});

}  // namespace scout::cli
