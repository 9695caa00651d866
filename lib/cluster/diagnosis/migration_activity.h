// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "kube/kubevirt/kubevirt.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/node.h"
#include "migration/diagnosis/requester.h"
#include "migration/events/migration_stats.h"
#include "migration/policy/move_job.h"

/// The migrations and drains that are in progress in a cluster. Pure.
namespace scout::cluster {

/// The objects of a dump or of informers, in any order.
struct ActivityInput {
    std::vector<const kube::Node*> nodes;
    std::vector<const kube::KubeVirt*> kubevirts;
    std::vector<const kube::VmiRecord*> vmis;
    std::vector<const kube::MoveRecord*> migrations;
    std::vector<const kube::PodRecord*> pods;  ///< launchers and virt-handlers
    std::vector<const kube::SeenEvent*> events;
};

struct MigrationRow {
    std::string uid;
    std::string ns;
    std::string name;
    std::string vmi;  ///< NAMESPACE/NAME
    std::string source;
    std::string target;  ///< empty until the target pod has a node
    std::string phase;
    std::string mode;
    bool queued = false;  ///< KubeVirt has not started it
    std::optional<WallTime> created;
    std::optional<WallTime> transfer_start;
    std::string failure;
    std::optional<migration::MigrationStats> stats;  ///< only if it succeeded

    // Only for unfinished migrations.
    migration::RequestAnswer request;
    std::string state;  ///< as in `scoutctl stuck`; empty if nothing holds it up
    std::string waiting_for;
    std::optional<migration::MoveJob> job;  ///< the caller adds it, from the aggregator
};

struct DrainRow {
    std::string node;
    std::vector<std::string> signs;  ///< "scoutctl", "cordoned", "taint", "evacuation"
    std::size_t vms_left = 0;
    std::size_t migrating = 0;  ///< of the VMs that are left
    std::size_t queued = 0;     ///< of the VMs that are left
};

struct MigrationActivity {
    std::vector<MigrationRow> migrations;  ///< running ones first, then the oldest first
    std::vector<MigrationRow> finished;
    std::vector<DrainRow> drains;  ///< by name
};

[[nodiscard]] MigrationActivity migration_activity(const ActivityInput& input, WallTime now);

}  // namespace scout::cluster
