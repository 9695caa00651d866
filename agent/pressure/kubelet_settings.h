// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "agent/pressure/kubelet_client.h"
#include "base/result.h"
#include "pressure/kubelet_config.h"

namespace scout::agent {

/// The best available knowledge of the kubelet's settings: from `/configz`, else from its files,
/// else Kubernetes' defaults. A source that fails keeps its last good result. Does no I/O.
class KubeletSettings {
public:
    struct Sources {
        pressure::KubeletConfigPlaces files;
        bool has_configz = false;
        std::optional<unsigned> minor_version = {};  ///< as configured; `/statusz` overrides it
    };

    explicit KubeletSettings(Sources sources);

    void take(const Result<pressure::KubeletFiles>& files);
    void take(Result<EffectiveKubelet> response);

    [[nodiscard]] const pressure::KubeletConfig& config() const noexcept;
    /// "configz", "files" or "assumed".
    [[nodiscard]] std::string_view source() const noexcept;
    [[nodiscard]] bool is_known() const noexcept { return effective_ || from_files_; }
    /// The settings are known, or each source has been tried.
    [[nodiscard]] bool is_settled() const noexcept;
    /// Whether the kubelet counts huge pages as used memory; none: unknown.
    [[nodiscard]] std::optional<bool> subtracts_huge_pages() const noexcept;
    /// Why the settings are assumed or may be outdated; empty if they are neither.
    [[nodiscard]] std::string error() const;
    /// Why the last request for `/configz` failed.
    [[nodiscard]] const std::string& configz_error() const noexcept { return configz_error_; }

private:
    Sources sources_;
    pressure::KubeletConfig defaults_;
    std::optional<pressure::KubeletConfig> from_files_;
    std::optional<EffectiveKubelet> effective_;
    std::string files_error_;
    std::string configz_error_;
};

}  // namespace scout::agent
