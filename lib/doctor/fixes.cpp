// SPDX-License-Identifier: Apache-2.0
#include "doctor/fixes.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "base/version.h"
#include "cluster/advice/remedies.h"
#include "cluster/model/kubevirt_version.h"
#include "doctor/helm_release.h"
#include "migration/remedy/advice.h"

namespace scout::doctor {
namespace {

Fix fix_of(remedy::Advice advice) {
    advice.fix += '.';
    advice.fix.front() =
        static_cast<char>(std::toupper(static_cast<unsigned char>(advice.fix.front())));
    return {.text = std::move(advice.fix),
            .commands = std::move(advice.commands),
            .actions = std::move(advice.actions),
            .cost = advice.cost,
            .risks = std::move(advice.risks)};
}

Fix configure_kubevirt(const Installation& installation, std::string advice, std::string body,
                       remedy::Patch::Type type = remedy::Patch::Type::merge) {
    const remedy::Patch patch{
        .object = cluster::object_ref("KubeVirt", installation.kubevirt->meta),
        .body = std::move(body),
        .type = type};
    return fix_of(installation.adviser.advise({.text = std::move(advice), .actions = {patch}}));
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
    if (disables_listener(installation.daemon_set)) {
        values += ",listener.enabled=false";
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

Finding with_vm_fix(const Installation& installation, Finding finding,
                    const std::function<remedy::Remedy(const std::string& vm)>& remedy_of) {
    std::vector<remedy::SubjectAdvice> all;
    all.reserve(finding.objects.size());
    for (const auto& vm : finding.objects) {
        all.push_back({.subject = vm, .advice = installation.adviser.advise(remedy_of(vm))});
    }
    auto common = remedy::common_advice(all);
    for (const auto& [vm, advice] : all) {
        if (common.fix.find(advice.fix) == std::string::npos) {
            finding.details.push_back(fmt::format("{}: {}", vm, advice.fix));
        }
    }
    common.commands.resize(std::min<std::size_t>(common.commands.size(), 1));
    finding.fix = fix_of(std::move(common));
    return finding;
}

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
    return configure_kubevirt(
        installation, "Set a default strategy. A running VM may get it only at its next start",
        R"({"spec":{"configuration":{"evictionStrategy":"LiveMigrateIfPossible"}}})");
}

Fix enable_gate(const Installation& installation, std::string_view gate) {
    const auto append = fmt::format(
        R"([{{"op":"add","path":"/spec/configuration/developerConfiguration/featureGates/-","value":"{}"}}])",
        gate);
    auto advice = fmt::format("Enable KubeVirt's feature gate {}", gate);
    if (is_hyperconverged(installation.kubevirt->meta.name)) {
        return {.text = advice +
                        ". If the HyperConverged object has this annotation already, add to its "
                        "list instead. Its operator then reports an unsupported modification.",
                .commands = {fmt::format("{} kubevirt.kubevirt.io/jsonpatch='{}'",
                                         change_kubevirt(installation, "annotate"), append)}};
    }
    // A merge patch replaces the list, and a JSON patch cannot append to an absent one.
    if (!installation.kubevirt->feature_gates.empty()) {
        return configure_kubevirt(installation, advice, append, remedy::Patch::Type::json);
    }
    return configure_kubevirt(
        installation, advice,
        fmt::format(
            R"({{"spec":{{"configuration":{{"developerConfiguration":{{"featureGates":["{}"]}}}}}}}})",
            gate));
}

}  // namespace scout::doctor
