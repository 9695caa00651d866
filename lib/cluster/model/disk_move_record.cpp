// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/disk_move_record.h"

#include <algorithm>
#include <chrono>

#include <boost/describe/enum_to_string.hpp>
#include <boost/json/serialize.hpp>

#include "base/text/described_json.h"
#include "base/text/versioned_record.h"
#include "kube/json/timestamps.h"
#include "migration/core/label_syntax.h"

namespace scout::cluster::disk_move {
namespace {

bool is_complete(const Record& record) {
    return !record.disks.empty() &&
           (record.phase != Phase::finishing || record.good != Side::unknown) &&
           std::ranges::none_of(record.disks, [](const Disk& disk) {
               using migration::is_dns_subdomain;
               return !is_dns_subdomain(disk.volume) || !is_dns_subdomain(disk.old_claim) ||
                      !is_dns_subdomain(disk.new_claim) || disk.old_claim == disk.new_claim;
           });
}

}  // namespace

std::string_view to_string(Phase phase) noexcept {
    return boost::describe::enum_to_string(phase, "");
}

std::string_view to_string(Side side) noexcept {
    if (side == Side::unknown) {
        return "unknown";
    }
    return side == Side::old_claims ? "old" : "new";
}

Result<Record> parse_record(std::string_view text) {
    auto record = described::parse_versioned<Record>(text);
    if (record && !is_complete(*record)) {
        return fail(Errc::invalid, "it does not name the claims");
    }
    return record;
}

std::string record_text(const Record& record) {
    return boost::json::serialize(described::write(record));
}

bool is_driven(const Record& record, WallTime now) {
    const auto renewed = record.holder ? kube::parse_time(record.holder->renewed) : std::nullopt;
    return renewed && now - *renewed < std::chrono::minutes{1};
}

std::vector<std::string> claims_of(const Record& record, Side side) {
    std::vector<std::string> out;
    for (const auto& disk : record.disks) {
        if (side != Side::unknown) {
            out.push_back(side == Side::old_claims ? disk.old_claim : disk.new_claim);
        }
    }
    return out;
}

}  // namespace scout::cluster::disk_move
