// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/kubevirt_version.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <utility>

#include "base/logging.h"

namespace scout::cluster {
namespace {

// Sources in KubeVirt: createTargetPod() and handleVMBackup() in the migration controller,
// calculateLiveMigrationCondition() and the node labeller in virt-handler, QemuOverhead, and
// pkg/virt-config/featuregate.
// The last row is the main branch at commit d923fdb8.
constexpr auto version_table = [] {
    using enum GateDefault;
    constexpr std::string_view plain = "cpumanager";
    constexpr std::string_view prefixed = "kubevirt.io/cpumanager";
    // clang-format off
    return std::to_array<KubeVirtRules>({
    //   since       vendor label     cancel backup reserv models QEMU
    //       decentralized, priority, plugins, stall, vGPU, downtime, networks, images
        {{1, 6, 0},  false, plain,    false, false, true,  false, 30,
             off, absent, absent, absent, absent, absent, absent, off},
        {{1, 6, 4},  true,  plain,    false, false, true,  true,  30,
             off, absent, absent, absent, absent, absent, absent, off},
        {{1, 7, 0},  false, plain,    true,  false, true,  true,  30,
             off, off,    absent, absent, absent, absent, absent, off},
        {{1, 7, 1},  true,  plain,    true,  false, true,  true,  30,
             off, off,    absent, absent, absent, absent, absent, off},
        {{1, 8, 0},  true,  prefixed, true,  true,  true,  true,  30,
             off, off,    absent, absent, absent, absent, off,    off},
        {{1, 9, 0},  true,  prefixed, true,  true,  false, true,  30,
             off, always, off,    off,    off,    absent, on,     on},
        {{1, 10, 0}, true,  prefixed, true,  true,  false, true,  50,
             on,  always, off,    off,    off,    off,    on,     on},
    });
    // clang-format on
}();
constexpr const KubeVirtRules& newest_release = version_table[version_table.size() - 2];

constexpr KubeVirtRules unknown_version_rules = [] {
    auto rules = newest_release;
    rules.cpu_manager_label = {};
    rules.labels_unusable_models = false;
    rules.downtime_tuning = GateDefault::off;
    return rules;
}();

constexpr auto gate_columns =
    std::to_array<std::pair<std::string_view, GateDefault KubeVirtRules::*>>(
        {{"DecentralizedLiveMigration", &KubeVirtRules::decentralized},
         {"MigrationPriorityQueue", &KubeVirtRules::priority_queue},
         {"Plugins", &KubeVirtRules::plugins},
         {"MigrationStallDetection", &KubeVirtRules::stall_detection},
         {"VGPULiveMigration", &KubeVirtRules::vgpu_migration},
         {"MigrationDowntimeTuning", &KubeVirtRules::downtime_tuning},
         {"ExternalNetResourceInjection", &KubeVirtRules::network_injection},
         {"ImageVolume", &KubeVirtRules::image_volume}});

/// Removes `before` and the number after it from the front of the text.
bool take_version_part(std::string_view& text, std::string_view before, unsigned& number) {
    if (!text.starts_with(before)) {
        return false;
    }
    const auto [end, error] =
        std::from_chars(text.data() + before.size(), text.data() + text.size(), number);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return error == std::errc{};
}

std::string minor_release_text(const KubeVirtVersion& version) {
    return std::to_string(version.major) + "." + std::to_string(version.minor);
}

}  // namespace

std::optional<KubeVirtVersion> parse_kubevirt_version(std::string_view text) {
    KubeVirtVersion version;
    if (!take_version_part(text, text.starts_with('v') ? "v" : "", version.major) ||
        !take_version_part(text, ".", version.minor)) {
        return std::nullopt;
    }
    if (text.starts_with('.') && !take_version_part(text, ".", version.patch)) {
        return std::nullopt;
    }
    return version;
}

/// The observed version is an image tag. Vendors put a digest or their product's version there, and
/// the version that virt-operator was built from is then the better evidence.
std::optional<KubeVirtVersion> installed_version(const kube::KubeVirt* kubevirt) {
    if (kubevirt == nullptr) {
        return std::nullopt;
    }
    // A build without a version stamp reports v0.0.0-master.
    const auto read = [](const kube::SharedText& text) {
        const auto version = parse_kubevirt_version(text.view());
        return version == KubeVirtVersion{} ? std::nullopt : version;
    };
    const auto observed = read(kubevirt->observed_version);
    if (observed && observed->major <= version_table.back().since.major) {
        return observed;
    }
    const auto built = read(kubevirt->operator_version);
    return built ? built : observed;
}

std::span<const KubeVirtRules> kubevirt_rule_table() {
    return version_table;
}

const KubeVirtRules& kubevirt_rules(const kube::KubeVirt* kubevirt) {
    const auto version = installed_version(kubevirt);
    if (!version) {
        return unknown_version_rules;
    }
    const auto* row = &version_table.front();
    for (const auto& each : version_table) {
        row = each.since <= *version ? &each : row;
    }
    return *row;
}

bool gate_enabled(const kube::KubeVirt* kubevirt, std::string_view gate) {
    auto state = GateDefault::off;
    for (const auto& [name, column] : gate_columns) {
        state = name == gate ? kubevirt_rules(kubevirt).*column : state;
    }
    if (kubevirt == nullptr || state == GateDefault::absent || state == GateDefault::always) {
        return state >= GateDefault::on;
    }
    const auto is_gate = [gate](const kube::SharedText& listed) { return listed == gate; };
    // As in featuregate.IsEnabled(), featureGates wins over disabledFeatureGates.
    return std::ranges::any_of(kubevirt->feature_gates, is_gate) ||
           (state == GateDefault::on &&
            std::ranges::none_of(kubevirt->disabled_feature_gates, is_gate));
}

std::string kubevirt_version_note(const kube::KubeVirt* kubevirt) {
    const auto version = installed_version(kubevirt);
    const auto newest = minor_release_text(newest_release.since);
    if (!version) {
        return kubevirt == nullptr || kubevirt->observed_version.empty()
                   ? ""
                   : "the KubeVirt version " + log_value(kubevirt->observed_version.view()) +
                         " is not a release version: it is treated as " + newest;
    }
    const auto installed = "KubeVirt " + minor_release_text(*version);
    if (const auto& oldest = version_table.front().since; *version < oldest) {
        return installed + " is older than virt-scout supports: it is treated as " +
               minor_release_text(oldest);
    }
    if (*version >= version_table.back().since) {
        return installed + " is newer than " + newest +
               ", the newest release that virt-scout knows: it is treated as KubeVirt's main "
               "branch after that release";
    }
    return {};
}

}  // namespace scout::cluster
