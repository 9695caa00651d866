// SPDX-License-Identifier: Apache-2.0
#include "cluster/diagnosis/move_transfer.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "cluster/diagnosis/move_evidence.h"
#include "cluster/policy/migration_numbers.h"

namespace scout::cluster {
namespace {

/// No object has the size of a VM's ephemeral disks, which KubeVirt adds to the timeout.
constexpr std::uint64_t assumed_disk_bytes = 20'000'000'000;

/// What KubeVirt's completion timeout counts; nothing if a size is missing.
std::optional<std::uint64_t> transfer_bytes(const kube::VmiRecord& vmi) {
    constexpr std::uint64_t max_bytes = std::uint64_t{1} << 56U;
    auto sizes = vmi.migrated_sizes;
    sizes.push_back(vmi.memory);
    std::uint64_t bytes = 0;
    for (const auto& text : sizes) {
        const auto size = migration::Quantity::parse(text.view());
        if (!size) {
            return std::nullopt;
        }
        bytes = std::min(bytes + std::min(size->rounded_up(), max_bytes), max_bytes);
    }
    return bytes;
}

}  // namespace

migration::StuckTransfer transfer_of(const kube::MoveRecord& move, const kube::VmiRecord* vmi,
                                     const kube::KubeVirt* kubevirt) {
    constexpr std::chrono::seconds longest = std::chrono::days{365};
    migration::StuckTransfer transfer;
    auto settings = migration::settings_in_force(overrides_of(kubevirt), nullptr);
    if (const auto* state = state_of_move(move, vmi)) {
        transfer.began = state->start;
        // The target sets the end when it has the guest, before anything sets `completed`.
        transfer.ended = state->completed || !state->failed ? state->end : std::nullopt;
        transfer.post_copy = state->mode == "PostCopy";
        settings = state->settings ? settings_of(*state->settings) : settings;
    }
    const auto bytes = vmi == nullptr ? std::nullopt : transfer_bytes(*vmi);
    if (!bytes || settings.completion_per_gib.count() <= 0) {
        const bool volumes = vmi != nullptr && !vmi->migrated_sizes.empty();
        transfer.expected = std::chrono::hours{volumes ? 24 : 2};
        transfer.limit = bytes ? "it has no completion timeout" : "its timeout is not known";
        return transfer;
    }
    const bool disks = vmi->migration_method == "BlockMigration";
    const auto limit = std::min(
        migration::completion_limit(settings, *bytes + (disks ? assumed_disk_bytes : 0)), longest);
    // At the timeout KubeVirt may switch to post-copy or pause the guest, and go on.
    const bool goes_on = settings.allow_workload_disruption || transfer.post_copy;
    transfer.expected = goes_on ? 2 * limit : limit;
    transfer.limit = "its completion timeout of " +
                     std::to_string(migration::completion_limit(settings, *bytes).count()) + " s" +
                     (disks ? ", plus the time for its local disks," : "") + " has passed";
    return transfer;
}

}  // namespace scout::cluster
