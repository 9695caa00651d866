// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "assess/assessment.h"
#include "base/clock.h"
#include "cli/describe/overview.h"
#include "cli/output/style.h"
#include "cluster/placement/vm_reach.h"
#include "cluster/policy/policy_answer.h"
#include "cluster/source/records.h"

namespace scout::cli {

/// An Event, or the latest phase of a migration.
struct HistoryEntry {
    WallTime time;
    std::string object;  ///< "Pod/NAME"
    std::string reason;
    std::string text;
    bool warning = false;
    bool by_libvirt = false;
};

/// What happened to a VM, its pods and its migrations, or to a node. The newest entry comes first.
[[nodiscard]] std::vector<HistoryEntry> history_of(const cluster::Records& records,
                                                   const assess::Subject& subject);

/// history_of() each selected VM that has one, by NAMESPACE/NAME.
using VmHistories = std::map<std::string, std::vector<HistoryEntry>>;
[[nodiscard]] VmHistories vm_histories(const cluster::Records& records,
                                       const cluster::VmSelector& selects);

/// The newest entry of each reason, for the five newest reasons. libvirt's events count apart.
[[nodiscard]] std::vector<HistoryEntry> brief_history(const std::vector<HistoryEntry>& history);

/// The name of the policy that KubeVirt applies, "none" or "unknown".
[[nodiscard]] std::string described_policy(const cluster::PolicyAnswer& policy);

/// The answer of `describe`. Refers to the overview.
struct Description {
    const check::Evaluation* overview = nullptr;
    assess::Subject subject;
    std::vector<const assess::Subject*> vms = {};      ///< the VM itself, or those on the node
    NameSet running = {};                              ///< those of them that run
    std::vector<cluster::PolicyAnswer> policies = {};  ///< of those that run; empty if not checked
    std::vector<HistoryEntry> history = {};

    /// The subjects whose problems cause those of this one, the nearest first.
    [[nodiscard]] std::vector<const assess::Subject*> roots() const;
};

[[nodiscard]] boost::json::array described_problems(const assess::Subject& subject);
[[nodiscard]] boost::json::object history_json(const HistoryEntry& entry);
[[nodiscard]] boost::json::value description_json(const Description& answer);
[[nodiscard]] std::string description_text(const Description& answer, const TableStyle& style);

/// Adds the keys that `vms` and `describe` show for each VM. They are null without an overview.
void add_vm_summary(boost::json::object& object, const check::Evaluation* overview,
                    const std::string& vm);

}  // namespace scout::cli
