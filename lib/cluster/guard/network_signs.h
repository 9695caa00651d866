// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>

#include "cluster/model/objects.h"

namespace scout::cluster::guarding {

/// For each VMI whose last migration points to a broken network, a sentence that says how.
using NetworkSigns = std::map<const kube::Vmi*, std::string>;

[[nodiscard]] NetworkSigns find_network_signs(const Objects& objects);

}  // namespace scout::cluster::guarding
