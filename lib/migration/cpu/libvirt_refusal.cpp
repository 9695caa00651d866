// SPDX-License-Identifier: Apache-2.0
#include "migration/cpu/libvirt_refusal.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <cstddef>

namespace scout::migration {
namespace {

using RefusalKind = LibvirtRefusal::Kind;

/// What follows the fixed part of a message.
enum class RefusalTail : std::uint8_t { nothing, name, list };

struct RefusalMessage {
    std::string_view text;
    RefusalKind kind;
    RefusalTail tail = RefusalTail::nothing;
    std::string_view also = {};  ///< must be in the failure too
};

// The first match wins, so specific messages come before general ones.
constexpr auto refusal_messages = std::to_array<RefusalMessage>({
    // libvirt: cpu_x86.c, cpu.c, qemu_process.c, qemu_validate.c
    {"missing features: ", RefusalKind::missing_features, RefusalTail::list, "match specification"},
    {"extra features: ", RefusalKind::extra_features, RefusalTail::list, "match specification"},
    {"does not provide required features: ", RefusalKind::missing_features, RefusalTail::list},
    {"Host CPU does not provide required features", RefusalKind::missing_features},
    {"Host CPU provides forbidden feature ", RefusalKind::extra_features, RefusalTail::name},
    {"Host CPU provides forbidden features: ", RefusalKind::extra_features, RefusalTail::list},
    {"Unknown CPU feature ", RefusalKind::missing_features, RefusalTail::name},
    {"unknown CPU feature: ", RefusalKind::missing_features, RefusalTail::name},
    {"Unknown CPU model ", RefusalKind::model, RefusalTail::name},
    {"CPU model ", RefusalKind::model, RefusalTail::name, " is not supported by hypervisor"},
    {"does not match required CPU model ", RefusalKind::model, RefusalTail::name},
    {"does not match required CPU vendor ", RefusalKind::vendor, RefusalTail::name},
    {"Unknown CPU vendor ", RefusalKind::vendor, RefusalTail::name},
    {"is outside tolerance range", RefusalKind::tsc, RefusalTail::nothing, "TSC frequency"},
    {"TSC scaling is not supported by the host CPU", RefusalKind::tsc},
    {"support invariant TSC", RefusalKind::tsc},
    {"virtual CPU address bits cannot exceed", RefusalKind::address_bits},
    {"does not support machine type ", RefusalKind::machine_type, RefusalTail::name},
    {"the CPU is incompatible with host CPU", RefusalKind::cpu},
    {"guest and host CPU are not compatible", RefusalKind::cpu},
    {"t match specification", RefusalKind::cpu, RefusalTail::nothing, "guest CPU doesn"},
    {"Target CPU ", RefusalKind::cpu, RefusalTail::nothing, "does not match source"},
    // QEMU: target/i386, target/s390x, system/vl.c, migration/
    {"unable to find CPU model ", RefusalKind::model, RefusalTail::name},
    {"t support requested features", RefusalKind::missing_features},
    {"features requested in the CPU model are not available", RefusalKind::missing_features},
    {"and migrated TSC frequency", RefusalKind::tsc},
    // The mismatch alone is a warning, which QEMU also prints when the guest runs.
    {"TSC frequency mismatch", RefusalKind::tsc, RefusalTail::nothing, "kvm_arch_init_vcpu failed"},
    {"phys-bits too low", RefusalKind::address_bits},
    {"failed to set MSR ", RefusalKind::cpu},
    {"of device 'cpu'", RefusalKind::cpu, RefusalTail::nothing, "error while loading state"},
    {"Machine type received is ", RefusalKind::machine_type, RefusalTail::name},
    {"unsupported machine type", RefusalKind::machine_type},
    {"is not a valid device model name", RefusalKind::device},
    {"Unknown savevm section or instance ", RefusalKind::device, RefusalTail::name},
    {"Unknown ramblock ", RefusalKind::device, RefusalTail::name},
    {"Length mismatch: ", RefusalKind::device, RefusalTail::name},
    {"Size mismatch: ", RefusalKind::device, RefusalTail::name},
    {"VFIO migration is not supported in", RefusalKind::device},
    {"t support migration", RefusalKind::device, RefusalTail::nothing, "VFIO device doesn"},
    {"savevm: unsupported version", RefusalKind::device},
    // A broken connection also fails to load a device, so these need the device's own complaint.
    {" of device ", RefusalKind::device, RefusalTail::name, "Bad config data"},
    {" of device ", RefusalKind::device, RefusalTail::name, "unsupported. Allowed features"},
    {"Bad config data", RefusalKind::device},
    {"unsupported. Allowed features", RefusalKind::device},
    {"supported by this QEMU", RefusalKind::device, RefusalTail::nothing, "unsupported config"},
    {"supported with this QEMU", RefusalKind::device, RefusalTail::nothing, "unsupported config"},
});

/// Removes the name at the start of `rest`, which may be quoted, and returns it.
std::string_view take_refused_name(std::string_view& rest) {
    rest.remove_prefix(std::min(rest.find_first_not_of("'\"\\"), rest.size()));
    const auto end = std::ranges::find_if_not(rest, [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
               std::string_view{"-_.:/"}.find(c) != std::string_view::npos;
    });
    auto name = rest.substr(0, static_cast<std::size_t>(end - rest.begin()));
    rest.remove_prefix(name.size());
    while (name.ends_with(':') || name.ends_with('.')) {
        name.remove_suffix(1);
    }
    return name;
}

std::vector<std::string> refused_names(std::string_view rest, RefusalTail tail) {
    std::vector<std::string> names;
    while (tail != RefusalTail::nothing) {
        const auto name = take_refused_name(rest);
        if (name.empty()) {
            break;
        }
        names.emplace_back(name);
        if (tail == RefusalTail::name || !rest.starts_with(',')) {
            break;
        }
        rest.remove_prefix(std::min(rest.find_first_not_of(", \n"), rest.size()));
    }
    return names;
}

}  // namespace

std::optional<LibvirtRefusal> find_libvirt_refusal(std::string_view failure) {
    for (const auto& message : refusal_messages) {
        const auto at = failure.find(message.text);
        if (at != std::string_view::npos && failure.find(message.also) != std::string_view::npos) {
            return LibvirtRefusal{
                .kind = message.kind,
                .names = refused_names(failure.substr(at + message.text.size()), message.tail)};
        }
    }
    return std::nullopt;
}

std::string describe(const LibvirtRefusal& refusal) {
    std::string names;
    for (const auto& name : refusal.names) {
        names += (names.empty() ? " " : ", ") + name;
    }
    const std::string features = refusal.names.size() == 1 ? "CPU feature" : "CPU features";
    switch (refusal.kind) {
        case RefusalKind::missing_features:
            return names.empty() ? "the target lacks CPU features of the guest"
                                 : "the target lacks the " + features + names;
        case RefusalKind::extra_features:
            return "the target would give the guest the additional " + features + names;
        case RefusalKind::model:
            return "the target does not support the guest's CPU model" + names;
        case RefusalKind::vendor:
            return "the target does not have the guest's CPU vendor" + names;
        case RefusalKind::tsc:
            return "the target cannot provide the guest's TSC frequency";
        case RefusalKind::address_bits:
            return "the target has too few physical address bits for the guest";
        case RefusalKind::machine_type:
            return "the target does not support the guest's machine type" + names;
        case RefusalKind::device:
            return names.empty() ? "the target cannot provide a device of the guest"
                                 : "the target cannot provide the guest's device" + names;
        case RefusalKind::cpu:
            break;
    }
    return "the target cannot provide the guest's CPU";
}

}  // namespace scout::migration
