// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>
#include <string_view>

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include "drain/disks/request.h"
#include "kube/json/json_pointer.h"
#include "kube/objects/meta.h"

namespace scout::drain::disks {

namespace json = boost::json;
using kube::pointer::at;
using kube::pointer::has;
using kube::pointer::is_true;
using kube::pointer::items;
using kube::pointer::text;

/// On a new claim. The value is the claim that it replaces.
inline constexpr std::string_view origin_annotation = "virt-scout.io/disk-from";

inline constexpr std::string_view vm_volumes = "/spec/template/spec/volumes";
inline constexpr std::string_view vm_copy_state = "/status/volumeUpdateState/volumeMigrationState";

/// One VM's objects, in the order in which they are read. A missing object is JSON null.
struct View {
    json::value vm = nullptr;
    json::array migrations = {};  ///< the unfinished ones
    json::value vmi = nullptr;
    json::array pods = {};
    json::array claims = {};  ///< not read while a guest is being copied
    json::array events = {};  ///< of the record's VMI, once that has ended

    /// Whether a VMI exists that has not ended, and is not being deleted.
    [[nodiscard]] bool is_alive() const;
    [[nodiscard]] bool has_vmi_of(const Record& record) const;
    /// The VMI's newest pod on its node. One that has not ended comes first.
    [[nodiscard]] const json::value& launcher() const;
    [[nodiscard]] const json::value& claim(std::string_view name) const;
    /// Whether the new claim itself confirms the record, which any editor of the VM can write.
    [[nodiscard]] bool has_made(const Record& record, const Disk& disk) const;
    /// `action` is "Start" or "Stop".
    [[nodiscard]] bool has_request(std::string_view action) const;
    /// Whether KubeVirt's VM controller has seen the present spec.
    [[nodiscard]] bool is_observed() const;
    /// Whether the virt-handlers have a migration that has not ended.
    [[nodiscard]] bool is_handed_off() const;
    /// Whether the VMI's next migration would copy disks.
    [[nodiscard]] bool has_pending_copy() const;

    // Each of these is unknown for a mixture, or for other claims.
    [[nodiscard]] Side vm_side(const Record& record) const;
    [[nodiscard]] Side vmi_side(const Record& record) const;
    /// What the running launcher mounts.
    [[nodiscard]] Side guest_side(const Record& record) const;
};

[[nodiscard]] Side pod_side(const json::value& pod, const Record& record);
[[nodiscard]] std::string_view claim_of(const json::value& volume);
[[nodiscard]] std::string_view run_strategy_of(const json::value& vm);

/// The first entry that has this text at `path`.
[[nodiscard]] const json::value& find_by(std::span<const json::value> list, std::string_view path,
                                         std::string_view value);
[[nodiscard]] const json::value& condition(const json::value& object, std::string_view type);
[[nodiscard]] bool has_condition(const json::value& object, std::string_view type);
[[nodiscard]] std::string_view annotation(const json::value& object, std::string_view key);
[[nodiscard]] std::string_view role_of(const json::value& claim);
[[nodiscard]] kube::ObjectMeta meta_of(const json::value& object);
[[nodiscard]] bool is_final(const json::value& object);
[[nodiscard]] bool is_deleted(const json::value& object);
[[nodiscard]] bool is_fence(const json::value& migration);

}  // namespace scout::drain::disks
