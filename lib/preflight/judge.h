// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "migration/cpu/cpu_map.h"
#include "preflight/model/offer.h"
#include "preflight/rules/nodes.h"

/// The rules in their order: the target judges an offer, the source makes a report of its answer.
/// Aggregators and dumps go through the same. Pure; any thread.
namespace scout::preflight {

/// What the target has asked beside objects; of a dump, nothing.
struct Inquiry {
    std::map<std::string, Findings> namespaces;  ///< rights and admission in each
    std::map<std::string, std::int64_t> pools;   ///< free bytes by storage class
    std::map<std::string, Findings> refused;  ///< VMs that are not judged, NAMESPACE/NAME, and why
};

[[nodiscard]] Offer make_offer(const Snapshot& source, std::vector<Departure> vms,
                               const Wish& wish);
/// Errors: invalid, unless it has 1 to most_vms VMIs, and no object beyond what KubeVirt would
/// take.
[[nodiscard]] Result<Snapshot> open_offer(std::string objects);

/// All of the answer but what is probed. Its VMs have their nodes, whatever `terms.names` is.
[[nodiscard]] Answer judge_target(const Snapshot& offered, const Snapshot& target,
                                  const Inquiry& inquiry, const TargetTerms& terms);

/// What the source has heard and seen.
struct Evidence {
    std::string url;
    Result<Answer> answer;
    Observed observed;  ///< its guest is the first of the VMs
    Limits limits;
    WallTime now;
    std::set<std::string> gone = {};  ///< VMIs that were deleted meanwhile, NAMESPACE/NAME
};

[[nodiscard]] Report make_report(const Snapshot& source, const std::vector<Departure>& vms,
                                 const Evidence& evidence);

/// That of the wish, else the first of the VMs' migrations; may be empty.
[[nodiscard]] std::string url_of(const Wish& wish, const std::vector<Departure>& vms);
/// Of its ScoutConfig. Errors: invalid.
[[nodiscard]] Result<Settings> settings_of(const Snapshot& cluster);

/// Both halves in one place. Errors: those of choose() and settings_of(); invalid (the URL).
[[nodiscard]] Result<Report> check_offline(const Snapshot& source, const Snapshot& target,
                                           const Wish& wish, Observed observed,
                                           const migration::CpuMap* map, WallTime now);

}  // namespace scout::preflight
