// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>

#include "cluster/source/records.h"
#include "migration/diagnosis/cause.h"

namespace scout::cluster {

/// A launcher, as the object or only by its name in Events.
struct LauncherSeen {
    std::string space;
    std::string name;
    std::string vmi_name;
    const kube::PodRecord* pod = nullptr;
    std::string perhaps_of;  ///< another VM that it may have been of; empty: it was of this one
    bool of_earlier_vmi = false;  ///< known only by Events about a VMI before the present one

    [[nodiscard]] std::string uid() const { return pod == nullptr ? "" : pod->meta.uid; }
};

/// When it ended, where that is told.
[[nodiscard]] std::optional<WallTime> end_of(const kube::PodRecord& pod);

/// It was made for a migration that did not get the VM there, or has not yet. `vmi`: that of its
/// VM; may be null.
[[nodiscard]] bool is_mere_target(const Records& records, const kube::PodRecord& pod,
                                  const kube::VmiRecord* vmi);

/// The same of one that is known by Events alone, where they tell: its VMI ran in its first
/// launcher all the time, it never got a node, or its VMI ended on another node.
[[nodiscard]] bool was_mere_target(const Records& records, const LauncherSeen& gone,
                                   const kube::VmiRecord* vmi);

/// Whether the VMI's guest runs in this pod, or did when it ended.
[[nodiscard]] bool is_last_holder(const Records& records, const kube::PodRecord& pod,
                                  const kube::VmiRecord& vmi);

/// What is known of a launcher's end. `vmi`: of the name of its VM, whether its own or a later one;
/// may be null.
[[nodiscard]] migration::CauseFacts cause_facts(const Records& records,
                                                const LauncherSeen& launcher,
                                                const kube::VmiRecord* vmi);

/// What was ending a launcher at a moment, by what its pod and the Events of it alone tell;
/// unknown: nothing, as far as they go. No moment: at any.
[[nodiscard]] migration::Cause ending_told(const Records& records, const LauncherSeen& launcher,
                                           std::optional<WallTime> until);

}  // namespace scout::cluster
