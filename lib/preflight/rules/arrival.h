// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "migration/scheduler/cluster.h"
#include "preflight/model/offer.h"

namespace scout::preflight {

/// The NetworkAttachmentDefinitions of one of a VM's networks; nothing: none, or not known.
struct NetworkPair {
    std::string name;
    Json source;
    Json target;
};

/// One VM as the target sees it. Refers to the snapshots of offer and target.
struct Arrival {
    Departure from;
    std::string space;  ///< where it is to be
    std::string name;
    Json vm;  ///< what is there of that name
    Json vmi;
    Json receive;  ///< its migration, if there is one
    Json model;    ///< metadata and spec that it will have: of `vmi`, of `vm`'s template, or as it
                   ///< has now
    migration::scheduling::Resources requests;  ///< of its launcher; without one, the least
    std::vector<NetworkPair> networks;
    Findings findings;

    [[nodiscard]] bool has_receiver() const noexcept { return vm || vmi; }
    /// Its launcher is in the target already, and takes its room there.
    [[nodiscard]] bool has_pod() const;
    /// By what was found so far.
    [[nodiscard]] bool fails() const;
    [[nodiscard]] Say say(const char* category) noexcept { return {findings, category}; }
};

/// Of every VMI that is offered. `target` needs its migrations for the names, and VMs and VMIs for
/// the rest. Pure.
[[nodiscard]] std::vector<Arrival> arrivals(const Snapshot& offered, const Snapshot& target,
                                            const std::string& target_space);

}  // namespace scout::preflight
