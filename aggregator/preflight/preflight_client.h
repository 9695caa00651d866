// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "base/async/budget.h"
#include "base/crypto/certificates.h"
#include "preflight/model/messages.h"
#include "probe/address.h"

/// Calls of pre-flight, each on a connection of its own. Blocking; any thread. Errors: those that
/// the callee answers; unavailable, timed_out, cancelled; invalid (its answer).
namespace scout::aggregator {

struct Callee {
    probe::Endpoint address;
    std::string name;         ///< in its certificate
    std::string authorities;  ///< of that, PEM
    CertifiedKey own;
};

[[nodiscard]] Result<preflight::Answer> ask_peer(const Callee& peer, const preflight::Offer& offer,
                                                 bool bulk, const Budget& budget);
[[nodiscard]] Result<probe::Ticket> ask_to_admit(const Callee& agent, bool throughput,
                                                 const std::string& asker, const Budget& budget);
/// `pod_uid`: of a launcher whose guest is measured too; may be empty.
[[nodiscard]] Result<probe::Path> ask_to_measure(const Callee& agent, const probe::Ticket& ticket,
                                                 const std::string& pod_uid,
                                                 const std::string& asker, const Budget& budget);

}  // namespace scout::aggregator
