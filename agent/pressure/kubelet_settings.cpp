// SPDX-License-Identifier: Apache-2.0
#include "agent/pressure/kubelet_settings.h"

#include <utility>

namespace scout::agent {
namespace {

/// HugepageAwareEviction is on by default from Kubernetes 1.37.
constexpr unsigned hugepage_aware_since = 37;

std::string no_kubelet_files(const pressure::KubeletConfigPlaces& places) {
    const auto& place = places.file.empty() ? places.folder : places.file;
    return (place.empty()
                ? std::string{"no configuration file is set"}
                : "expected the kubelet's configuration at " + place.string() + ", found no file") +
           ": set the Helm value distribution, or set kubelet-config to the kubelet's "
           "--config, or kubelet-config-dir to its --config-dir";
}

}  // namespace

KubeletSettings::KubeletSettings(Sources sources)
    : sources_(std::move(sources)), defaults_(pressure::parse_kubelet_config({}).value()) {}

void KubeletSettings::take(const Result<pressure::KubeletFiles>& files) {
    if (!files) {
        files_error_ = files.error().message;
    } else if (files->main.empty() && files->drop_ins.empty()) {
        files_error_ = no_kubelet_files(sources_.files);
    } else if (auto config = pressure::parse_kubelet_config(*files)) {
        from_files_ = *std::move(config);
        files_error_.clear();
    } else {
        files_error_ = config.error().message;
    }
}

void KubeletSettings::take(Result<EffectiveKubelet> response) {
    if (!response) {
        configz_error_ = response.error().message;
        return;
    }
    if (effective_ && !response->minor_version && !response->lacks_statusz) {
        response->minor_version = effective_->minor_version;
        response->lacks_statusz = effective_->lacks_statusz;
    }
    effective_ = *std::move(response);
    configz_error_.clear();
}

const pressure::KubeletConfig& KubeletSettings::config() const noexcept {
    if (effective_) {
        return effective_->config;
    }
    return from_files_ ? *from_files_ : defaults_;
}

std::string_view KubeletSettings::source() const noexcept {
    if (effective_) {
        return "configz";
    }
    return from_files_ ? "files" : "assumed";
}

bool KubeletSettings::is_settled() const noexcept {
    return is_known() ||
           (!files_error_.empty() && (!sources_.has_configz || !configz_error_.empty()));
}

std::optional<bool> KubeletSettings::subtracts_huge_pages() const noexcept {
    if (const auto gate = config().hugepage_gate) {
        return gate;
    }
    const auto served = effective_ ? effective_->minor_version : std::nullopt;
    if (const auto minor = served ? served : sources_.minor_version) {
        return *minor >= hugepage_aware_since;
    }
    return effective_ && effective_->lacks_statusz ? std::optional{false} : std::nullopt;
}

std::string KubeletSettings::error() const {
    if (is_known()) {
        return effective_ ? configz_error_ : files_error_;
    }
    std::string text =
        "the thresholds are assumed (Kubernetes' defaults), so no eviction is forecast";
    for (const auto* reason : {&configz_error_, &files_error_}) {
        text += reason->empty() ? "" : "; " + *reason;
    }
    return text;
}

}  // namespace scout::agent
