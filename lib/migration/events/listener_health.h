// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <boost/describe/class.hpp>

/// Member names are JSON keys. Readers must expect codes that they do not know.
namespace scout::migration {

struct LauncherConnections {
    /// connecting, connected, refused, permission-denied, hanging, throttled or invalid
    std::string state;
    std::uint32_t count = 0;

    bool operator==(const LauncherConnections&) const = default;
};
BOOST_DESCRIBE_STRUCT(LauncherConnections, (), (state, count))

/// Whether a node's agent receives libvirt's domain events.
struct ListenerHealth {
    std::string state = "off";  ///< off, no-listener, no-libvirt, pods-unreadable or listening
    std::vector<LauncherConnections> launchers = {};
    std::uint64_t gaps = 0;  ///< how often events may have been lost

    bool operator==(const ListenerHealth&) const = default;
};
BOOST_DESCRIBE_STRUCT(ListenerHealth, (), (state, launchers, gaps))

}  // namespace scout::migration
