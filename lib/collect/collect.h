// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/source/collection.h"
#include "cluster/source/read.h"
#include "kube/client/api_error.h"

namespace scout::collect {

/// Sends a GET request for a path and its query to the API server.
using Get = std::function<kube::ApiResult<std::string>(const std::string& path)>;
using Write = std::function<Status(std::string_view text)>;

/// Writes a cluster's objects as one JSON List, one page at a time. A kind without objects becomes
/// an empty typed list, and the last item is the returned Collection. A kind that cannot be listed
/// is recorded there. Errors: nodes cannot be listed, the connection or the credentials were lost,
/// or `write` failed. `more_items` are JSON objects to add to the list.
[[nodiscard]] Result<cluster::Collection> collect(const Get& get, const Write& write,
                                                  const Clock& clock,
                                                  const cluster::LiveProgress& progress,
                                                  const std::vector<std::string>& more_items = {});

}  // namespace scout::collect
