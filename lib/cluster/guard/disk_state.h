// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace scout::cluster {

/// How the claims of a VM, its VMI and its running launcher pod relate. Only the pod always shows
/// which claim the guest writes to.
enum class DiskState : std::uint8_t {
    settled,         ///< they agree, as they do after a finished volume migration
    staged,          ///< only the VM names another claim, and nothing copies the data there
    copying,         ///< KubeVirt has accepted a volume migration, and it has not finished
    split,           ///< the guest writes to a claim that the VMI does not name
    needs_recovery,  ///< the VMI ended during the copy
};

struct ClaimChange {
    std::string volume;
    std::string current;  ///< the claim that has the guest's data
    std::string next;     ///< the claim that the next start uses; empty for another kind of volume
};

struct DiskComparison {
    DiskState state = DiskState::settled;
    std::vector<ClaimChange> changes = {};  ///< may be empty if the input lacks the old claims
};

namespace guarding {
struct Subject;
}  // namespace guarding

[[nodiscard]] DiskComparison compare_disks(const guarding::Subject& vm);

}  // namespace scout::cluster
