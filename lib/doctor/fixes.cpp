// SPDX-License-Identifier: Apache-2.0
#include "doctor/fixes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "doctor/helm_release.h"

namespace scout::doctor {
namespace {

std::string harvester_remark(const Installation& installation) {
    return installation.input.distribution == Distribution::harvester
               ? " Harvester manages the KubeVirt object with a chart, so check the setting after "
                 "each upgrade."
               : "";
}

/// The stock overlays would undo these changes.
std::string customization_remark(const Installation& installation) {
    std::string remark;
    auto image = image_of(installation.deployment);
    image = image.empty() ? image_of(installation.daemon_set) : image;
    if (!image.empty() && !image.starts_with("virt-scout:") &&
        !image.starts_with("docker.io/library/virt-scout:")) {
        remark +=
            fmt::format(" First set your image, {}, there (see daemonset/overlays/image).", image);
    }
    if (has_argument(installation.deployment, "--listen-peers")) {
        remark += " Combine it with daemonset/overlays/preflight, which is in use.";
    }
    return remark;
}

}  // namespace

std::string change_kubevirt(const Installation& installation, std::string_view verb) {
    const auto& meta = installation.kubevirt->meta;
    // Fields moved in v1, so the command names its API version.
    const auto object = is_hyperconverged(installation.kubevirt->meta.name)
                            ? "hyperconvergeds.v1beta1.hco.kubevirt.io kubevirt-hyperconverged"
                            : "kubevirt " + shell_word(meta.name);
    return installation.commands.kubectl(
        fmt::format("{} -n {} {}", verb, shell_word(meta.space.view()), object));
}

Fix apply_manifests(const Installation& installation) {
    const auto distribution = installation.input.distribution;
    if (const auto release = helm_release(installation)) {
        return release->upgrade(
            "Apply the Helm release again. Helm 4 needs --force-conflicts to undo manual changes.",
            distribution == Distribution::other
                ? ""
                : fmt::format("distribution={}", info_of(distribution).name));
    }
    const auto folder = info_of(distribution).manifests;
    if (installation.ns != default_namespace) {
        return {
            .text = fmt::format("Apply daemonset/overlays/namespace, with its namespace set to "
                                "{} and its resource set to ../../{}.{}",
                                installation.ns, folder, customization_remark(installation)),
            .commands = {installation.commands.kubectl("apply -k daemonset/overlays/namespace")}};
    }
    return {
        .text = fmt::format("Apply daemonset/{} from virt-scout's source folder.{}", folder,
                            customization_remark(installation)),
        .commands = {installation.commands.kubectl(fmt::format("apply -k daemonset/{}", folder))}};
}

Fix apply_webhooks(const Installation& installation) {
    const auto release = helm_release(installation);
    return release ? release->upgrade("Enable the webhooks.", "webhooks.enabled=true")
                   : apply_manifests(installation);
}

Fix apply_crds(const Installation& installation) {
    const auto release = helm_release(installation);
    if (!release) {
        return apply_manifests(installation);
    }
    auto fix = release->upgrade("Apply the chart's CRDs, and then the Helm release.", "");
    fix.commands.insert(
        fix.commands.begin(),
        fmt::format("helm show crds {} | {}", shell_word(release->chart),
                    installation.commands.kubectl("apply --server-side --force-conflicts -f -")));
    return fix;
}

Fix apply_query_api(const Installation& installation) {
    if (const auto release = helm_release(installation)) {
        return release->upgrade("Enable the query API.", "queryApi.enabled=true");
    }
    if (installation.ns != default_namespace) {
        return {.text = fmt::format("Once an aggregator is ready, apply the query API with its "
                                    "namespace set to {}.",
                                    installation.ns),
                .commands = {installation.commands.kubectl(
                    "apply -k daemonset/overlays/namespace/query-api")}};
    }
    return {.text = "Once an aggregator is ready, apply the query API.",
            .commands = {installation.commands.kubectl("apply -k daemonset/query-api")}};
}

Fix install(const Installation& installation) {
    auto fix = apply_manifests(installation);
    fix.text =
        "Make the image available to the nodes. Then install the Helm chart (see "
        "docs/install.md), or use kustomize. " +
        fix.text;
    fix.commands.push_back(installation.kubectl(
        fmt::format("rollout status deployment/{} daemonset/{}", aggregator_name, agent_name)));
    fix.commands.push_back(apply_query_api(installation).commands.front());
    return fix;
}

Fix read_aggregator_log(const Installation& installation, std::string_view what) {
    return {.text = fmt::format("The aggregator's log says why {}.", what),
            .commands = {installation.kubectl(fmt::format(
                "logs -l app.kubernetes.io/name={} --prefix --tail 50", aggregator_name))}};
}

Fix set_eviction_strategy(const Installation& installation) {
    constexpr std::string_view setting = R"({"evictionStrategy":"LiveMigrateIfPossible"})";
    const auto spec = is_hyperconverged(installation.kubevirt->meta.name)
                          ? std::string{setting}
                          : fmt::format(R"({{"configuration":{}}})", setting);
    return {.text = "Set a default strategy. A running VM may need a restart to get it." +
                    harvester_remark(installation),
            .commands = {fmt::format(R"({} --type merge -p '{{"spec":{}}}')",
                                     change_kubevirt(installation, "patch"), spec)}};
}

Fix enable_gate(const Installation& installation, std::string_view gate) {
    const auto append = fmt::format(
        R"([{{"op":"add","path":"/spec/configuration/developerConfiguration/featureGates/-","value":"{}"}}])",
        gate);
    auto advice = fmt::format("Enable KubeVirt's feature gate {}.", gate);
    if (is_hyperconverged(installation.kubevirt->meta.name)) {
        return {.text = advice +
                        " If the HyperConverged object has this annotation already, add to its "
                        "list instead. Its operator then reports an unsupported modification.",
                .commands = {fmt::format("{} kubevirt.kubevirt.io/jsonpatch='{}'",
                                         change_kubevirt(installation, "annotate"), append)}};
    }
    // A merge patch replaces the list, and a JSON patch cannot append to an absent one.
    const auto patch =
        installation.kubevirt->feature_gates.empty()
            ? fmt::format(
                  R"(merge -p '{{"spec":{{"configuration":{{"developerConfiguration":{{"featureGates":["{}"]}}}}}}}}')",
                  gate)
            : fmt::format("json -p '{}'", append);
    return {
        .text = advice + harvester_remark(installation),
        .commands = {fmt::format("{} --type {}", change_kubevirt(installation, "patch"), patch)}};
}

}  // namespace scout::doctor
