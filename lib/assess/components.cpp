// SPDX-License-Identifier: Apache-2.0
// The Deployments of KubeVirt and CDI, and virt-scout. A component of which the input shows nothing
// gets no subject. virt-handler is assessed with its node.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/component_pods.h"
#include "assess/facts.h"
#include "base/text/shell_word.h"
#include "cluster/model/objects.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/source/coverage.h"
#include "kube/kubevirt/records.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

enum class Product : std::uint8_t { kubevirt, cdi, scout };

struct KnownComponent {
    std::string_view name;
    Product product = Product::kubevirt;
    bool is_required = false;
    Code when_down = Code::kubevirt_degraded;
    std::string_view consequence;
};

constexpr auto known_components = std::to_array<KnownComponent>({
    {.name = "virt-api",
     .is_required = true,
     .when_down = Code::kubevirt_unhealthy,
     .consequence = "VMs cannot be started, changed or migrated."},
    {.name = "virt-controller",
     .is_required = true,
     .when_down = Code::kubevirt_unhealthy,
     .consequence = "No VM starts, restarts or migrates."},
    {.name = "virt-operator",
     .is_required = true,
     .consequence = "KubeVirt is not updated or repaired, and its certificates expire."},
    {.name = "virt-exportproxy", .consequence = "Exports cannot be downloaded."},
    {.name = "virt-synchronization-controller",
     .consequence = "VMs cannot migrate between clusters."},
    {.name = "cdi-apiserver",
     .product = Product::cdi,
     .consequence = "DataVolumes cannot be created."},
    {.name = "cdi-deployment",
     .product = Product::cdi,
     .consequence = "Disks are not imported or cloned."},
    {.name = "cdi-operator",
     .product = Product::cdi,
     .consequence = "CDI is not updated or repaired."},
    {.name = "cdi-uploadproxy", .product = Product::cdi, .consequence = "Uploads fail."},
    {.name = "virt-scout-agent",
     .product = Product::scout,
     .when_down = Code::scout_down,
     .consequence = "virt-scout is installed, but protects no VM."},
    {.name = "virt-scout-aggregator",
     .product = Product::scout,
     .is_required = true,
     .when_down = Code::scout_down,
     .consequence = "virt-scout is installed, but is down."},
});

ComponentPods pods_of_component(const Facts& facts, const KnownComponent& component) {
    ComponentPods pods;
    for (const auto& pod : facts.records().system_pods) {
        const auto name = component.name;
        if ((pod.role.view() == name && is_beside_kubevirt(facts, pod)) ||
            (component.product == Product::cdi && pod.cdi_role.view() == name) ||
            (component.product == Product::scout && pod.app.view() == name)) {
            pods.push_back(&pod);
        }
    }
    return pods;
}

/// A cluster has more pods than those of VMs and node agents, so such files were trimmed.
bool is_trimmed_dump(const Facts& facts) {
    const auto& records = facts.records();
    const auto& scheduling = facts.dump().objects.scheduling;
    const auto is_central = [](const kube::PodRecord& pod) {
        return pod.role == "virt-api" || pod.role == "virt-controller" ||
               pod.role == "virt-operator";
    };
    const auto known =
        records.launchers.size() + records.handlers.size() + records.system_pods.size();
    return facts.dump().files > 0 && std::ranges::none_of(records.system_pods, is_central) &&
           (scheduling == nullptr || scheduling->pods.size() <= known);
}

/// Whether the input shows that a component without pods should have some.
bool lacks_pods(const Facts& facts, const KnownComponent& component) {
    if (!component.is_required || !shows_all_components(facts)) {
        return false;
    }
    // An aggregator can run outside the cluster. Any that has run has written the status.
    const auto* config = cluster::config_in_force(facts.dump().objects.configs);
    const auto is_agent = [](const kube::PodRecord& pod) { return pod.app == "virt-scout-agent"; };
    if (component.product == Product::kubevirt) {
        return !is_trimmed_dump(facts) || !workload_warnings(facts, "virt-").empty();
    }
    return config != nullptr && (config->conditions.empty() ||
                                 std::ranges::any_of(facts.records().system_pods, is_agent));
}

Problem missing_component(const Facts& facts, const KnownComponent& component) {
    const auto space = kubevirt_namespace(facts);
    return {
        .cause = fmt::format("{}-missing", component.name),
        .summary = fmt::format("no {} pod", component.name),
        .text = fmt::format("The cluster has no {} pod.", component.name),
        .remedy = {.text = "scale its Deployment up, or repair what keeps it from creating pods",
                   .actions = {remedy::kubectl(fmt::format(
                       "describe deployment,replicaset {} -l kubevirt.io={}",
                       space.empty() ? "-A" : "-n " + shell_word(space), component.name))}},
        .evidence = workload_warnings(facts, component.name)};
}

/// The state of a component's pods.
struct Replicas {
    std::size_t working = 0;
    bool changing = false;
    ComponentPods failing;
    ComponentPods lost;  ///< on lost nodes
};

Replicas count_replicas(const Facts& facts, const Roots& roots, const ComponentPods& pods) {
    Replicas replicas;
    for (const auto* pod : pods) {
        const auto health = health_of(facts, *pod);
        if (roots.lost_nodes.contains(pod->node.view())) {
            replicas.lost.push_back(pod);
        } else if (health == PodHealth::failing) {
            replicas.failing.push_back(pod);
        } else {
            replicas.working += health == PodHealth::working ? 1 : 0;
            replicas.changing = replicas.changing || health == PodHealth::changing;
        }
    }
    return replicas;
}

Problem component_down(const Facts& facts, const KnownComponent& component,
                       const ComponentPods& pods, const Replicas& replicas) {
    const auto* pod = best_pod(facts, replicas.failing.empty() ? pods : replicas.failing);
    auto problem = pod == nullptr ? missing_component(facts, component)
                                  : pod_problem(facts, component.name, *pod);
    problem.code = component.when_down;
    problem.text += fmt::format("{} {}", pod == nullptr ? "" : " No other replica is ready.",
                                component.consequence);
    if (replicas.failing.empty() && !replicas.lost.empty()) {
        problem.evidence.push_back(
            fmt::format("node {} is not ready", replicas.lost.front()->node.view()));
    }
    return problem;
}

Problem failing_replica(const Facts& facts, const KnownComponent& component,
                        const Replicas& replicas) {
    auto problem = pod_problem(facts, component.name, *replicas.failing.front());
    // No other agent stands in for a node's own.
    problem.code =
        component.name == "virt-scout-agent" ? Code::scout_down : Code::kubevirt_degraded;
    problem.text += fmt::format(" {} of its {} pods {} ready.", replicas.working,
                                replicas.working + replicas.failing.size(),
                                replicas.working == 1 ? "is" : "are");
    return problem;
}

std::optional<Subject> assess_component(const Facts& facts, const Roots& roots,
                                        const KnownComponent& component) {
    const auto pods = pods_of_component(facts, component);
    if (pods.empty() && !lacks_pods(facts, component)) {
        return std::nullopt;
    }
    const auto replicas = count_replicas(facts, roots, pods);
    Subject subject{.kind = Kind::component,
                    .id = fmt::format("component/{}", component.name),
                    .state = replicas.changing ? State::changing : State::healthy,
                    .status = replicas.changing ? "starting" : "running"};
    const bool is_down = replicas.working == 0 && !replicas.changing;
    if (!is_down && replicas.failing.empty()) {
        return subject;
    }
    subject.status = is_down ? "down" : "degraded";
    auto problem = is_down ? component_down(facts, component, pods, replicas)
                           : failing_replica(facts, component, replicas);
    if (component.product == Product::scout) {
        problem.remedy.text = "check virt-scout's installation";
        problem.remedy.actions = {remedy::scoutctl("doctor")};
    }
    subject.add(std::move(problem));
    return subject;
}

bool is_handler_problem(const Problem& problem) {
    return problem.cause.starts_with("virt-handler-") || problem.cause == "not-schedulable";
}

/// If no node is left to start a VM on, a failing virt-handler is an error also on an empty node.
/// Returns whether that is so.
bool escalate_handler_outage(const Facts& facts, const Roots& roots, std::vector<Subject>& out) {
    std::set<std::string_view> out_of_use;
    std::vector<Problem*> failures;
    for (auto& subject : out) {
        const auto found = std::ranges::find_if(subject.problems, is_handler_problem);
        if (subject.kind == Kind::node && found != subject.problems.end()) {
            out_of_use.insert(subject.name());
            failures.push_back(&*found);
        }
    }
    const auto may_work = [&out_of_use, &roots](std::string_view node) {
        return !node.empty() && !out_of_use.contains(node) && !roots.lost_nodes.contains(node);
    };
    const auto& records = facts.records();
    if (failures.empty() ||
        std::ranges::any_of(records.handlers, may_work,
                            [](const auto& pod) { return pod.node.view(); }) ||
        std::ranges::any_of(records.nodes,
                            [&may_work](const auto& node) {
                                return !node.schedulable.empty() && may_work(node.meta.name);
                            }) ||
        cluster::Coverage(facts.dump())
            .first_missing({cluster::Input::nodes, cluster::Input::kubevirt})) {
        return false;
    }
    for (auto* problem : failures) {
        problem->code = Code::kubevirt_unhealthy;
        problem->text += " No other node can start a VM either.";
    }
    for (auto& subject : out) {
        std::ranges::stable_sort(subject.problems, {}, &Problem::code);
    }
    return true;
}

/// Sums up virt-handler's pods. Their problems are those of their nodes, if the input has them.
void assess_handlers(const Facts& facts, const Roots& roots, std::vector<Subject>& out) {
    Subject subject{.kind = Kind::component,
                    .id = "component/virt-handler",
                    .state = State::healthy,
                    .status = "running"};
    Problem problem{.code = Code::kubevirt_degraded,
                    .cause = "virt-handler-down",
                    .summary = "nodes on which virt-handler does not work",
                    .text = fmt::format("virt-handler does not work on {} of the nodes.",
                                        roots.without_handler.size()),
                    .remedy = {.text = "repair virt-handler on those nodes"},
                    .evidence = workload_warnings(facts, "virt-handler")};
    const bool is_down = escalate_handler_outage(facts, roots, out);
    const auto& handlers = facts.records().handlers;
    const auto is_unbound = [&facts](const kube::PodRecord& pod) {
        return (pod.node.empty() || facts.records().nodes.empty()) &&
               health_of(facts, pod) == PodHealth::failing;
    };
    if (const auto pod = std::ranges::find_if(handlers, is_unbound); pod != handlers.end()) {
        problem = pod_problem(facts, "virt-handler", *pod);
        problem.code = Code::kubevirt_degraded;
    } else if (roots.without_handler.empty()) {
        if (!handlers.empty()) {
            out.push_back(std::move(subject));
        }
        return;
    } else if (problem.evidence.empty()) {
        problem.root = roots.without_handler.begin()->second;
    }
    subject.status = is_down ? "down" : "degraded";
    subject.add(std::move(problem));
    out.push_back(std::move(subject));
}

}  // namespace

void assess_components(const Facts& facts, Roots& roots, std::vector<Subject>& out) {
    std::string api;
    std::string unready;  // a subject that keeps KubeVirt from being fully deployed
    for (const auto* nodes : {&roots.lost_nodes, &roots.without_handler}) {
        unready = nodes->empty() ? unready : nodes->begin()->second;
    }
    for (const auto& component : known_components) {
        auto subject = assess_component(facts, roots, component);
        if (!subject) {
            continue;
        }
        if (subject->state == State::problem && component.product == Product::kubevirt) {
            unready = subject->id;
        }
        if (subject->status == "down" && component.when_down == Code::kubevirt_unhealthy) {
            roots.controller = subject->id;
            api = component.name == "virt-api" ? subject->id : api;
        }
        out.push_back(std::move(*subject));
    }
    assess_handlers(facts, roots, out);
    assess_kubevirt_status(facts, unready, out);
    assess_image_imports(facts, out);
    assess_webhooks(facts, api, roots, out);
}

}  // namespace scout::assess
