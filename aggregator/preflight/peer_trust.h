// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <prometheus/family.h>
#include <prometheus/gauge.h>
#include <prometheus/registry.h>

#include "base/clock.h"
#include "preflight/model/messages.h"

namespace scout::aggregator {

/// When a peer stops using the imported CA. That is its renewal, four months before it expires.
/// With several CAs the latest counts. Without a readable one, the result is the epoch.
[[nodiscard]] WallTime peer_trust_expiry(std::string_view ca_bundle);

/// Reports when the trust in each peer expires: as a metric, and in the last 30 days also as a
/// daily log line. Loop thread; the registry outlives it.
class PeerTrust {
public:
    explicit PeerTrust(prometheus::Registry& metrics);

    void update(const std::vector<preflight::Peer>& peers, WallTime now);

private:
    struct Entry {
        prometheus::Gauge* gauge = nullptr;
        WallTime next_warning;
    };

    prometheus::Family<prometheus::Gauge>& expiries_;
    std::map<std::string, Entry, std::less<>> entries_;
};

}  // namespace scout::aggregator
