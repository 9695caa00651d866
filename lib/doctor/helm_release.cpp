// SPDX-License-Identifier: Apache-2.0
#include "doctor/helm_release.h"

#include <fmt/format.h>

#include "base/text/shell_word.h"

namespace scout::doctor {
namespace {

std::string helm_annotation(const Object& object, std::string_view key) {
    return text(object, fmt::format("/metadata/annotations/meta.helm.sh~1{}", key));
}

}  // namespace

Fix HelmRelease::upgrade(std::string_view advice, std::string_view settings) const {
    return {.text = fmt::format("{} Run Helm in the folder that has the chart.", advice),
            .commands = {fmt::format("helm{} upgrade {} {} -n {} --reuse-values{}{}", access,
                                     shell_word(name), shell_word(chart), shell_word(ns),
                                     settings.empty() ? "" : " --set ", settings)}};
}

Fix HelmRelease::upgrade_to(std::string_view advice, std::string_view new_chart) const {
    return {.text = fmt::format("{} First make its image available to the nodes, and apply the "
                                "output of 'helm show crds' with 'kubectl apply --server-side "
                                "--force-conflicts'. Run Helm in the folder that has the chart.",
                                advice),
            .commands = {fmt::format("helm{} upgrade {} {} -n {} --reset-then-reuse-values", access,
                                     shell_word(name), shell_word(new_chart), shell_word(ns))}};
}

bool is_managed_by_helm(const Object* object) {
    return object != nullptr && !helm_annotation(*object, "release-name").empty();
}

HelmRelease release_of(const Object& object, const Input& input) {
    const auto chart = text(object, "/metadata/labels/helm.sh~1chart");
    return {.name = helm_annotation(object, "release-name"),
            .ns = helm_annotation(object, "release-namespace"),
            .chart = chart.empty() ? "CHART" : chart + ".tgz",
            .access = input.helm_access};
}

std::optional<HelmRelease> helm_release(const Installation& installation) {
    for (const auto* object : {installation.deployment, installation.daemon_set,
                               installation.find("Service", aggregator_name)}) {
        if (is_managed_by_helm(object)) {
            return release_of(*object, installation.input);
        }
    }
    return std::nullopt;
}

}  // namespace scout::doctor
