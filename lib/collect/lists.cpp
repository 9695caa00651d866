// SPDX-License-Identifier: Apache-2.0
#include "collect/lists.h"

#include <initializer_list>
#include <string_view>

#include <fmt/format.h>

#include "cluster/platform/longhorn_objects.h"
#include "cluster/source/kept_fields.h"
#include "cluster/source/kinds.h"
#include "preflight/model/snapshot.h"

namespace scout::collect {
namespace {

using cluster::kept::under;
using preflight::Kind;
using preflight::resource_of;

std::vector<List> cluster_lists() {
    std::vector<List> lists;
    for (const auto& kind : cluster::known_kinds()) {
        if (!kind.fields.empty()) {
            lists.push_back({.resource = kind.resource, .fields = kind.fields});
        }
    }
    return lists;
}

std::vector<List> longhorn_lists() {
    using cluster::longhorn_resource;
    const std::string policy{cluster::drain_policy_setting};
    return {
        {.resource = longhorn_resource("volumes", "Volume"),
         .fields = under("spec", "dataLocality accessMode migratable numberOfReplicas") +
                   under("status",
                         "currentNodeID currentMigrationNodeID robustness state conditions "
                         "remountRequestedAt") +
                   under("status.kubernetesStatus",
                         "namespace pvcName lastPVCRefAt lastPodRefAt workloadsStatus.podName"),
         .is_optional = true},
        {.resource = longhorn_resource("replicas", "Replica"),
         .fields = "status.currentState" +
                   under("spec", "volumeName nodeID healthyAt failedAt desireState"),
         .is_optional = true},
        // Other settings can hold addresses and the names of secrets.
        {.resource = longhorn_resource("settings", "Setting"),
         .fields = "value",
         .selection = {.fields = "metadata.name=" + policy},
         .name_prefix = policy,
         .is_optional = true},
    };
}

/// What only pre-flight reads. Of most kinds it needs to know only which objects exist.
std::vector<List> preflight_lists() {
    return {
        {resource_of(Kind::data_volume), "spec.pvc spec.storage status"},
        {resource_of(Kind::network), "spec.config"},
        {resource_of(Kind::network_policy), "spec"},
        {resource_of(Kind::priority_class), ""},
        {resource_of(Kind::resource_claim), ""},
        {resource_of(Kind::resource_claim_template), ""},
        {resource_of(Kind::service_account), ""},
        {resource_of(Kind::config_map),
         "data",
         {.fields = fmt::format("metadata.name={}", preflight::kubevirt_ca)}},
    };
}

/// What only `doctor` reads: the objects of virt-scout's installation.
std::vector<List> installation_lists() {
    namespace known = kube::resources;
    const auto named = [](std::string_view name) {
        return kube::Selection{.fields = fmt::format("metadata.name={}", name)};
    };
    const kube::Selection ours{.labels =
                                   "app.kubernetes.io/name in "
                                   "(virt-scout-agent,virt-scout-aggregator,virt-scout-exporter)"};
    const auto workload = "spec.replicas status" +
                          under("spec.template.spec",
                                "containers.name containers.image containers.args volumes.name "
                                "volumes.hostPath nodeSelector affinity tolerations");
    const auto webhooks = under("webhooks", "name clientConfig.service clientConfig.caBundle");
    constexpr const char* admission = "admissionregistration.k8s.io";
    constexpr const char* prefix = "virt-scout";
    return {
        {{"apps", "v1", "deployments", "Deployment"}, workload, ours},
        {{"apps", "v1", "daemonsets", "DaemonSet"}, workload, ours},
        {{"", "v1", "services", "Service"}, "spec", named("virt-scout-aggregator")},
        {known::leases(), "spec", named("virt-scout-aggregator")},
        {known::config_maps(), "data", named("virt-scout-ca")},
        {known::custom_resource_definitions(), "status.conditions",
         named(kube::display_name(known::scout_configs()))},
        {known::custom_resource_definitions(), "status.conditions",
         named(kube::display_name(known::cpu_profiles()))},
        {known::mutating_webhook_configurations(), webhooks, {}, prefix},
        {known::validating_webhook_configurations(), webhooks, {}, prefix},
        {{admission, "v1", "validatingadmissionpolicies", "ValidatingAdmissionPolicy", false},
         "",
         {},
         prefix},
        {{admission, "v1", "validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding",
          false},
         "spec.policyName spec.validationActions",
         {},
         prefix},
        {{"apiregistration.k8s.io", "v1", "apiservices", "APIService", false},
         "spec.service spec.caBundle status.conditions",
         named("v1alpha1.query.virt-scout.io")},
    };
}

}  // namespace

std::vector<List> lists() {
    std::vector<List> all;
    for (const auto& part :
         {cluster_lists(), longhorn_lists(), preflight_lists(), installation_lists()}) {
        all.insert(all.end(), part.begin(), part.end());
    }
    for (auto& list : all) {
        list.fields += under("metadata",
                             "name namespace uid resourceVersion generation labels annotations "
                             "ownerReferences creationTimestamp deletionTimestamp "
                             "deletionGracePeriodSeconds finalizers");
    }
    return all;
}

}  // namespace scout::collect
