// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "cluster/model/objects.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {

/// A CNI error names a network without its namespace. Adds that to the fix, if exactly one of the
/// VM's NetworkAttachmentDefinitions has the name. `vm` is NAMESPACE/NAME.
void qualify_network(const Objects& objects, std::string_view vm,
                     std::span<const std::string> evidence, remedy::Remedy& fix);

}  // namespace scout::cluster
