// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace scout::cluster {

/// Where the API server has what the cluster's aggregator answers.
inline constexpr const char* query_api = "/apis/query.virt-scout.io/v1alpha1";

}  // namespace scout::cluster
