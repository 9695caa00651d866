// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace scout::migration {

/// For a migration, `pod` is its target pod.
enum class EvidenceObject : std::uint8_t {
    pod,
    vmi,
    node,
    vm,
    migration,
    attachment_pod,
    handler,
    volume
};
enum class EvidenceSource : std::uint8_t { event, condition, status, failure_reason };

/// One report by Kubernetes or KubeVirt.
struct Evidence {
    EvidenceSource source = EvidenceSource::event;
    EvidenceObject object = EvidenceObject::pod;
    std::string reason;
    std::string message;
    std::string starved;  ///< the annotation starved_resource of a kubelet's eviction
    WallTime at;          ///< the last time; the epoch if not known
    WallTime first;       ///< the first time of a repeated Event
};

/// "WHAT REASON at TIME: MESSAGE", without the parts that are empty.
[[nodiscard]] std::string cite(std::string_view what, std::string_view reason,
                               std::string_view message, WallTime at = {});
[[nodiscard]] std::string cite(const Evidence& evidence);
[[nodiscard]] std::string cite_without_time(const Evidence& evidence);

struct EvidencePlace {
    EvidenceObject object{};
    std::optional<EvidenceSource> source;  ///< none: any
};

/// In `reason` and `phrase`, '|' separates alternatives, and an empty text matches anything.
struct EvidencePattern {
    EvidencePlace place;
    std::string_view reason;  ///< the whole reason, or its start if it ends with '*'
    std::string_view phrase;  ///< a part of the message, or its start if it begins with '^'

    /// If the evidence matches, returns what follows the phrase in its message.
    [[nodiscard]] std::optional<std::string_view> match(const Evidence& evidence) const;
};

}  // namespace scout::migration
