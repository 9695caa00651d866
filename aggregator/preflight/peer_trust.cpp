// SPDX-License-Identifier: Apache-2.0
#include "aggregator/preflight/peer_trust.h"

#include <algorithm>
#include <chrono>

#include <spdlog/spdlog.h>

#include "base/crypto/certificate_facts.h"
#include "base/crypto/certificates.h"
#include "base/logging.h"

namespace scout::aggregator {
namespace {

constexpr std::chrono::days peer_trust_notice{30};

}  // namespace

WallTime peer_trust_expiry(std::string_view ca_bundle) {
    WallTime latest{};
    for (const auto& authority : certificate_facts(ca_bundle)) {
        latest = std::max(latest, renewal_time(authority.validity));
    }
    return latest;
}

PeerTrust::PeerTrust(prometheus::Registry& metrics)
    : expiries_(prometheus::BuildGauge()
                    .Name("virt_scout_peer_trust_expires_seconds")
                    .Help("When the peer replaces the CA that was imported, in Unix time.")
                    .Register(metrics)) {}

void PeerTrust::update(const std::vector<preflight::Peer>& peers, WallTime now) {
    for (auto each = entries_.begin(); each != entries_.end();) {
        if (std::ranges::count(peers, each->first, &preflight::Peer::name) == 0) {
            expiries_.Remove(each->second.gauge);
            each = entries_.erase(each);
        } else {
            ++each;
        }
    }
    for (const auto& peer : peers) {
        const auto expiry = peer_trust_expiry(peer.ca_bundle);
        const auto seconds = std::chrono::floor<std::chrono::seconds>(expiry.time_since_epoch());
        auto& entry = entries_[peer.name];
        entry.gauge = &expiries_.Add({{"peer", peer.name}});
        entry.gauge->Set(static_cast<double>(seconds.count()));
        if (now + peer_trust_notice > expiry && now >= entry.next_warning) {
            entry.next_warning = now + std::chrono::days{1};
            spdlog::warn(
                "the trust in a peer {}; renew its CA and run 'scoutctl trust import' again "
                "peer={} expiry={}",
                now < expiry ? "expires soon" : "has expired", log_value(peer.name),
                rfc3339(expiry));
        }
    }
}

}  // namespace scout::aggregator
