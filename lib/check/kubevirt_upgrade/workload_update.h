// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>

#include "check/evaluation.h"
#include "check/kubevirt_upgrade/versions.h"
#include "kube/kubevirt/vmi.h"
#include "migration/remedy/remedy.h"
#include "rehearsal/durations.h"

/// Simulates KubeVirt's workload updater (workload-updater.go). Pure. Member names, in camelCase,
/// are the JSON keys.
namespace scout::check {

enum class UpdateOutcome : std::uint8_t {
    current,  ///< it has the launcher of that version already
    migrates,
    restarts,  ///< it is evicted, and starts again
    stops,     ///< it is evicted, and may stay off
    needs_restart,
    stays_outdated,
    unknown,
};
/// "migrates", "needs-restart", …
[[nodiscard]] std::string_view to_string(UpdateOutcome outcome);

struct VmUpdate {
    std::string vmi;  ///< NAMESPACE/NAME
    std::string node;
    UpdateOutcome outcome = UpdateOutcome::unknown;
    std::string cause = {};  ///< empty for `current` and `migrates`
    std::optional<std::string> target = std::nullopt;

    // Not in JSON.
    const kube::Vmi* object = nullptr;
    bool is_attempted = false;  ///< KubeVirt tries to update it
    std::vector<std::string> reasons = {};
    remedy::Remedy remedy = {};    ///< without a text: the cause's general one
    std::string image_doubt = {};  ///< why its next launcher may not start, whatever the outcome
};
BOOST_DESCRIBE_STRUCT(VmUpdate, (), (vmi, node, outcome, cause, target))

struct KubeVirtUpgrade {
    std::optional<std::string> from;  ///< null: the installed version is not known
    std::string to;
    UpgradePath path = UpgradePath::unknown;
    std::vector<std::string> methods;
    /// Of the migrations and evictions, without the rollout of KubeVirt's own pods.
    std::int64_t seconds = 0;
    rehearsal::TimeRange range;  ///< around `seconds`
    std::vector<VmUpdate> vms;   ///< the running ones, by name

    // Not in JSON.
    VersionChange change;
    std::vector<std::string> unknowns;  ///< input that the simulation lacks, one sentence each
};
BOOST_DESCRIBE_STRUCT(KubeVirtUpgrade, (), (from, to, path, methods, seconds, range, vms))

/// Refers to the input's dump, and uses none of its answers. `ns` limits only the list of VMs.
[[nodiscard]] KubeVirtUpgrade simulate_upgrade(const Evaluation& input,
                                               const WantedVersion& wanted);

}  // namespace scout::check
