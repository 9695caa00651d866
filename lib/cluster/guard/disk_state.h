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
    wrong_start,     ///< they agree on a claim that is blank, half copied or stale
};

/// How a state came about. docs/reference/disk-states.md describes each.
enum class DiskCause : std::uint8_t {
    none,
    unverified,  ///< settled, but the VMI has ended since, and nothing shows that the copy finished
    // staged
    replaced,  ///< nobody asked for a copy
    rejected,
    // staged or copying
    claim_missing,
    reverted,  ///< the VM named the old claims again, and the copy went on
    // copying
    running,
    waiting,
    too_small,
    own_node,
    // split, and needs_recovery
    split,
    cut_off,
    // wrong_start
    half_copied,
    not_copied,
    stale,
};

struct ClaimChange {
    std::string volume;   ///< empty if it is not known
    std::string current;  ///< the claim that has the guest's data; empty if it is not known
    std::string next;     ///< the claim that the next start uses; empty for another kind of volume
};

struct DiskComparison {
    DiskState state = DiskState::settled;
    std::vector<ClaimChange> changes = {};  ///< may be empty if the input lacks the old claims
    DiskCause cause = DiskCause::none;
    bool is_certain = true;  ///< that the `current` claims have the guest's data
    bool has_vmi = false;
    bool has_migration = false;  ///< an unfinished one
    bool needs_restart = false;  ///< KubeVirt ignores changes of the volumes then
    bool has_record = false;     ///< scoutctl has begun a move, and has not ended it
    bool is_labelled = false;    ///< only scoutctl's label on a claim shows the wrong start
};

namespace guarding {
struct Subject;
}  // namespace guarding

[[nodiscard]] DiskComparison compare_disks(const guarding::Subject& vm);

}  // namespace scout::cluster
