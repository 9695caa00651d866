// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/async/budget.h"
#include "probe/address.h"
#include "probe/facts.h"

namespace scout::probe {

/// Dials a synchronization controller without a key, and goes past the handshake: under TLS 1.3 its
/// verdict comes with the first read (dossier §16). It is open if it shows a certificate and then
/// speaks, be it to ask for ours. Nothing is called there. Blocking, for 7 s at most.
[[nodiscard]] Dial dial_sync_port(const Endpoint& address, const Budget& budget);

}  // namespace scout::probe
