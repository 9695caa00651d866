// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "assess/assessment.h"
#include "cluster/placement/vm_reach.h"
#include "cluster/source/dump.h"
#include "fleet/answers.h"
#include "migration/cpu/cpu_map.h"
#include "migration/diagnosis/printed_commands.h"
#include "rehearsal/rehearsal.h"

namespace scout::check {

/// The answers that the findings are made from. They cover the whole cluster, also with `ns`.
struct Input {
    cluster::Dump dump;
    const migration::CpuMap* map = nullptr;  ///< may be null; must outlive the input
    std::string ns;                          ///< limits the findings about VMs; empty: all
    migration::PrintedCommands commands;
    std::vector<std::string> missing;  ///< input that could not be read, one sentence each

    assess::Assessment assessment;
    cluster::ClusterReach reach;
    fleet::ProtectionListing protection;
    fleet::PressureListing pressure;
    fleet::LabelCheckAnswer labels;
    rehearsal::Rehearsal drain;    ///< of all nodes, one at a time
    rehearsal::Failover failover;  ///< the loss of each node
};

}  // namespace scout::check
