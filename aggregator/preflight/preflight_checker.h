// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "aggregator/preflight/preflight_client.h"
#include "kube/client/rate_limit.h"
#include "kube/config/access.h"
#include "migration/cpu/cpu_map.h"

namespace scout::preflight {
class Api;
struct Departure;
}  // namespace scout::preflight

namespace scout::aggregator {

/// The course of one pre-flight, as source and as target. Each reads the cluster anew, settings and
/// peers too, so any replica can do it. Blocking; any thread.
class PreflightChecker {
public:
    /// `space`: that of our agents' pods.
    PreflightChecker(kube::ClusterAccess access, std::string space,
                     std::optional<migration::CpuMap> map)
        : access_(std::move(access)), space_(std::move(space)), map_(std::move(map)) {}

    /// Our certificate, and the authorities of our agents'.
    void use(CertifiedKey own, std::string authorities);

    /// Whatever goes wrong with the target is in the report. Errors: not_found, invalid (VMs, URL);
    /// refused (no such peer); unavailable (our API server).
    [[nodiscard]] Result<preflight::Report> check(const preflight::Wish& wish,
                                                  const Budget& budget) const;

    /// `certificate`: the caller's. Errors: refused, invalid, unavailable.
    [[nodiscard]] Result<preflight::Answer> answer(preflight::Offer offer,
                                                   const std::string& certificate,
                                                   const std::function<void(const char*)>& progress,
                                                   const Budget& budget) const;

    /// Between two nodes of this cluster. Errors: not_found (no agent), those of
    /// preflight_client.h.
    [[nodiscard]] Result<preflight::Observed> probe(const std::string& from, const std::string& to,
                                                    bool throughput, const Budget& budget) const;

private:
    [[nodiscard]] Callee ours() const;
    /// Who calls, if it may now: a hundred times in a row, then once a second.
    [[nodiscard]] Result<preflight::Peer> caller(const preflight::Settings& settings,
                                                 const std::string& certificate,
                                                 SteadyTime now) const;
    [[nodiscard]] Result<Callee> agent_on(preflight::Api& api, const std::string& node) const;
    [[nodiscard]] Result<probe::Ticket> admit(preflight::Api& api, const std::string& node,
                                              bool throughput, const std::string& asker) const;
    [[nodiscard]] Result<probe::Path> measure(preflight::Api& api, const preflight::Departure& vm,
                                              const preflight::Answer& answer,
                                              const preflight::Limits& limits) const;

    kube::ClusterAccess access_;
    std::string space_;
    std::optional<migration::CpuMap> map_;
    mutable std::mutex lock_;
    mutable std::map<std::string, kube::RateLimit> rates_;  ///< by peer
    Callee ours_;                                           ///< without address and name
};

}  // namespace scout::aggregator
