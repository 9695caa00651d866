// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kube/kubevirt/vmi.h"
#include "migration/policy/convergence.h"
#include "migration/policy/migration_settings.h"
#include "migration/remedy/remedy.h"

/// The `policy tune` command for a VM whose migration would time out. Pure.
namespace scout::cluster {

struct TuneAdvice {
    std::string flags;  ///< empty: no setting helps
    std::string fix;    ///< what the flags do, and what that costs
    bool post_copy = false;
};

/// The least disruptive change with which the migration finishes even at the highest dirty rate.
[[nodiscard]] TuneAdvice advise_tune(migration::MigrationLoad load,
                                     const migration::MigrationSettings& settings,
                                     const kube::Vmi& vmi);

/// A dirty rate that explains a timeout with these settings on this link, in bytes per second.
[[nodiscard]] std::uint64_t dirty_rate_of_timeout(std::uint64_t link,
                                                  const migration::MigrationSettings& settings);

/// Writes `policy tune` commands that the VMs' labels allow. Refers to the VMIs.
class TuneCommands {
public:
    explicit TuneCommands(const std::vector<kube::Vmi>& vmis);

    /// Names the VM if one of its labels is unique in its namespace, or else uses a selector.
    [[nodiscard]] remedy::Remedy of(const kube::Vmi& vmi, const TuneAdvice& advice) const;

private:
    /// By namespace, key and value. An empty key counts all VMIs of the namespace.
    std::map<std::tuple<std::string_view, std::string, std::string>, std::size_t> counts_;
};

}  // namespace scout::cluster
