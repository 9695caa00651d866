// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "cluster/model/disk_move_record.h"
#include "cluster/model/guard_objects.h"
#include "cluster/model/objects.h"
#include "cluster/scheduler/scheduling_objects.h"

namespace scout::cluster::guarding {

struct GuestVolume {
    std::string name;
    std::string kind;   ///< such as "containerDisk"
    std::string claim;  ///< empty if it has none
    bool is_hotplugged = false;
    bool is_read_only = false;  ///< as a CD-ROM is
    bool is_on_host = false;    ///< a hostDisk that nodes do not share

    [[nodiscard]] bool is_written_claim() const {
        return !claim.empty() && !is_read_only && kind != "ephemeral";
    }
};

/// The VM that an action concerns. A pointer is null if the input lacks the object.
struct Subject {
    std::string ns;
    std::string name;
    const Excerpt* vm = nullptr;
    const Excerpt* vmi_excerpt = nullptr;
    const kube::Vmi* vmi = nullptr;  ///< also null if it has ended
    // These three are set by Lookups::subject().
    const kube::LauncherPod* launcher = nullptr;
    const ScheduledPod* pod = nullptr;  ///< the same pod
    const ScheduledPod* target_pod = nullptr;
    boost::json::value next = nullptr;     ///< the VM after the remedy's patches
    boost::json::value running = nullptr;  ///< the VMI
    const Objects* objects = nullptr;
    // Lookups::subject() sets these too.
    std::span<const kube::SeenEvent* const> events = {};  ///< also those of earlier VMIs
    std::string_view unschedulable = {};  ///< the scheduler's message about a target pod

    /// `claim_name` is in the VM's namespace.
    [[nodiscard]] const VolumeClaim* claim(std::string_view claim_name) const;
    [[nodiscard]] bool has_guest() const;
    [[nodiscard]] bool has_template() const;
    /// Whether the condition is true in the VM or in its VMI.
    [[nodiscard]] bool has_condition(std::string_view type) const;
    [[nodiscard]] std::string_view run_strategy() const;
    /// Older dumps lack the instance type's name. The template of such a VM has no memory.
    [[nodiscard]] bool has_instance_type() const;
    [[nodiscard]] std::string_view running_instance_type() const;
    [[nodiscard]] std::vector<GuestVolume> next_volumes() const;
    [[nodiscard]] std::vector<GuestVolume> running_volumes() const;
};

[[nodiscard]] Subject find_subject(const Objects& objects, std::string_view ns,
                                   std::string_view name);

/// The record of scoutctl's open disk move, or why it cannot be read. `vm` may be null.
[[nodiscard]] std::optional<Result<disk_move::Record>> open_move(const Excerpt* vm);

[[nodiscard]] bool has_claim(const std::vector<GuestVolume>& volumes, std::string_view claim);

[[nodiscard]] inline bool is_migrating(const kube::Vmi* vmi) {
    return vmi != nullptr && vmi->migration && vmi->migration->is_under_way() &&
           !vmi->migration->failed;
}

[[nodiscard]] inline bool is_in_post_copy(const kube::Vmi* vmi) {
    return is_migrating(vmi) && vmi->migration && vmi->migration->mode == "PostCopy";
}

}  // namespace scout::cluster::guarding
