// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cluster/source/dump.h"
#include "migration/remedy/remedy.h"

namespace scout::cluster {

/// Completes a fix for a storage error from the objects behind the VM's claims. Refers to the dump.
class StorageContext {
public:
    explicit StorageContext(const Dump& dump) : dump_(&dump) {}

    /// The first item of the evidence decides what is looked up; see remedy::Lookup. `vm` is
    /// NAMESPACE/NAME.
    void complete(std::string_view vm, std::vector<std::string>& evidence,
                  remedy::Remedy& fix) const;

private:
    const Dump* dump_;
};

}  // namespace scout::cluster
