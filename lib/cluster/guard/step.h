// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/guard/lookups.h"
#include "cluster/guard/patches.h"
#include "cluster/guard/subject.h"
#include "kube/json/json_pointer.h"
#include "migration/remedy/remedy.h"
#include "migration/remedy/review.h"

/// The rules that guard.cpp lists, and what they get.
namespace scout::cluster::guarding {

namespace pointer = kube::pointer;
using migration::remedy::Cost;

/// What an action does. It can be several of these.
namespace does {
inline constexpr unsigned end_guest = 1U << 0U;
inline constexpr unsigned start = 1U << 1U;    ///< the VM is meant to start again
inline constexpr unsigned restart = 1U << 2U;  ///< it starts again at once
inline constexpr unsigned migrate = 1U << 3U;
inline constexpr unsigned patch = 1U << 4U;
inline constexpr unsigned patch_vm = 1U << 5U;
inline constexpr unsigned allow_post_copy = 1U << 6U;
inline constexpr unsigned remove = 1U << 7U;
}  // namespace does

/// What the remedy's earlier actions have done.
struct Earlier {
    std::map<std::string, std::vector<Edit>> vm_edits;  ///< by NAMESPACE/NAME
    std::map<const DisruptionBudget*, std::int64_t> stopped;
    bool changed_cluster = false;  ///< by a patch, a deletion or a command
};

/// One action under review.
struct Step {
    Lookups* lookups = nullptr;
    Earlier* earlier = nullptr;
    unsigned effects = 0;
    Subject vm = {};                           ///< its name is empty if the action concerns no VM
    migration::remedy::ObjectRef object = {};  ///< of a patch or deletion
    const migration::remedy::Patch* patch = nullptr;
    Edits edits = {};
    std::string target = {};  ///< of a migration
    std::vector<migration::remedy::Risk> risks = {};

    [[nodiscard]] const Objects& objects() const { return lookups->objects(); }
    [[nodiscard]] bool has(unsigned effect) const { return (effects & effect) != 0; }

    /// The guard sets the rule's code. An empty `about` stands for the action's own object.
    void add(Cost cost, std::string text, std::string way_out = {}, std::string about = {}) {
        risks.push_back({.code = {},
                         .cost = cost,
                         .object = std::move(about),
                         .text = std::move(text),
                         .way_out = std::move(way_out)});
    }
    /// Names an object in the VM's namespace, as Risk::object does.
    [[nodiscard]] std::string ref(std::string_view kind, std::string_view name) const {
        return std::string{kind} + "/" + vm.ns + "/" + std::string{name};
    }
};

// stop_rules.cpp
void missing_input(Step& step);
void no_vm(Step& step);
void vm_deleted(Step& step);
void run_strategy(Step& step);
void guest_cluster_node(Step& step);
void kubevirt_down(Step& step);
void node_lost(Step& step);
void paused(Step& step);
void firmware_state(Step& step);
void staged_change(Step& step);
void disruption_budget(Step& step);

// disk_rules.cpp
void claim_deleted(Step& step);
void claim_missing(Step& step);
void disk_change(Step& step);
void temporary_disk(Step& step);
void disk_dropped(Step& step);
void copies_disk(Step& step);
void patch_during_copy(Step& step);
void overwrites_disk(Step& step);

// start_rules.cpp
void no_node(Step& step);
void host_disk(Step& step);
void quota(Step& step);

// migration_rules.cpp
void no_target(Step& step);
void post_copy(Step& step);
void interrupts_migration(Step& step);

// change_rules.cpp
void unreadable_patch(Step& step);
void field_owner(Step& step);
void handler_restart(Step& step);
void workload_update(Step& step);
void cpu_features(Step& step);
void stays_off(Step& step);
void deletes_launcher(Step& step);
void deletes_data(Step& step);

}  // namespace scout::cluster::guarding
