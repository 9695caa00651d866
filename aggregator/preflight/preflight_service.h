// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "base/clock.h"

namespace grpc {
class Service;
}

namespace scout::aggregator {

class PreflightChecker;

/// What other clusters ask, on gRPC's threads. Each check holds all pods of the cluster, so two run
/// at once; eight more wait for ten seconds, the rest is refused. The clock outlives it.
[[nodiscard]] std::shared_ptr<grpc::Service> make_preflight_service(
    std::shared_ptr<const PreflightChecker> checker, const Clock& clock);

}  // namespace scout::aggregator
