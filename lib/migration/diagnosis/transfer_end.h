// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "migration/policy/migration_settings.h"

/// Tells a timeout from a broken network. Each can end with the other's message. Pure.
namespace scout::migration {

enum class TransferEnd : std::uint8_t {
    other,
    timeout,  ///< The guest did not converge. Only here do more bandwidth or post-copy help.
    stalled,  ///< The progress timeout ended it: no data arrived, so the network is suspect.
    network,  ///< The connection failed, or KubeVirt's abort hung.
};

/// From a migrationState and its VMI.
struct Transfer {
    std::string_view failure = {};
    std::string_view abort_status = {};
    bool abort_requested = false;
    std::string_view mode = {};
    std::optional<std::chrono::seconds> ran = {};    ///< until its end, or until now
    std::optional<MigrationSettings> settings = {};  ///< that it ran with
    std::uint64_t memory = 0;                        ///< the guest's, in bytes; 0: not known
    bool copies_disks = false;                       ///< they lengthen the completion timeout
    bool stall_detection = false;                    ///< the feature gate MigrationStallDetection
};

/// How a failed transfer ended.
[[nodiscard]] TransferEnd transfer_end(const Transfer& transfer);

/// How long it ran beyond its completion timeout, if an abort on a sound network takes less.
[[nodiscard]] std::optional<std::chrono::seconds> abort_delay(const Transfer& transfer);

/// Whether an error says that the other node could not be reached. No abort causes that.
[[nodiscard]] bool says_unreachable(std::string_view error);

}  // namespace scout::migration
