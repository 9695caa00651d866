// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "doctor/checkup.h"
#include "doctor/object.h"
#include "doctor/report.h"

namespace scout::doctor {

/// The Helm release that manages the installation.
struct HelmRelease {
    std::string name;
    std::string ns;
    std::string chart;   ///< the file name of the installed chart
    std::string access;  ///< as Input::helm_access

    /// Changes some values and keeps the others. `settings` is "KEY=VALUE,…", and may be empty.
    [[nodiscard]] Fix upgrade(std::string_view advice, std::string_view settings) const;
    /// Moves to another chart, with its defaults and the values that the user has set.
    [[nodiscard]] Fix upgrade_to(std::string_view advice, std::string_view new_chart) const;
};

[[nodiscard]] bool is_managed_by_helm(const Object* object);
/// The release of an object that Helm manages.
[[nodiscard]] HelmRelease release_of(const Object& object, const Input& input);
[[nodiscard]] std::optional<HelmRelease> helm_release(const Installation& installation);

}  // namespace scout::doctor
