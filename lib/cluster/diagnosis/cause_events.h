// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cluster/diagnosis/cause_facts.h"
#include "cluster/source/records.h"
#include "migration/diagnosis/cause.h"

/// Selects the Events that concern a launcher, and reads from them what its objects no longer say.
/// `vmi` is the VM's present VMI, or null. Pure.
namespace scout::cluster {

[[nodiscard]] migration::Evidence event_evidence(migration::EvidenceObject object,
                                                 const kube::SeenEvent& event);

[[nodiscard]] bool is_about_launcher(const kube::SeenEvent& event, const LauncherSeen& launcher);

/// The launcher's node, by its kubelet's or the scheduler's Events; empty: there are none.
[[nodiscard]] std::string node_in_events(const Records& records, const LauncherSeen& launcher);

/// The node on which the launcher's VMI, which is gone, ran last; empty: no Event says so.
[[nodiscard]] std::string node_of_gone_vmi(const Records& records, const LauncherSeen& launcher,
                                           const kube::VmiRecord* vmi);

/// Whether a launcher that is gone never got a node, or its VMI ended on another node. `own` says
/// that the launcher belongs to `vmi`.
[[nodiscard]] bool is_not_last_launcher(const Records& records, const LauncherSeen& gone,
                                        const kube::VmiRecord* vmi, bool own);

/// Call it after the facts of the pod and the VMI are set.
void add_cause_events(migration::CauseFacts& facts, const Records& records,
                      const LauncherSeen& launcher, const kube::VmiRecord* vmi);

}  // namespace scout::cluster
