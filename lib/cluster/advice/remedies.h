// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cluster/evacuation/vm_protection.h"
#include "kube/objects/meta.h"
#include "migration/diagnosis/move_diagnosis.h"
#include "migration/remedy/remedy.h"

/// The remedies for results that an aggregator may have sent, whose advice is only a text.
namespace scout::cluster {

[[nodiscard]] inline remedy::ObjectRef object_ref(const char* kind, const kube::ObjectMeta& meta) {
    return {.kind = kind, .ns = meta.space.str(), .name = meta.name};
}

/// Gives the VM a new launcher, which has the preStop hook. A restart would too, but the hook helps
/// only a VM that can migrate.
[[nodiscard]] remedy::Remedy hook_remedy(const std::string& vm);

/// What would protect the VM. Its text may be empty.
[[nodiscard]] remedy::Remedy protection_remedy(const VmProtection& vm);

/// The next step for a migration that failed or hangs.
[[nodiscard]] remedy::Remedy migration_remedy(const migration::MoveDiagnosis& diagnosis,
                                              const std::string& vm);

}  // namespace scout::cluster
