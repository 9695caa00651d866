// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <vector>

#include "preflight/judge.h"
#include "preflight/model/api.h"

/// What the rules need, asked of a cluster that runs. Blocking.
namespace scout::preflight {

/// Errors: unavailable, invalid.
[[nodiscard]] Result<Settings> read_settings(Api& api);

/// Errors: unavailable, if its VMIs cannot be read; not_found; invalid.
[[nodiscard]] Result<Snapshot> read_source(Api& api, const Wish& wish);
/// Those of them that are there no more, as NAMESPACE/NAME.
[[nodiscard]] std::set<std::string> gone_since(Api& api, const Wish& wish,
                                               const std::vector<Departure>& vms);

struct Target {
    Snapshot snapshot;
    Inquiry inquiry;
};
/// Errors: refused, if the peer may ask about the namespace of none of the VMs.
[[nodiscard]] Result<Target> read_target(Api& api, const Snapshot& offered, const Offer& offer,
                                         const Peer& peer, const Limits& limits);

/// Each address of each of these "host:port", all at once; of 8 names, and 16 addresses of each.
/// Addresses are checked after they are resolved, and dialled as they were checked.
[[nodiscard]] Dialled dial_sync_ports(Api& api, const std::vector<std::string>& names,
                                      const Limits& limits);

/// The same for a peer, which shall not explore our network by it: four literal addresses, and no
/// certificates but those of synchronization controllers.
[[nodiscard]] Dialled dial_back(Api& api, std::vector<std::string> addresses, const Limits& limits);

}  // namespace scout::preflight
