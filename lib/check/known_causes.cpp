// SPDX-License-Identifier: Apache-2.0
#include "check/known_causes.h"

#include <sstream>
#include <string>
#include <vector>

#include "cluster/guard/disk_text.h"
#include "migration/diagnosis/stuck.h"
#include "migration/evacuation/vm_protection.h"
#include "migration/labels/label_check.h"
#include "migration/remedy/causes.h"

namespace scout::check {
namespace {

/// The causes that rules name themselves. tests/answers/evaluation_test.py looks for further ones.
constexpr const char* rule_causes =
    // Nodes and components
    "degraded disk label-removed memory network-unavailable node-mismatch not-available "
    "not-ready not-schedulable out-of-service pid pod-terminating pressure stale-heartbeat "
    "unreachable update-stalled upgrade-image virt-handler-down virt-handler-tainted "
    "webhook-certificate "
    // VMs and migrations
    "change-not-applied crashed disk-deleted ended failed hotplug incomplete "
    "launcher-gone launcher-left launcher-terminating launcher-unhealthy memory-limit "
    "migration-failed no-handler no-update-method not-created not-deleted not-finished "
    "not-restarted not-stopped off paused protection repeated-failures restart-required "
    "state stop-causes two-launchers unexpected-status warning-event guest-event "
    "disk-move-abandoned disk-move-unreadable disk-moved disk-unused "
    // Drains
    "budget-ignored cordoned-target dirty-rate drain may-not-converge migrating no-controller "
    "node-restarting other-choice paused-pool quota-raised replica-eviction targets terminating "
    "timed-out volume-offline window "
    // Upgrades of KubeVirt
    "batch-size downgrade evicted eviction image-volume machine-type no-node not-converging "
    "rollout run-strategy skips-minor unknown-version upgrade "
    // Policies
    "chooses-none empty-value equal-selectors gated milli negative no-limit no-selectors "
    "quantity range rounded same-name selector-value tune-expiry tuned ";

constexpr const char* component_names =
    "virt-api virt-controller virt-handler virt-operator virt-exportproxy "
    "virt-synchronization-controller cdi-apiserver cdi-deployment cdi-operator cdi-uploadproxy "
    "virt-scout-agent virt-scout-aggregator";

template <class Enum>
void add_names_up_to(Enum last, std::vector<std::string>& out) {
    for (int i = 0; i <= static_cast<int>(last); ++i) {
        out.emplace_back(to_string(static_cast<Enum>(i)));
    }
}

}  // namespace

std::vector<std::string> known_causes() {
    auto out = migration::remedy::cause_keys();
    std::string word;
    for (std::istringstream words(rule_causes); words >> word;) {
        out.push_back(word);
    }
    for (std::istringstream words(component_names); words >> word;) {
        for (const auto* state : {"-missing", "-crashing", "-out-of-memory", "-image-pull",
                                  "-unschedulable", "-not-ready"}) {
            out.push_back(word + state);
        }
    }
    add_names_up_to(migration::StuckState::node_lost, out);
    add_names_up_to(migration::ProtectionVerdict::node_not_ready, out);
    add_names_up_to(migration::FindingCode::level, out);
    add_names_up_to(cluster::DiskCause::stale, out);
    std::erase(out, "");
    return out;
}

}  // namespace scout::check
