// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/asio/io_context.hpp>

#include "base/async/task_scope.h"
#include "base/result.h"
#include "cluster/source/read.h"
#include "kube/watch/reflector.h"

namespace scout::cluster {

/// read_source() for an API server. It runs an event loop of its own.
[[nodiscard]] Result<Dump> read_api_server(const ApiSource& source, Parts parts);

/// The default settings, with a random seed.
[[nodiscard]] kube::ReflectorSettings reflector_settings();

/// Cancels the tasks, and runs the loop until they have ended.
void close_scope(asio::io_context& loop, TaskScope& scope);

}  // namespace scout::cluster
