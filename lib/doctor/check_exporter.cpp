// SPDX-License-Identifier: Apache-2.0
#include <string>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "doctor/checks.h"
#include "doctor/checkup.h"
#include "doctor/distribution.h"
#include "doctor/helm_release.h"
#include "doctor/input.h"
#include "doctor/object.h"
#include "doctor/report.h"

namespace scout::doctor {
namespace {

bool has_ready_replica(const Object& deployment) {
    return number(deployment, "/status/readyReplicas") > 0;
}

Finding exporter_down(const Installation& installation, const Object& exporter) {
    const auto kubectl = [&installation, &exporter](const char* verb) {
        return installation.commands.kubectl(fmt::format("-n {} {} -l app.kubernetes.io/name={}",
                                                         shell_word(namespace_of(exporter)), verb,
                                                         exporter_name));
    };
    return {.code = "exporter-down",
            .message = "The exporter is not ready, so Prometheus gets no findings.",
            .fix = Fix{.text = "Its log says why a check failed, and the Events say why a pod "
                               "does not run.",
                       .commands = {kubectl("logs"), kubectl("describe pods,replicasets")}}};
}

/// A second release would conflict with the exporter's objects.
Fix add_agents(const Installation& installation, const Object& exporter) {
    if (!is_managed_by_helm(&exporter)) {
        return {.text = "To protect VMs, also apply the overlay for your distribution."};
    }
    const auto distribution = installation.input.distribution;
    std::string values = "exporter.only=false,evacuation.mode=act";
    if (distribution != Distribution::other) {
        values += fmt::format(",distribution={}", info_of(distribution).name);
    }
    return release_of(exporter, installation.input)
        .upgrade("To protect VMs, add the agents.", values);
}

}  // namespace

const Object* find_exporter(const Input& input) {
    for (const auto* deployment : input.all("Deployment")) {
        if (app_of(*deployment) == exporter_name &&
            (input.ns.empty() || namespace_of(*deployment) == input.ns)) {
            return deployment;
        }
    }
    return nullptr;
}

void check_exporter(const Installation& installation, Check& check) {
    const auto* exporter = find_exporter(installation.input);
    if (exporter == nullptr) {
        return;
    }
    if (!has_ready_replica(*exporter)) {
        check.add(exporter_down(installation, *exporter));
    }
    check.pass("The exporter is ready.");
}

void report_exporter_only(const Installation& installation, const Object& exporter, Check& check) {
    if (!has_ready_replica(exporter)) {
        check.add(exporter_down(installation, exporter));
        return;
    }
    check.add({.code = "exporter-only",
               .status = Severity::warning,
               .message = "Only virt-scout's exporter is installed. It is ready, and no VM is "
                          "protected.",
               .fix = add_agents(installation, exporter)});
}

}  // namespace scout::doctor
