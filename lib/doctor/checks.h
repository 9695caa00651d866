// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "doctor/checkup.h"

/// The checks. Each is pure, and doctor.cpp lists them.
namespace scout::doctor {

// check_aggregator.cpp
void check_crds(const Installation& installation, Check& check);
void check_aggregator(const Installation& installation, Check& check);
void check_leader(const Installation& installation, Check& check);

// check_agents.cpp
void check_agents(const Installation& installation, Check& check);
void check_versions(const Installation& installation, Check& check);
void check_overlay(const Installation& installation, Check& check);

// check_events.cpp
void check_events(const Installation& installation, Check& check);

// check_admission.cpp
void check_webhooks(const Installation& installation, Check& check);
void check_admission_policies(const Installation& installation, Check& check);
void check_api_service(const Installation& installation, Check& check);

// check_protection.cpp
void check_config(const Installation& installation, Check& check);
void check_evacuation(const Installation& installation, Check& check);
void check_kubevirt(const Installation& installation, Check& check);
void check_mechanism(const Installation& installation, Check& check);
void check_eviction_strategy(const Installation& installation, Check& check);

// check_components.cpp
void check_components(const Installation& installation, Check& check);

// check_exporter.cpp
void check_exporter(const Installation& installation, Check& check);
/// The one finding for a cluster that has the exporter, and no other part of virt-scout.
void report_exporter_only(const Installation& installation, const Object& exporter, Check& check);
/// The exporter's Deployment, in the namespace of -n or else in any; null if there is none.
[[nodiscard]] const Object* find_exporter(const Input& input);

// check_kubelets.cpp
void check_kubelets(const Installation& installation, Check& check);

/// The agents' pods by node. A ready pod wins over another one.
[[nodiscard]] ByName<const Object*> agent_pods(const Installation& installation);
/// Adds NAME-unknown, with the reason why the leader's status is missing.
void report_no_status(const Installation& installation, Check& check);
/// The agents by node, as the leader reports them. Nothing if the leader did not answer.
[[nodiscard]] std::optional<ByName<const fleet::AgentStatus*>> reported_agents(const Input& input);

}  // namespace scout::doctor
