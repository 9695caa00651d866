// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "preflight/model/json.h"
#include "preflight/model/result.h"
#include "probe/facts.h"

/// What two clusters tell each other, and what they are told by their admins. Plain data.
namespace scout::preflight {

/// Raised when the same members come to mean more; sides of different ones warn.
inline constexpr int protocol_version = 1;
inline constexpr std::size_t most_vms = 2000;  ///< of one check
inline constexpr std::uint16_t peer_port = 9287;

/// Which VMs are to go where.
struct Wish {
    std::string space;               ///< empty: any
    std::vector<std::string> names;  ///< empty: all that run and match the selector
    std::string selector;            ///< of labels, as kubectl takes it
    std::string url;                 ///< empty: sendTo.connectURL of the VM's migration
    std::string target_space;        ///< empty: that of the receiver, else the same
    bool throughput = false;
    bool same_space_only = false;  ///< who asks may have rights in no other
};

/// From the source to the target.
struct Offer {
    int version = 0;
    std::string objects;  ///< JSON, stripped of all that no rule reads
    std::string target_space;
    bool throughput = false;
    bool same_space_only = false;
};

struct VmAnswer {
    std::string vmi;
    std::string node;
    Findings findings;
};

/// The sync ports that one side has dialled.
struct Dialled {
    bool has_migration_interface = false;
    std::vector<probe::SyncPort> ports;
};

/// From the target to the source.
struct Answer {
    int version = 0;
    Findings shared;  ///< hold for every VM
    std::vector<VmAnswer> vms;
    std::string ca_bundle;
    std::vector<std::string> sync_addresses;
    std::string migration_network;
    unsigned parallel_migrations = 0;
    Dialled dialled;
    std::optional<probe::Ticket> ticket;
    std::string no_ticket;  ///< why there is none
};

/// All that probes have seen: what `scoutctl probe` writes and --observed reads.
struct Observed {
    Dialled from_source;
    Dialled from_target;
    std::optional<probe::Path> path;
    std::string no_path;  ///< why there is none
};

/// Another cluster that may be dialled: an entry of ScoutConfig.spec.peers.
struct Peer {
    std::string name;
    std::string ca_bundle;           ///< of its virt-scout, PEM
    std::vector<std::string> hosts;  ///< of connection URLs that lead to it
    std::string address;  ///< "host:port" of its aggregators; empty: that host, and peer_port
    std::vector<std::string> namespaces;  ///< that it may ask about here; "*": all
    bool node_names = false;              ///< and other names of this cluster may be told to it
    bool throughput = false;              ///< it may have measured
};

/// ScoutConfig.spec.preflight
struct Limits {
    std::uint32_t max_rtt_ms = 10;
    std::uint32_t min_bandwidth_mbps = 1000;
    std::uint32_t max_clock_skew_ms = 5000;
    std::uint32_t min_certificate_minutes = 60;  ///< KubeVirt's own last a day
    bool allow_local_addresses = false;
    bool allow_other_namespaces = false;  ///< else objects wish same_space_only
    bool automatic = false;               ///< for each migration with sendTo
    std::string prometheus_url;
    /// Free bytes of the storage class $class.
    std::string pool_query =
        R"(sum(csi_external_provisioner_capacity_available{storageclass="$class"}))";
};

/// Of ScoutConfig.spec.
struct Settings {
    Limits preflight;
    std::vector<Peer> peers;
};

/// Of the structs above, Report, CheckResult, probe::Ticket and probe::Path. Members that are not
/// known are passed over. Errors: invalid.
template <class T>
[[nodiscard]] Result<T> from_json(std::string_view text);
template <class T>
[[nodiscard]] std::string to_json(const T& value);

}  // namespace scout::preflight
