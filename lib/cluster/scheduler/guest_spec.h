// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "migration/scheduler/cluster.h"

namespace scout::cluster {

/// A Multus network of a VMI.
struct GuestNetwork {
    SharedText definition;      ///< NAME or NAMESPACE/NAME
    bool is_default = false;    ///< it replaces the pod network
    bool is_unplugged = false;  ///< its interface has the state "absent"
};

/// The parts of a VMI from which KubeVirt computes a launcher's requests. Memory is in bytes.
struct GuestSpec {
    migration::scheduling::Resources requests;  ///< spec.domain.resources
    migration::scheduling::Resources limits;
    migration::scheduling::Resources devices;  ///< GPUs and host devices, by resource name
    std::int64_t memory = 0;                   ///< spec.domain.memory.guest
    std::string page_size;                     ///< of huge pages; empty without them
    std::int64_t vcpus = 1;
    std::int64_t io_threads = 0;
    std::int64_t device_overhead = 0;  ///< for graphics, VFIO, a TPM, probes and the like
    std::optional<std::int64_t> reported_overhead;  ///< of the present launcher
    std::vector<std::string> bindings;              ///< network binding plugins
    std::vector<std::string> hyperv;                ///< enlightenments that have a node label
    std::vector<GuestNetwork> networks;
    std::string priority_class;
    std::int64_t container_disks = 0;
    std::optional<bool> console_log;  ///< none: the KubeVirt object decides
    bool dedicated_cpus = false;
    bool isolated_emulator = false;
    bool overcommits_overhead = false;
    bool passt = false;
    bool needs_tun = false;
    bool needs_vhost_net = false;
    bool needs_vsock = false;
    bool boots_from_image = false;  ///< its kernel comes from a container image

    /// False if the specification has no memory or could not be read.
    [[nodiscard]] bool has_memory() const {
        return memory > 0 || requests.contains("memory") || limits.contains("memory");
    }
};

}  // namespace scout::cluster
