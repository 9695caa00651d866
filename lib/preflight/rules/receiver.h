// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "preflight/rules/arrival.h"

namespace scout::preflight {

/// What waits for the VM, if anything does: that it is a receiver, of the same id, and of a
/// specification that the guest cannot tell from its own; KubeVirt checks none of it (case 35).
void judge_receiver(Arrival& vm);

/// Its namespace, and the Secrets, ConfigMaps, networks and claims of devices that it refers to.
void judge_references(Arrival& vm, const Snapshot& offered, const Snapshot& target);

}  // namespace scout::preflight
