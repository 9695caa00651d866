// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "preflight/rules/storage.h"

namespace scout::preflight {

/// The target's ResourceQuotas and LimitRanges, computed from reads, for VM after VM: each finds
/// what those before have left. Refers to the snapshot.
class Quotas {
public:
    explicit Quotas(const Snapshot& target) : target_(target) {}

    void judge(Arrival& vm, const std::vector<NewClaim>& claims) const;
    void book(const Arrival& vm, const std::vector<NewClaim>& claims);

private:
    const Snapshot& target_;
    std::map<std::pair<std::string, std::string>, migration::scheduling::Resources> booked_;
};

}  // namespace scout::preflight
