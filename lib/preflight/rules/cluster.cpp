// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/cluster.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <string>

#include <fmt/core.h>

#include "cluster/model/kubevirt_version.h"
#include "cluster/model/name_list.h"
#include "migration/scheduler/label_selector.h"
#include "preflight/model/connection_url.h"

namespace scout::preflight {
namespace {

constexpr const char* synchronizer = "virt-synchronization-controller";
constexpr const char* gate = "DecentralizedLiveMigration";

/// What has to pass at the pods of one component.
struct Flow {
    const char* component;
    bool inbound;
    std::int64_t first_port;
    std::int64_t last_port;
};

bool selects(Json selector, const migration::Labels& labels) {
    migration::scheduling::LabelSelector plain;
    for (const auto& [key, value] : selector["matchLabels"].members()) {
        plain.labels[key] = value.text();
    }
    for (const auto each : selector["matchExpressions"].items()) {
        plain.expressions.push_back({.key = each["key"].text(),
                                     .op = each["operator"].text(),
                                     .values = each["values"].texts()});
    }
    return migration::scheduling::matches(plain, labels);
}

/// Selectors of pods and namespaces never mean another cluster. Named ports are taken to fit.
bool opens(Json rule, const Flow& flow) {
    const auto peers = rule[flow.inbound ? "from" : "to"].items();
    const auto ports = rule["ports"].items();
    const auto covers = [&flow](Json each) {
        const auto first = each["port"].amount();
        const bool fits = first == 0
                              ? !each["port"] || flow.first_port == flow.last_port
                              : first <= flow.first_port &&
                                    std::max(first, each["endPort"].amount()) >= flow.last_port;
        return fits && (!each["protocol"] || each["protocol"] == "TCP");
    };
    return (peers.empty() ||
            std::ranges::any_of(peers, [](Json each) { return bool{each["ipBlock"]}; })) &&
           (ports.empty() || std::ranges::any_of(ports, covers));
}

void judge_flow(const Snapshot& cluster, std::string_view side, const Flow& flow, Say say) {
    migration::Labels labels{{"kubevirt.io", flow.component}};
    if (const auto pods = cluster.pods_of(flow.component); !pods.empty()) {
        for (const auto& [key, value] : pods.front()["metadata.labels"].members()) {
            labels[key] = value.text();
        }
    }
    std::vector<std::string> isolating;
    for (const auto policy : cluster.all(Kind::network_policy, cluster.kubevirt().space())) {
        const auto rules = policy[flow.inbound ? "spec.ingress" : "spec.egress"].items();
        const auto types = policy["spec.policyTypes"];
        const bool applies = types ? types.contains(flow.inbound ? "Ingress" : "Egress")
                                   : flow.inbound || !rules.empty();
        if (applies && selects(policy["spec.podSelector"], labels)) {
            if (std::ranges::any_of(rules, [&flow](Json rule) { return opens(rule, flow); })) {
                return;
            }
            isolating.push_back(policy.name());
        }
    }
    if (!isolating.empty()) {
        const auto ports = flow.first_port == flow.last_port
                               ? fmt::format("port {}", flow.first_port)
                               : fmt::format("ports {} to {}", flow.first_port, flow.last_port);
        say.fail("network-policy",
                 fmt::format("NetworkPolicy {} selects {} in the {}, and no rule allows TCP {} {} "
                             "another cluster: add a rule with an ipBlock",
                             cluster::first_names(isolating), flow.component, side, ports,
                             flow.inbound ? "from" : "to"));
    }
}

void judge_network(const Snapshot& cluster, std::string_view side, std::span<const std::string> far,
                   Say say) {
    const auto kubevirt = cluster.kubevirt();
    const auto addresses = kubevirt["status.synchronizationAddresses"].texts();
    say.detail(fmt::format("{}SyncAddresses", side), cluster::first_names(addresses));
    if (addresses.empty()) {
        say.at(cluster.live ? Severity::fail : Severity::warning, "no-sync-address",
               fmt::format("the KubeVirt object in the {} has no status.synchronizationAddresses: "
                           "check that {} is running and has a leader",
                           side, synchronizer));
    }
    if (kubevirt["spec.configuration.migrations.network"].text().empty()) {
        const auto own = kubevirt["spec.synchronizationPort"].amount();
        const auto port = own == 0 ? usual_sync_port : own;
        judge_flow(cluster, side, {synchronizer, true, port, port}, say);
        for (const auto& address : far.first(std::min<std::size_t>(far.size(), 8))) {
            if (const auto url = parse_connection_url(address)) {
                judge_flow(cluster, side, {synchronizer, false, url->port, url->port}, say);
            }
        }
        // The ports that Linux chooses from.
        judge_flow(cluster, side, {"virt-handler", side == "target", 32768, 60999}, say);
    }
}

void judge_controllers(const Snapshot& cluster, std::string_view side, Say say) {
    for (const auto* component : {"virt-controller", "virt-handler", synchronizer}) {
        const auto pods = cluster.pods_of(component);
        if (pods.empty() && !(cluster.live && cluster.knows(Kind::pod))) {
            say.warn("not-known", fmt::format("no {} pod was found in the data read from the {}",
                                              component, side));
        } else if (std::ranges::none_of(
                       pods, [](Json pod) { return pod.condition("Ready")["status"] == "True"; })) {
            say.fail("controller",
                     fmt::format("no {} pod is ready in the {}: check its pods", component, side));
        }
    }
}

/// The HyperConverged operator reverts every direct change of the KubeVirt object.
const char* gate_advice(Json kubevirt) {
    if (kubevirt.label("app.kubernetes.io/managed-by") == "hco-operator" ||
        kubevirt["metadata.ownerReferences"].find("kind", "HyperConverged")) {
        return "enable decentralizedLiveMigration in featureGates of its HyperConverged object, or "
               "add the gate with that object's annotation kubevirt.kubevirt.io/jsonpatch";
    }
    return "add it to featureGates of its KubeVirt object";
}

std::string id_of(Json move) {
    return move["spec.sendTo"].or_else(move["spec.receive"])["migrationID"].text();
}

}  // namespace

void judge_cluster(const Snapshot& cluster, std::string_view side,
                   const std::vector<std::string>& far, Findings& out) {
    const Say say(out, category::config);
    const Say ready(out, side == "target" ? category::readiness : category::config);
    for (const auto& [kind, why] : cluster.unread) {
        ready.warn("not-known", fmt::format("{} in the {} were not checked: {}",
                                            resource_of(kind).plural, side, why));
    }
    if (const auto count = cluster.dump.left_out.size(); count > 0) {
        ready.warn(
            "not-known",
            fmt::format("{} objects or files from the {} could not be read and were not checked",
                        count, side));
    }
    const auto kubevirt = cluster.kubevirt();
    if (!kubevirt) {
        say.at(cluster.knows(Kind::kubevirt) ? Severity::fail : Severity::warning, "no-kubevirt",
               fmt::format("no KubeVirt object was found in the {}", side));
        return;
    }
    const auto* const installed = cluster::kubevirt_in_force(cluster.dump.objects.kubevirts);
    if (const auto note = cluster::kubevirt_version_note(installed); !note.empty()) {
        say.pass(fmt::format("in the {}, {}", side, note));
        say.detail(fmt::format("{}VersionNote", side), note);
    }
    if (!cluster::gate_enabled(installed, gate)) {
        say.fail("gate", fmt::format("feature gate {} is disabled in the {}: {}", gate, side,
                                     gate_advice(kubevirt)));
        return;
    }
    judge_network(cluster, side, far, {out, category::network});
    judge_controllers(cluster, side, ready);
}

void judge_configs(Json source, Json target, Findings& out) {
    const Say say(out, category::config);
    const auto here = source["status.observedKubeVirtVersion"].text();
    const auto there = target["status.observedKubeVirtVersion"].text();
    if (here.empty() || there.empty()) {
        say.warn("not-known", "the KubeVirt version of one or both clusters is unknown");
    } else if (here != there) {
        say.warn("version",
                 fmt::format("the source runs KubeVirt {} and the target runs {}: the protocol "
                             "between them is Alpha, and an older QEMU may reject the VM",
                             here, there));
    } else if (!cluster::parse_kubevirt_version(here) && !here.starts_with("sha256:")) {
        say.warn("not-known", fmt::format("both clusters use image tag {}, which does not show "
                                          "that they run the same KubeVirt version",
                                          here));
    } else {
        say.pass("both clusters run KubeVirt " + here);
    }
    say.detail("sourceVersion", here);
    say.detail("targetVersion", there);
    constexpr std::string_view plain = "spec.configuration.migrations.disableTLS";
    if (source && target && (source[plain] == "true") != (target[plain] == "true")) {
        say.fail("tls-setting",
                 "migrations.disableTLS is set in only one cluster, so the virt-handlers cannot "
                 "communicate: use the same value in both");
    }
}

void judge_migrations(const std::vector<Json>& unfinished, const kube::ObjectName& vmi, Json own,
                      std::string_view side, Findings& out) {
    const Say say(out, category::vm_state);
    if (own["spec.sendTo"] && own["spec.receive"]) {
        say.fail("send-and-receive",
                 fmt::format("VMIM {} in the {} sets both sendTo and receive, so it runs as a "
                             "migration within that cluster: create one VMIM in each cluster",
                             own.name(), side));
    }
    const auto id = id_of(own);
    for (const auto move : unfinished) {
        if (move["spec.vmiName"] == vmi.name && move.space() == vmi.space) {
            if (move.name() != own.name()) {
                say.fail("other-migration",
                         fmt::format("VMIM {} in the {} {}, and KubeVirt accepts only one VMIM per "
                                     "VM at a time: run 'scoutctl stuck --live'",
                                     move.name(), side,
                                     move.is_deleted() ? "is being deleted" : "has not finished"));
            }
        } else if (!id.empty() && id_of(move) == id &&
                   bool{move["spec.sendTo"]} == bool{own["spec.sendTo"]}) {
            say.fail(
                "id-taken",
                fmt::format(
                    "another VM's migration in the {} uses the same migrationID: choose a new one",
                    side));
        }
    }
}

}  // namespace scout::preflight
