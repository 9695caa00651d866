// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/model/guard_objects.h"

namespace scout::kube {
class JsonObject;
}  // namespace scout::kube

/// The decoders of GuardObjects. `object` must be the outermost one of its document.
namespace scout::cluster {

[[nodiscard]] Result<Excerpt> decode_metadata_excerpt(kube::JsonObject& object);
[[nodiscard]] Result<Excerpt> decode_vm_excerpt(kube::JsonObject& object);
[[nodiscard]] Result<Excerpt> decode_vmi_excerpt(kube::JsonObject& object);

}  // namespace scout::cluster
