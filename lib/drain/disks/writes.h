// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "drain/disks/request.h"
#include "drain/operations.h"

/// The bodies of a disk move's writes. `vm` is the whole VirtualMachine.
namespace scout::drain::disks {

/// The record of a new move, without what the VMI contributes.
[[nodiscard]] Record first_record(const Request& request, const boost::json::value& vm);

// Merge patches for the VM's spec.
[[nodiscard]] boost::json::object run_strategy_spec(std::string_view strategy, bool uses_running);
/// Changes only volumes that name a claim of the other side. Empty if there is none.
[[nodiscard]] boost::json::object claims_spec(const boost::json::value& vm, const Record& record,
                                              Side side);

/// A null `record` removes the annotation.
[[nodiscard]] op::PatchObject patch_vm(const boost::json::value& vm, const Record* record,
                                       boost::json::object spec);
[[nodiscard]] op::CreateObject create_claim(const boost::json::value& vm, const Record& record,
                                            const Disk& disk);
/// An empty `role` removes the label.
[[nodiscard]] op::PatchObject label_claim(const boost::json::value& vm, const Record& record,
                                          const Disk& disk, std::string_view role,
                                          const boost::json::value& claim);

/// The creations and the patch that a move would make. For a server-side dry run only.
[[nodiscard]] std::vector<Operation> trial_writes(const Request& request,
                                                  const boost::json::value& vm);

}  // namespace scout::drain::disks
