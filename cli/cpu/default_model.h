// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include "cli/output/style.h"
#include "cluster/advice/adviser.h"
#include "cluster/model/objects.h"
#include "migration/cpu/baseline.h"
#include "migration/remedy/advice.h"

namespace scout::cli {

/// What it takes to make the baseline the cluster's default CPU model.
struct DefaultModel {
    std::string patch;    ///< a command; empty if it is the default already, or a node rules it out
    bool is_set = false;  ///< it is the default already
    std::vector<std::string> nodes_without_model;  ///< also nodes that accept no VMs right now
    std::optional<std::vector<std::string>> vms;   ///< to restart; nothing if no VMI was read
    std::string caveat = {};                       ///< about the patch
    /// By VM, if its restart has risks. One that is refused is not in `vms`.
    std::map<std::string, remedy::Advice> restarts = {};
};

/// Returns nothing without a model or a KubeVirt object.
[[nodiscard]] std::optional<DefaultModel> plan_default_model(const migration::Baseline& baseline,
                                                             const cluster::Objects& objects,
                                                             const cluster::Adviser& adviser);

void add_default_model_keys(boost::json::object& object, const std::optional<DefaultModel>& plan);
[[nodiscard]] std::string default_model_text(const DefaultModel& plan, const TableStyle& style);

}  // namespace scout::cli
