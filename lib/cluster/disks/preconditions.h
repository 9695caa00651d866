// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <set>
#include <string>

#include "cluster/disks/disk_plan.h"
#include "cluster/guard/subject.h"
#include "cluster/model/objects.h"

/// What KubeVirt would refuse or leave uncopied, and who would undo a move. The subject must have
/// its VM and its VMI, and the objects their `guard` and `scheduling`.
namespace scout::cluster::disks {

/// Such as "the VM db", by NAMESPACE/CLAIM.
using ClaimUsers = std::map<std::string, std::set<std::string>>;
[[nodiscard]] ClaimUsers find_claim_users(const Objects& objects);

void check_whole_vm(const Objects& objects, const guarding::Subject& vm, DiskIssues& out);

/// For a volume that has to move.
void check_volume(const Objects& objects, const guarding::Subject& vm,
                  const guarding::GuestVolume& volume, const ClaimUsers& users, DiskIssues& out);

}  // namespace scout::cluster::disks
