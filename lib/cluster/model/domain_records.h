// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "kube/json/labels.h"
#include "kube/kubevirt/records.h"
#include "migration/events/domain_event.h"
#include "migration/events/migration_stats.h"

/// How libvirt's events are stored in the cluster. Tenants can write these annotations too.
namespace scout::cluster {

inline constexpr std::string_view domain_event_annotation = "virt-scout.io/domain-event";
inline constexpr std::string_view stats_annotation = "virt-scout.io/migration-stats";

struct GuestEvent {
    std::string pod;  ///< the launcher's name
    migration::DomainEvent event;
};

[[nodiscard]] std::string annotation_of(const GuestEvent& guest);
/// Nothing for any other Event.
[[nodiscard]] std::optional<GuestEvent> guest_event(const kube::SeenEvent& event);

[[nodiscard]] boost::json::value stats_json(const std::optional<migration::MigrationStats>& stats);
/// From a migration's annotations. Nothing if they have no plausible values.
[[nodiscard]] std::optional<migration::MigrationStats> recorded_stats(
    const kube::Labels& annotations);

[[nodiscard]] std::optional<migration::MigrationStats> parse_stats(std::string_view annotation);

}  // namespace scout::cluster
