// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/crypto/base64.h"
#include "base/version.h"
#include "cluster/model/kubevirt_version.h"
#include "doctor/checks.h"
#include "doctor/fixes.h"
#include "doctor/helm_release.h"

namespace scout::doctor {
namespace {

struct ExpectedWebhook {
    std::string_view kind;
    std::string_view configuration;
    std::string_view name;
    std::string_view loss;  ///< what happens without it
};

constexpr std::string_view mutating_kind = "MutatingWebhookConfiguration";
constexpr std::string_view prestop_webhook = "prestop.virt-scout.io";
constexpr std::string_view source_webhook = "source.virt-scout.io";
constexpr std::string_view failure_webhook = "failure.virt-scout.io";
constexpr std::string_view grace_loss = "launcher-grace-seconds has no effect";
constexpr std::string_view target_loss = "targeted migrations do not work";
constexpr auto expected_webhooks = std::to_array<ExpectedWebhook>({
    {mutating_kind, "virt-scout-first", "first.virt-scout.io",
     "new VMs are placed without regard to levels"},
    {mutating_kind, "virt-scout-grace", "vm.grace.virt-scout.io", grace_loss},
    {mutating_kind, "virt-scout-grace", "namespace.grace.virt-scout.io", grace_loss},
    {mutating_kind, "virt-scout-grace", prestop_webhook,
     "new launcher pods do not get the preStop hook"},
    {mutating_kind, "virt-scout-target", "move.target.virt-scout.io", target_loss},
    {mutating_kind, "virt-scout-target", "pod.target.virt-scout.io", target_loss},
    {"ValidatingWebhookConfiguration", "virt-scout-policies", "lint.policies.virt-scout.io",
     "MigrationPolicies are not checked"},
    {"ValidatingWebhookConfiguration", "virt-scout-policies", source_webhook,
     "KubeVirt can fail a VM that has migrated away from a deleted pod"},
    {"ValidatingWebhookConfiguration", "virt-scout-policies", failure_webhook,
     "KubeVirt can fail a VM that migrates during an outage of the API server or virt-api"},
});

/// Each is the end of the name of a policy and of its binding in daemonset/base/fences.yaml.
constexpr auto expected_policies = std::to_array<std::string_view>(
    {"api", "migrations", "nodes", "plugin", "pods", "policies", "vmis", "webhook"});

/// Whether two PEM bundles have a certificate in common. They differ while a CA is renewed.
bool share_certificate(std::string_view one, std::string_view other) {
    constexpr std::string_view begin = "-----BEGIN CERTIFICATE-----";
    for (auto at = one.find(begin); at != std::string_view::npos; at = one.find(begin, at + 1)) {
        if (other.find(one.substr(at, one.find("-----END", at) - at)) != std::string_view::npos) {
            return true;
        }
    }
    return false;
}

/// The aggregator's CA certificates; empty if they were not found.
std::string published_ca(const Installation& installation) {
    const auto* map = installation.find("ConfigMap", ca_name);
    return map == nullptr ? "" : text(*map, "/data/ca.crt");
}

/// With a certificate of the user's own, the leader writes no CA bundle.
bool has_own_certificate(const Installation& installation) {
    return has_argument(installation.deployment, "--tls-cert");
}

Fix fill_ca(const Installation& installation) {
    return has_own_certificate(installation)
               ? Fix{.text =
                         "The aggregator uses your certificate, so write its CA there yourself."}
               : read_aggregator_log(installation, "the leader has not written the CA");
}

/// `client`: a webhook's clientConfig, or an APIService's spec. `code`: the prefix of the codes.
void check_client(const Installation& installation, const Object& client, const std::string& object,
                  std::string_view code, const Fix& apply, Check& check) {
    const auto bundle = base64_decode(text(client, "/caBundle")).value_or("");
    const auto ca = published_ca(installation);
    const auto ns = text(client, "/service/namespace");
    if (!ns.empty() && ns != installation.ns) {
        check.add({.code = fmt::format("{}-wrong-service", code),
                   .message = fmt::format("The API server calls the aggregator in namespace {} "
                                          "instead of {}.",
                                          ns, installation.ns),
                   .objects = {object},
                   .fix = apply});
    } else if (bundle.empty()) {
        check.add(
            {.code = fmt::format("{}-ca-missing", code),
             .message = "The CA bundle is empty, so the API server cannot call the aggregator.",
             .objects = {object},
             .fix = fill_ca(installation)});
    } else if (ca.empty()) {
        check.has_read("ConfigMap");
    } else if (!has_own_certificate(installation) && !share_certificate(ca, bundle)) {
        check.add({.code = fmt::format("{}-ca-stale", code),
                   .message = "The CA bundle lacks the aggregator's CA, so the API server cannot "
                              "call the aggregator.",
                   .objects = {object},
                   .fix = fill_ca(installation)});
    }
}

bool predates_source_webhook(std::string_view release) {
    const auto parsed = cluster::parse_kubevirt_version(release);
    constexpr cluster::KubeVirtVersion first{.major = 0, .minor = 8, .patch = 0};
    return parsed && *parsed < first;
}

/// No setting of a release before 0.8.0 adds this webhook.
Fix add_source_webhook(const Installation& installation) {
    const auto advice = fmt::format("Upgrade virt-scout to {}, which has this webhook.", version);
    const auto& status = installation.input.status;
    const bool old_aggregator = status && predates_source_webhook(status->version);
    auto release = helm_release(installation);
    if (!release) {
        auto fix = apply_manifests(installation);
        if (old_aggregator) {
            fix.text = fmt::format("{} {}", advice, fix.text);
        }
        return fix;
    }
    constexpr std::string_view prefix = "virt-scout-";
    const std::string_view chart = release->chart;
    const bool old_chart =
        chart.starts_with(prefix)
            ? predates_source_webhook(chart.substr(prefix.size(), chart.rfind('.') - prefix.size()))
            : old_aggregator;
    return old_chart ? release->upgrade_to(advice, fmt::format("virt-scout-{}.tgz", version))
                     : apply_webhooks(installation);
}

/// Users may leave webhooks out. That is an error only if nothing else protects VMs.
Finding webhook_missing(const Installation& installation, const ExpectedWebhook& expected) {
    const bool vital = expected.name == prestop_webhook && installation.evacuates() &&
                       !installation.plugin_works();
    const bool since_0_8 = expected.name == source_webhook || expected.name == failure_webhook;
    return {.code = vital ? "prestop-webhook-missing" : "webhook-missing",
            .status = vital ? Severity::error : Severity::warning,
            .message = fmt::format("A webhook is missing, so {}.", expected.loss),
            .fix = since_0_8 ? add_source_webhook(installation) : apply_webhooks(installation)};
}

Fix remove_query_api(const Installation& installation) {
    constexpr const char* advice =
        "The API server must reach a ready aggregator on port 8443. If it cannot, remove the query "
        "API.";
    if (const auto release = helm_release(installation)) {
        return release->upgrade(advice, "queryApi.enabled=false");
    }
    return {.text = advice,
            .commands = {installation.commands.kubectl(
                fmt::format("delete apiservice {}", api_service_name))}};
}

bool is_enforced(const Input& input, std::string_view policy) {
    return std::ranges::any_of(
        input.all("ValidatingAdmissionPolicyBinding"), [policy](const Object* binding) {
            return text(*binding, "/spec/policyName") == policy &&
                   !entry(items(*binding, "/spec/validationActions"), "", "Deny").is_null();
        });
}

void require_policy(const Installation& installation, const std::string& name,
                    std::string_view consequence, Check& check) {
    const Finding missing{
        .code = "admission-policy-missing",
        .message =
            fmt::format("An admission policy is missing or not enforced, so {}.", consequence),
        .fix = apply_manifests(installation)};
    if (installation.input.find("ValidatingAdmissionPolicy", name) == nullptr) {
        check.missing("ValidatingAdmissionPolicy", name, missing);
    }
    if (!is_enforced(installation.input, name)) {
        check.missing("ValidatingAdmissionPolicyBinding", name, missing);
    }
}

/// Manifests before 0.8.0 have neither this label nor the policy that selects it.
bool expects_backoff(const Object* pod) {
    return !text(*pod, "/metadata/labels/virt-scout.io~1backoff").empty();
}

}  // namespace

void check_webhooks(const Installation& installation, Check& check) {
    for (const auto& expected : expected_webhooks) {
        const auto* found = installation.input.find(expected.kind, expected.configuration);
        const auto webhook =
            found == nullptr ? Object{} : entry(items(*found, "/webhooks"), "/name", expected.name);
        if (webhook.is_null()) {
            check.missing(expected.kind, expected.configuration,
                          webhook_missing(installation, expected));
        } else {
            check_client(installation, part(webhook, "/clientConfig"),
                         fmt::format("{}/{}", expected.kind, expected.configuration), "webhook",
                         apply_manifests(installation), check);
        }
    }
    if (published_ca(installation).empty()) {
        check.missing("ConfigMap", ca_name,
                      {.code = "ca-missing",
                       .message = "The aggregator's CA is not published, so agents cannot connect.",
                       .fix = fill_ca(installation)});
    }
    check.pass("All webhooks are registered and have a CA bundle.");
}

void check_admission_policies(const Installation& installation, Check& check) {
    for (const auto suffix : expected_policies) {
        require_policy(installation, fmt::format("{}-{}", aggregator_name, suffix),
                       "the aggregator's account may change more than it needs to", check);
    }
    if (std::ranges::any_of(installation.pods(agent_name), &expects_backoff)) {
        require_policy(installation, "virt-scout-agent-backoff",
                       "a node under disk pressure gets several new agent pods a second", check);
    }
    check.pass("All admission policies are enforced.");
}

void check_api_service(const Installation& installation, Check& check) {
    const auto* service = installation.input.find("APIService", api_service_name);
    if (service == nullptr) {
        check.missing("APIService", api_service_name,
                      {.code = "api-service-missing",
                       .status = Severity::warning,
                       .message = "The query API is not registered, so scoutctl cannot ask the "
                                  "aggregator.",
                       .fix = apply_query_api(installation)});
        return;
    }
    const auto object = fmt::format("APIService/{}", api_service_name);
    check_client(installation, part(*service, "/spec"), object, "api-service",
                 apply_query_api(installation), check);
    const auto& available = condition(*service, "Available");
    if (available.is_null()) {
        check.unknown("the APIService has no condition Available");
    } else if (text(available, "/status") != "True") {
        check.add(
            {.code = "api-service-unavailable",
             .message = "The query API is unavailable, which blocks the deletion of namespaces.",
             .objects = {object},
             .details = {text(available, "/reason") + ": " + text(available, "/message")},
             .fix = remove_query_api(installation)});
    }
    check.pass("The query API is available.");
}

}  // namespace scout::doctor
