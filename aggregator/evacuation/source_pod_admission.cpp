// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/source_pod_admission.h"

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include "aggregator/evacuation/last_migration.h"
#include "aggregator/runtime/pod_admission.h"
#include "base/async/task.h"
#include "base/logging.h"
#include "base/result.h"
#include "cluster/evacuation/source_pod.h"
#include "cluster/model/evacuation_rules.h"
#include "daemon/server/http_server.h"
#include "kube/auth/admission_review.h"
#include "kube/client/client.h"
#include "kube/client/decode_text.h"
#include "kube/client/resource.h"
#include "kube/json/padded_text.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"

namespace scout::aggregator {
namespace {

/// Below the webhook's timeoutSeconds.
constexpr std::chrono::milliseconds source_vmi_read_limit{2000};

std::string describe_source_hold(cluster::SourcePodHold hold, const kube::Vmi& vmi) {
    return fmt::format(
        "this pod is the source of a migration, and KubeVirt would fail the VMI {} without it; it "
        "can be deleted once {}, or {} s after it ended",
        vmi.meta.name,
        hold == cluster::SourcePodHold::until_switch ? "the VMI names its new node"
                                                     : "virt-controller has seen the new node",
        cluster::source_pod_hold_limit.count());
}

}  // namespace

Task<daemon::HttpAnswer> SourcePodAdmission::serve(daemon::HttpRequest request) {
    auto review = kube::decode_admission_review(kube::PaddedText::of(request.body));
    if (!review) {
        co_return no_review(review.error(), counters_);
    }
    kube::AdmissionAnswer answer;
    answer.uid = review->uid;
    auto refusal = co_await refusal_of(*std::move(review));
    if (refusal) {
        answer.refusal = *std::move(refusal);
    } else {
        answer.warnings.push_back("the deletion was not checked: " + refusal.error().message);
    }
    co_return admission_answer(std::move(answer), counters_);
}

Task<Result<std::string>> SourcePodAdmission::refusal_of(kube::AdmissionRequest request) {
    if (!request.group.empty() || request.kind != "Pod" || request.operation != "DELETE") {
        co_return fail(Errc::invalid,
                       fmt::format("expected a Pod that is deleted, found {} and {}",
                                   log_value(request.kind), log_value(request.operation)));
    }
    if (!settings_.synced()) {
        co_return fail(Errc::unavailable, "the ScoutConfig has not been read yet");
    }
    const auto pod = kube::decode_text(request.old_object, &kube::decode_launcher_pod);
    if (!pod) {
        co_return fail(pod.error());
    }
    if (settings_.current().evacuation.mode != cluster::EvacuationMode::act ||
        pod->vmi_name.empty() || !cluster::ended_recently(*pod, clock_.wall())) {
        co_return std::string{};
    }
    const auto found = co_await find_vmi(*pod);
    if (!found) {
        spdlog::warn("keeping a launcher pod because its VMI cannot be read pod={} error={}",
                     log_value(pod->meta.name), log_value(found.error().message));
        co_return fmt::format(
            "this pod may be the source of a migration, and its VMI cannot be read; it can be "
            "deleted {} s after it ended at the latest",
            cluster::source_pod_hold_limit.count());
    }
    const auto hold = *found ? hold_of(*pod, **found) : cluster::SourcePodHold::none;
    if (hold == cluster::SourcePodHold::none) {
        co_return std::string{};
    }
    const auto& vmi = **found;
    spdlog::info("keeping the source pod of a migration pod={} vmi={}/{} node={}",
                 log_value(pod->meta.name), vmi.meta.space.view(), vmi.meta.name,
                 log_value(vmi.node.view()));
    co_return describe_source_hold(hold, vmi);
}

cluster::SourcePodHold SourcePodAdmission::hold_of(const kube::LauncherPod& pod,
                                                   const kube::Vmi& vmi) const {
    return cluster::source_pod_hold(pod, vmi, last_migration(objects_, vmi), clock_.wall());
}

/// A watch that is cut off looks healthy for a while, and a deletion cannot be undone. The cache
/// therefore allows one only if the VMI has ended.
Task<Result<std::shared_ptr<const kube::Vmi>>> SourcePodAdmission::find_vmi(kube::LauncherPod pod) {
    auto cached = objects_.vmis.find_uid(pod.vmi_uid);
    if (cached != nullptr &&
        (cached->deletion || kube::is_final_phase(cached->phase.view()) ||
         (is_up_to_date(objects_.vmis) && hold_of(pod, *cached) != cluster::SourcePodHold::none))) {
        co_return cached;
    }
    kube::Target target{.resource = kube::resources::virtual_machine_instances(),
                        .object = {.space = pod.meta.space.str(), .name = pod.vmi_name}};
    kube::CallOptions options;
    options.limit = source_vmi_read_limit;
    auto body = co_await client_.get(std::move(target), options);
    if (body) {
        co_return kube::decode_text(*body, &kube::decode_vmi).map([](kube::Vmi vmi) {
            return std::make_shared<const kube::Vmi>(std::move(vmi));
        });
    }
    if (body.error().status == 404) {
        co_return std::shared_ptr<const kube::Vmi>{};
    }
    co_return fail(std::move(body.error().error));
}

}  // namespace scout::aggregator
