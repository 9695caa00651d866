// SPDX-License-Identifier: Apache-2.0
#include "doctor/doctor.h"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/shell_word.h"
#include "cluster/evacuation/hook_plugin.h"
#include "doctor/checks.h"
#include "doctor/fixes.h"

namespace scout::doctor {
namespace {

struct CheckInfo {
    std::string_view name;
    std::string_view subject;
    void (*run)(const Installation&, Check&);
};

constexpr auto all_checks = std::to_array<CheckInfo>({
    {"crds", "the CRDs", &check_crds},
    {"aggregator", "the aggregator", &check_aggregator},
    {"leader", "the aggregator's leader", &check_leader},
    {"agents", "the agents", &check_agents},
    {"versions", "the agents' versions", &check_versions},
    {"overlay", "the agent's mounts", &check_overlay},
    {"webhooks", "the webhooks", &check_webhooks},
    {"admission-policies", "the admission policies", &check_admission_policies},
    {"api-service", "the query API", &check_api_service},
    {"config", "the ScoutConfig", &check_config},
    {"evacuation", "whether evacuation works", &check_evacuation},
    {"kubevirt", "KubeVirt's version", &check_kubevirt},
    {"components", "KubeVirt's own pods", &check_components},
    {"mechanism", "what delays the stop of VMs", &check_mechanism},
    {"eviction-strategy", "the eviction strategy", &check_eviction_strategy},
    {"kubelets", "the kubelet settings", &check_kubelets},
    {"events", "libvirt's domain events", &check_events},
    {"exporter", "the exporter", &check_exporter},
});

using Namespaces = std::set<std::string>;

Namespaces workload_namespaces(const Input& input) {
    Namespaces found;
    for (const auto* kind : {"Deployment", "DaemonSet"}) {
        for (const auto* workload : input.all(kind)) {
            if (app_of(*workload) == agent_name || app_of(*workload) == aggregator_name) {
                found.insert(namespace_of(*workload));
            }
        }
    }
    return found;
}

/// The webhook configurations and the APIService, by the namespace in which they call the
/// aggregator.
ByName<std::vector<std::string>> find_callers(const Input& input) {
    ByName<std::vector<std::string>> found;
    for (const std::string kind :
         {"MutatingWebhookConfiguration", "ValidatingWebhookConfiguration", "APIService"}) {
        const auto* path = kind == "APIService" ? "/spec" : "/webhooks/0/clientConfig";
        for (const auto* object : input.all(kind)) {
            const auto& client = part(*object, path);
            if (text(client, "/service/name") == aggregator_name) {
                found[text(client, "/service/namespace")].push_back(kind + "/" + name_of(*object));
            }
        }
    }
    return found;
}

Namespaces called_namespaces(const Input& input) {
    const auto callers = find_callers(input);
    const auto names = std::views::keys(callers);
    return {names.begin(), names.end()};
}

std::string choose_namespace(const Input& input, const Namespaces& workloads,
                             const Namespaces& called) {
    if (!input.ns.empty()) {
        return input.ns;
    }
    const auto both = std::ranges::find_first_of(workloads, called);
    if (both != workloads.end()) {
        return *both;
    }
    if (!workloads.empty()) {
        return *workloads.begin();
    }
    return called.empty() ? default_namespace : *called.begin();
}

/// Adds the one finding for a namespace without any sign of virt-scout. Returns whether it is
/// installed there: false, or unknown.
std::optional<bool> report_absence(const Installation& installation, const Namespaces& elsewhere,
                                   Check& check) {
    if (!elsewhere.empty()) {
        const auto& other = *elsewhere.begin();
        check.add({.code = "wrong-namespace",
                   .message = fmt::format("virt-scout is installed in namespace {}, not in {}.",
                                          other, installation.ns),
                   .fix = Fix{.text = "Check that namespace.",
                              .commands = {
                                  installation.commands.query("doctor -n " + shell_word(other))}}});
        return false;
    }
    if (!check.has_read("Deployment") || !check.has_read("DaemonSet")) {
        return std::nullopt;
    }
    const auto& input = installation.input;
    if (const auto* exporter = find_exporter(input)) {
        report_exporter_only(installation, *exporter, check);
        return false;
    }
    check.add({.code = "not-installed",
               .message = fmt::format("virt-scout is not installed{}{}.",
                                      input.ns.empty() ? "" : " in namespace " + input.ns,
                                      input.live ? "" : ", according to the dump"),
               .fix = install(installation)});
    return false;
}

/// The objects that still call virt-scout after its namespace was deleted.
std::vector<std::string> find_leftovers(const Installation& installation) {
    const auto& input = installation.input;
    if (input.why_unread("Deployment") || input.why_unread("DaemonSet") ||
        !workload_namespaces(input).empty() ||
        installation.find("Service", aggregator_name) != nullptr) {
        return {};
    }
    auto found = find_callers(input)[installation.ns];
    // With -n, a Plugin alone may belong to an installation in another namespace.
    for (const auto& plugin : input.dump.objects.plugins) {
        if (cluster::own_hook(&plugin) != nullptr && (input.ns.empty() || !found.empty())) {
            found.push_back("Plugin/" + plugin.meta.name);
        }
    }
    return found;
}

Finding leftovers_finding(const Installation& installation, std::vector<std::string> objects) {
    const auto cleanup = installation.commands.action("cleanup -n " + shell_word(installation.ns));
    return {.code = "leftovers",
            .message =
                "virt-scout's workloads are gone, but objects that call them remain. These "
                "can block the deletion of namespaces and the shutdown of guests.",
            .objects = std::move(objects),
            .fix = Fix{.text = "Install virt-scout again, or remove them and the ScoutConfig. If "
                               "its Helm release still exists, run 'helm uninstall' first.",
                       .commands = {cleanup}}};
}

void report_copies(const Installation& installation, Namespaces workloads, Check& check) {
    workloads.erase(installation.ns);
    if (!workloads.empty()) {
        check.add({.code = "installed-twice",
                   .status = Severity::warning,
                   .message = fmt::format("virt-scout also has workloads in namespace {}.",
                                          fmt::join(workloads, ", ")),
                   .fix = Fix{.text = "Keep one installation, and delete the other one's "
                                      "Deployment and DaemonSet."}});
    }
}

void add_findings(Report& report, Check& check) {
    for (auto& finding : check.take()) {
        for (auto* names : {&finding.nodes, &finding.objects}) {
            std::ranges::sort(*names);
            names->erase(std::unique(names->begin(), names->end()), names->end());
        }
        report.findings.push_back(std::move(finding));
    }
}

}  // namespace

Report examine(const Input& input, const migration::PrintedCommands& commands) {
    const auto workloads = workload_namespaces(input);
    auto known = called_namespaces(input);
    const Installation installation(input, choose_namespace(input, workloads, known), commands);
    known.insert(workloads.begin(), workloads.end());

    Report report{.distribution = std::string{info_of(input.distribution).name}};
    Check presence(installation, "installation", "whether virt-scout is installed");
    if (auto leftovers = find_leftovers(installation); !leftovers.empty()) {
        report.installed = false;
        presence.add(leftovers_finding(installation, std::move(leftovers)));
    } else if (known.contains(installation.ns)) {
        report.installed = true;
        report.installed_namespace = installation.ns;
        report_copies(installation, workloads, presence);
        for (const auto& info : all_checks) {
            Check check(installation, info.name, info.subject);
            info.run(installation, check);
            add_findings(report, check);
        }
    } else {
        report.installed = report_absence(installation, known, presence);
    }
    add_findings(report, presence);
    std::ranges::stable_sort(report.findings, {}, &Finding::status);
    report.status = report.findings.front().status;
    return report;
}

}  // namespace scout::doctor
