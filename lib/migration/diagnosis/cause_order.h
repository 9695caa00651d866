// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "migration/diagnosis/cause.h"

/// What came first: the end of a guest, or a deletion. Pure; any thread; nothing here fails.
namespace scout::migration {

/// The clocks of nodes and of the API server, at most, as far as causes go.
inline constexpr std::chrono::seconds clocks_differ{5};

[[nodiscard]] inline bool is_dated(WallTime time) noexcept {
    return time != WallTime{};
}

/// The epoch: it has not ended, or the time is not known.
[[nodiscard]] WallTime end_of_guest(const CauseFacts& facts) noexcept;

/// The Event by which the kubelet stopped the launcher while its guest ran, or null. Its words are
/// the same for a deleted pod, an eviction and a failed probe.
[[nodiscard]] const Evidence* launcher_stop(const CauseFacts& facts) noexcept;

/// Whether something that lasted from `first` to `last` can explain the launcher's end: it began
/// before the stop, and was not over more than `window` earlier. Returns why not, or nothing.
[[nodiscard]] std::string time_mismatch(const CauseFacts& facts, WallTime first, WallTime last,
                                        std::chrono::seconds window);

[[nodiscard]] bool began_after_stop(const CauseFacts& facts, WallTime time) noexcept;

/// The Event that the guest reached a migration's target within seconds of that time, or null.
[[nodiscard]] const Evidence* handover_near(const CauseFacts& facts, WallTime time) noexcept;

/// Whether Events show that the guest left this launcher after its stop, and ended only later.
[[nodiscard]] bool migrated_after_stop(const CauseFacts& facts) noexcept;

/// Whether the launcher was stopped before a migration took its guest away. The source of any other
/// migration is stopped afterwards, if at all.
[[nodiscard]] bool was_stopped_before_leaving(const CauseFacts& facts) noexcept;

/// Whose a deletion of the VMI is. KubeVirt deletes what a VirtualMachine or a replica set controls
/// once it is final, in the same second, and before its launcher has ended (syncRunStrategy() of
/// its pkg/virt-controller/watch/vm/vm.go, cleanFinishedVmis() of watch/replicaset/replicaset.go),
/// and no other VMI. Who stops a VM deletes it before: its guest ends by that. Ends are dated by
/// the clock of the node and deletions by that of the API server: within seconds the order is no
/// proof.
enum class Deletion : std::uint8_t {
    owners,          ///< it came before the end, or nobody else deletes it
    perhaps_owners,  ///< by the clocks it came before
    perhaps_after,   ///< by the clocks it came with the end or after it
    after_the_end,
    while_stopping,  ///< something else had stopped the launcher before
};
[[nodiscard]] Deletion deletion_of(const CauseFacts& facts) noexcept;

/// Its pod was deleted while its guest ran, and not because its VMI was: what is left after a
/// guest's end is deleted, too.
[[nodiscard]] bool is_pod_deleted_first(const CauseFacts& facts) noexcept;

/// The launcher was stopped while its guest ran, and nobody had deleted its pod.
[[nodiscard]] bool is_kubelets_stop(const CauseFacts& facts) noexcept;

}  // namespace scout::migration
