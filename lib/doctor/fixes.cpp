// SPDX-License-Identifier: Apache-2.0
#include "doctor/fixes.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "base/version.h"
#include "cluster/model/kubevirt_version.h"
#include "doctor/helm_release.h"

namespace scout::doctor {
namespace {

std::string harvester_remark(const Installation& installation) {
    return installation.input.distribution == Distribution::harvester
               ? " Harvester manages the KubeVirt object with a chart, so check the setting after "
                 "each upgrade."
               : "";
}

constexpr std::string_view stock_image = "docker.io/library/virt-scout";

std::string chart_file(std::string_view chart_version) {
    return shell_word(fmt::format("virt-scout-{}.tgz", chart_version));
}

/// The chart's values for the distribution and the namespace, as "KEY=VALUE,…".
std::string place_values(const Installation& installation) {
    auto values = fmt::format("distribution={}", info_of(installation.input.distribution).name);
    if (installation.ns != default_namespace) {
        values += ",namespace.name=" + installation.ns;
    }
    return values;
}

/// The chart that matches the running image, and the flags that keep that image.
std::string chart_with_image(const Installation& installation) {
    auto image = image_of(installation.deployment);
    image = image.empty() ? image_of(installation.daemon_set) : image;
    const auto at = std::min(image.find('@'), image.size());
    const auto colon = std::min(image.find(':', image.rfind('/', at) + 1), at);
    const auto repository = image.substr(0, colon);
    const auto tag = colon < at ? image.substr(colon + 1, at - colon - 1) : "";
    const auto release = tag.substr(0, tag.find("-libvirt"));
    const std::string own = version;
    // A registry may use other tags than virt-scout's versions.
    const bool is_release = release.starts_with(own.substr(0, own.find('.') + 1)) &&
                            cluster::parse_kubevirt_version(release);
    const auto chart = is_release ? release : own;
    auto out = chart_file(chart);
    const auto add = [&out](std::string_view key, const std::string& value) {
        out += " --set-string " + shell_word(fmt::format("image.{}={}", key, value));
    };
    if (!repository.empty() && repository != stock_image && repository != "virt-scout") {
        add("repository", repository);
    }
    if (at < image.size()) {
        add("digest", image.substr(at + 1));
    } else if (!tag.empty() && tag != chart) {
        add("tag", tag);
    }
    return out;
}

/// For an installation that Helm does not manage. The chart renders the same objects as kustomize.
Fix apply_rendered_chart(const Installation& installation, bool with_query_api) {
    auto values = place_values(installation) + ",scoutConfig.create=false";
    if (has_argument(installation.deployment, "--listen-peers")) {
        values += ",preflight.enabled=true";
    }
    if (!with_query_api) {
        values += ",queryApi.enabled=false";
    }
    return {
        .text =
            "If you keep your own manifests, apply them again. Otherwise apply the "
            "chart's, in the folder that has the chart.",
        .commands = {fmt::format(
            "helm template virt-scout {} -n kube-system --include-crds --no-hooks --set {} | {}",
            chart_with_image(installation), shell_word(values),
            installation.commands.kubectl("apply -f -"))}};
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
    return apply_rendered_chart(installation,
                                installation.input.find("APIService", api_service_name) != nullptr);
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
    auto fix = apply_rendered_chart(installation, true);
    fix.text = "Once an aggregator is ready, register the query API. " + fix.text;
    return fix;
}

Fix install(const Installation& installation) {
    return {
        .text =
            "Make the image available to the nodes. Then run Helm in the folder that has "
            "the chart. Leave out evacuation.mode=act to install without VM protection.",
        .commands = {fmt::format("helm{} install virt-scout {} -n kube-system --wait --set {}",
                                 installation.input.helm_access, chart_file(version),
                                 shell_word(place_values(installation) + ",evacuation.mode=act"))}};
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
