// SPDX-License-Identifier: Apache-2.0
#include "migration/diagnosis/transfer_end.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string>

#include "migration/diagnosis/evidence.h"
#include "migration/diagnosis/signatures.h"

namespace scout::migration {
namespace {

/// On a sound network, KubeVirt's abort takes a few seconds.
constexpr std::chrono::seconds usual_abort{15};
constexpr std::chrono::seconds slowest_abort{60};
/// The default of stallProgressTimeout.
constexpr std::chrono::seconds shortest_stall{40};

const MoveSignature* signature_of_failure(std::string_view text) {
    const Evidence failure{.source = EvidenceSource::failure_reason,
                           .object = EvidenceObject::migration,
                           .message = std::string{text}};
    for (const auto& row : move_signatures()) {
        if (row.pattern.match(failure)) {
            return &row;
        }
    }
    return nullptr;
}

/// KubeVirt before 1.9 names the timeout in its message.
std::optional<std::chrono::seconds> stated_limit(std::string_view failure) {
    constexpr std::string_view phrase = "is not completed after ";
    const auto at = failure.find(phrase);
    if (at == std::string_view::npos) {
        return std::nullopt;
    }
    failure.remove_prefix(at + phrase.size());
    std::int32_t seconds = 0;
    std::from_chars(failure.data(), failure.data() + failure.size(), seconds);
    return std::chrono::seconds{seconds};
}

/// The completion timeout is a multiple of completionTimeoutPerGiB, whatever disks it counts.
bool ended_at_limit(const Transfer& transfer, std::chrono::seconds slack) {
    if (!transfer.ran || !transfer.settings || transfer.settings->completion_per_gib.count() <= 0) {
        return false;
    }
    constexpr std::chrono::seconds rounding{2};
    const auto unit = transfer.settings->completion_per_gib;
    const auto ran = *transfer.ran + rounding;
    const auto gib = static_cast<std::int64_t>(transfer.memory >> 30U);
    return ran / unit >= std::max<std::int64_t>(gib, 1) && ran % unit <= slack + rounding;
}

/// Since KubeVirt 1.9, all of virt-launcher's own aborts have one message.
TransferEnd end_of_abort(const Transfer& transfer) {
    if (!transfer.ran || !transfer.settings || ended_at_limit(transfer, slowest_abort) ||
        (transfer.stall_detection && *transfer.ran >= shortest_stall)) {
        return TransferEnd::timeout;
    }
    const auto progress = transfer.settings->progress;
    return progress.count() > 0 && *transfer.ran >= progress ? TransferEnd::stalled
                                                             : TransferEnd::other;
}

}  // namespace

bool says_unreachable(std::string_view error) {
    // Without the first letter, which libvirt capitalises and Go does not.
    constexpr std::array phrases{"onnection timed out", "o route to host", "etwork is unreachable",
                                 "dial tcp"};
    return std::ranges::any_of(
        phrases, [error](const char* each) { return error.find(each) != std::string_view::npos; });
}

std::optional<std::chrono::seconds> abort_delay(const Transfer& transfer) {
    auto limit = stated_limit(transfer.failure).value_or(std::chrono::seconds{});
    if (limit.count() <= 0 && transfer.settings && !transfer.copies_disks) {
        const auto& settings = *transfer.settings;
        // KubeVirt doubles the timeout when it forces the switch-over.
        const bool doubled = transfer.mode == "Paused" ||
                             (transfer.stall_detection && settings.allow_workload_disruption);
        limit = std::min<std::chrono::seconds>(completion_limit(settings, transfer.memory),
                                               std::chrono::years{1}) *
                (doubled ? 2 : 1);
    }
    if (!transfer.ran || limit.count() <= 0 || transfer.mode == "PostCopy" ||
        *transfer.ran <= limit + slowest_abort) {
        return std::nullopt;
    }
    return *transfer.ran - limit;
}

TransferEnd transfer_end(const Transfer& transfer) {
    if (abort_delay(transfer) || says_unreachable(transfer.failure)) {
        return TransferEnd::network;
    }
    const auto* row = signature_of_failure(transfer.failure);
    if (row != nullptr && row->role == MoveRole::stated && row->cause == MoveCause::timeout) {
        return stated_limit(transfer.failure) ? TransferEnd::timeout : TransferEnd::stalled;
    }
    if (row == nullptr || transfer.abort_requested) {
        return TransferEnd::other;
    }
    if (row->role == MoveRole::aborted) {
        return end_of_abort(transfer);
    }
    // KubeVirt's own abort can close the connection before libvirt has reported it.
    if (row->role == MoveRole::connection && transfer.abort_status == "Succeeded" &&
        ended_at_limit(transfer, usual_abort)) {
        return TransferEnd::timeout;
    }
    return row->cause == MoveCause::network ? TransferEnd::network : TransferEnd::other;
}

}  // namespace scout::migration
