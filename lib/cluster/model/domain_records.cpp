// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/domain_records.h"

#include <cstddef>
#include <utility>

#include "base/text/described_json.h"

namespace scout::cluster {
namespace domain_records {

constexpr std::size_t max_bytes = 1024;

struct StoredEvent {
    std::string pod;
    std::string kind;
    std::string detail;
    std::string disk;
};
BOOST_DESCRIBE_STRUCT(StoredEvent, (), (pod, kind, detail, disk))

}  // namespace domain_records

std::string annotation_of(const GuestEvent& guest) {
    return boost::json::serialize(described::write(
        domain_records::StoredEvent{.pod = guest.pod,
                                    .kind = std::string{to_string(guest.event.kind)},
                                    .detail = guest.event.detail,
                                    .disk = guest.event.disk}));
}

std::optional<GuestEvent> guest_event(const kube::SeenEvent& event) {
    const auto text = event.domain_event.view();
    // The API server accepts an Event about an object of another namespace.
    if (text.empty() || text.size() > domain_records::max_bytes ||
        event.kind != "VirtualMachineInstance" || event.space != event.meta.space) {
        return std::nullopt;
    }
    const auto stored = described::parse<domain_records::StoredEvent>(text);
    const auto kind = stored ? migration::domain_event_kind(stored->kind) : std::nullopt;
    if (!kind) {
        return std::nullopt;
    }
    auto read = migration::reportable(
        {.at = event.at, .kind = *kind, .detail = stored->detail, .disk = stored->disk});
    if (!read) {
        return std::nullopt;
    }
    return GuestEvent{.pod = stored->pod, .event = *std::move(read)};
}

boost::json::value stats_json(const std::optional<migration::MigrationStats>& stats) {
    return described::write(stats, described::Empty::keep);
}

std::optional<migration::MigrationStats> recorded_stats(const kube::Labels& annotations) {
    return parse_stats(annotations.find(stats_annotation).value_or(""));
}

std::optional<migration::MigrationStats> parse_stats(std::string_view annotation) {
    if (annotation.empty() || annotation.size() > domain_records::max_bytes) {
        return std::nullopt;
    }
    const auto stats = described::parse<migration::MigrationStats>(annotation);
    return stats && is_plausible(*stats) ? std::optional{*stats} : std::nullopt;
}

}  // namespace scout::cluster
