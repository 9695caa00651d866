// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "migration/core/feature_set.h"
#include "migration/cpu/cpu_truth.h"

/// Compares the CPU features of a guest and a target, also where no cpu_map defines their models.
/// levels/node_class.cpp repeats these rules on bit sets.
namespace scout::migration {

struct FeatureFit {
    FeatureSet missing;    ///< features that the guest has and the target lacks
    bool complete = true;  ///< false: other features may be missing too
};

/// `wanted` and `offered` are the effective sets of the guest and the target. If one of them is not
/// known, the result rests on what the documents list:
/// - two CPUs of one model differ only in the features that they require and disable;
/// - a target that names the model as usable has all of its features, except perhaps vmx-*;
/// - a target that lists the model's blockers lacks those features and no others, except vmx-*.
[[nodiscard]] FeatureFit fit_features(const GuestCpu& guest, const EffectiveSet& wanted,
                                      const Profile& target, const EffectiveSet& offered);

/// The features that a guest has whatever the unknown rest of its model holds.
[[nodiscard]] FeatureSet certain_features(const GuestCpu& guest);

/// True if a guest with these features also gets the vmx-* features of its model.
[[nodiscard]] bool is_nested(const FeatureSet& features) noexcept;

/// True if the profile's host-model lists every feature of its model that the host lacks.
[[nodiscard]] bool lists_disabled_features(const Profile& profile);

}  // namespace scout::migration
