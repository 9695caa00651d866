// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "kube/kubevirt/records.h"

// The pods of KubeVirt, CDI and virt-scout.
namespace scout::assess {

using ComponentPods = std::vector<const kube::PodRecord*>;

/// Ordered from worst to best.
enum class PodHealth : std::uint8_t { ended, failing, changing, working };

[[nodiscard]] PodHealth health_of(const Facts& facts, const kube::PodRecord& pod);
/// The pod that is in the best state. Null if there is none.
[[nodiscard]] const kube::PodRecord* best_pod(const Facts& facts, const ComponentPods& pods);

/// Why a pod does not work. The caller sets the code, and adds the consequence to the text.
[[nodiscard]] Problem pod_problem(const Facts& facts, std::string_view component,
                                  const kube::PodRecord& pod);

/// The namespace of the KubeVirt object. Empty if it is not known.
[[nodiscard]] std::string_view kubevirt_namespace(const Facts& facts);
/// Whether the pod is in KubeVirt's namespace, or that is not known.
[[nodiscard]] bool is_beside_kubevirt(const Facts& facts, const kube::PodRecord& pod);
/// Whether the input has every pod of the cluster, and some of them are KubeVirt's.
[[nodiscard]] bool shows_all_components(const Facts& facts);

/// Quotes the newest Warning Event of the component's DaemonSet or ReplicaSets, if there is one.
[[nodiscard]] std::vector<std::string> workload_warnings(const Facts& facts,
                                                         std::string_view component);

/// The KubeVirt object. `root` is the id of a subject that keeps KubeVirt's pods from being ready.
void assess_kubevirt_status(const Facts& facts, const std::string& root, std::vector<Subject>& out);
/// Failing DataVolumes that no VM uses, such as a golden image or the image of an upgrade.
void assess_image_imports(const Facts& facts, std::vector<Subject>& out);
/// The admission webhooks that the API server fails to call. `api` is the id of a failing virt-api.
void assess_webhooks(const Facts& facts, const std::string& api, Roots& roots,
                     std::vector<Subject>& out);

/// Sets the state `changing`, unless the subject has a problem.
inline void set_changing(Subject& subject) {
    subject.state = subject.problems.empty() ? State::changing : State::problem;
}

}  // namespace scout::assess
