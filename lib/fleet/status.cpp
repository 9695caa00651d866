// SPDX-License-Identifier: Apache-2.0
#include "fleet/status.h"

#include <cstddef>

#include "base/text/described_json.h"

namespace scout::fleet {

std::string to_json(const AggregatorStatus& status) {
    return boost::json::serialize(described::write(status, described::Empty::keep));
}

Result<AggregatorStatus> parse_status(std::string_view json) {
    constexpr std::size_t max_agents = 100'000;
    auto status = described::parse<AggregatorStatus>(json, max_agents);
    if (status && status->version.empty()) {
        return fail(Errc::invalid, "expected the aggregator's status, found no version in it");
    }
    return status;
}

}  // namespace scout::fleet
