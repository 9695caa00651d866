// SPDX-License-Identifier: Apache-2.0
#include "migration/cpu/feature_fit.h"

#include <utility>

namespace scout::migration {
namespace {

FeatureSet not_supported(const FeatureSet& features, const EffectiveSet& offered) {
    auto missing = subtract(features, offered.features);
    return offered.reports_vmx ? missing : without_vmx_details(missing);
}

/// Compares known features with a target whose model is not known. `beyond_model`: none of the
/// features is part of that model, so the target has only those that it requires.
FeatureFit fit_unexpanded(const FeatureSet& features, const HostModel& host, bool beyond_model) {
    const auto rest = subtract(features, subtract(host.require, host.disable));
    auto missing = intersect(rest, host.disable);
    if (beyond_model) {
        // An old libvirt lists no vmx-* features, whether the host has them or not.
        const bool lists_vmx = lists_vmx_details(host.require) || lists_vmx_details(host.disable);
        missing = lists_vmx ? rest : without_vmx_details(rest);
    }
    const bool complete = missing.size() == rest.size();
    return {.missing = std::move(missing), .complete = complete};
}

/// Compares the features that the guest has through a model that is not known.
FeatureFit fit_model(const GuestCpu& guest, const Profile& target, const EffectiveSet& offered) {
    const auto& bounds = guest.model_features;
    const auto certain = certain_features(guest);
    bool vmx_open = is_nested(certain);
    if (bounds && offered.known()) {
        const auto open =
            not_supported(subtract(features_with(guest, bounds->possible), certain), offered);
        if (open.empty()) {
            return {};
        }
        vmx_open = vmx_open && lists_vmx_details(open);
    }
    const auto in_guest = [&guest, &bounds](const FeatureSet& lacking) {
        return subtract(bounds ? intersect(lacking, bounds->possible) : lacking, guest.disable);
    };
    const auto& host = target.host_model;
    if (host && host->name == guest.model && lists_disabled_features(target)) {
        return {.missing = in_guest(host->disable), .complete = true};
    }
    const NamedModel* named = find_model(target, guest.model);
    if (named == nullptr || (named->usable != Usable::yes && named->blockers.empty())) {
        return {.missing = {}, .complete = false};
    }
    return {.missing = in_guest(named->blockers), .complete = !vmx_open};
}

}  // namespace

FeatureFit fit_features(const GuestCpu& guest, const EffectiveSet& wanted, const Profile& target,
                        const EffectiveSet& offered) {
    if (wanted.known() && offered.known()) {
        return {.missing = missing_features(wanted, offered), .complete = true};
    }
    if (guest.model.empty() || !target.host_model) {
        return {.missing = {}, .complete = false};
    }
    const auto certain = wanted.known() ? wanted.features : certain_features(guest);
    // A host-model lists only differences from its model. Live XML may repeat the model's features.
    const bool beyond_model = !wanted.known() && !guest.model_features &&
                              guest.mode == CpuMode::host_model &&
                              guest.model == target.host_model->name;
    auto fit = offered.known()
                   ? FeatureFit{.missing = not_supported(certain, offered), .complete = true}
                   : fit_unexpanded(certain, *target.host_model, beyond_model);
    if (!wanted.known()) {
        const auto rest = fit_model(guest, target, offered);
        fit.missing = unite(fit.missing, rest.missing);
        fit.complete = fit.complete && rest.complete;
    }
    return fit;
}

FeatureSet certain_features(const GuestCpu& guest) {
    return features_with(guest,
                         guest.model_features ? guest.model_features->certain : FeatureSet{});
}

bool is_nested(const FeatureSet& features) noexcept {
    return contains(features, "vmx") || lists_vmx_details(features);
}

bool lists_disabled_features(const Profile& profile) {
    const auto& host = profile.host_model;
    return host && !profile.from_labels && !is_expanded(profile.arch, host->require, host->disable);
}

}  // namespace scout::migration
