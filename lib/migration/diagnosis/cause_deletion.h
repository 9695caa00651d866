// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/cause_votes.h"

/// Evidence from the deletion of a VMI or of its launcher pod. Pure.
namespace scout::migration {

/// Call it after the kubelet's and the node's evidence was added. A pod's deletion is the cause
/// only where nothing else explains it.
void add_deletions(const CauseFacts& facts, Testimony& out);

/// The taint or the eviction strategy behind that cause; empty: none is known.
[[nodiscard]] std::string deletion_detail(const CauseFacts& facts, Cause cause);

}  // namespace scout::migration
