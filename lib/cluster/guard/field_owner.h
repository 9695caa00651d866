// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "cluster/model/objects.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {

struct OwnedPatch {
    /// None if no patch would work, or if it would do harm. `note` then says what to do.
    std::optional<migration::remedy::Patch> patch = {};
    std::string note = {};  ///< whole sentences; may be empty if there is a patch
};

/// Redirects a patch of a KubeVirt or VirtualMachine object to the object that owns its fields: a
/// HyperConverged (with the fields of v1beta1), or Harvester's ManagedChart. Any other patch stays
/// as it is. The body "{}" only asks for the note.
[[nodiscard]] OwnedPatch patch_for_owner(const Objects& objects,
                                         const migration::remedy::Patch& wanted);

}  // namespace scout::cluster
