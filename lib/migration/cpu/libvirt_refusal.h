// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace scout::migration {

/// Why libvirt or QEMU on a migration's target refused the guest.
struct LibvirtRefusal {
    enum class Kind : std::uint8_t {
        missing_features,  ///< `names` are the features; empty if the message has none
        extra_features,    ///< the target would add features that the guest must not see
        model,
        vendor,
        tsc,
        address_bits,  ///< the target has too few physical address bits
        cpu,           ///< the CPU or its state, without further detail
        machine_type,
        device,  ///< a device is missing on the target, or its state does not load there
    };

    Kind kind = Kind::cpu;
    std::vector<std::string> names;  ///< the features, model, vendor, machine type or device

    [[nodiscard]] bool is_about_cpu() const noexcept {
        return kind != Kind::machine_type && kind != Kind::device;
    }

    friend bool operator==(const LibvirtRefusal&, const LibvirtRefusal&) = default;
};

/// Finds a refusal in a migration's failureReason or in an Event's message. Returns nothing for
/// other failures, such as timeouts and broken connections, and for QEMU's mere warnings.
[[nodiscard]] std::optional<LibvirtRefusal> find_libvirt_refusal(std::string_view failure);

/// A clause such as "the target lacks the CPU features hle, rtm".
[[nodiscard]] std::string describe(const LibvirtRefusal& refusal);

}  // namespace scout::migration
