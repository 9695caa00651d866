// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/stop_hook_admission.h"

#include <utility>

#include "aggregator/runtime/pod_admission.h"
#include "base/async/task.h"
#include "cluster/evacuation/stop_hook_patch.h"
#include "cluster/model/evacuation_rules.h"
#include "daemon/server/http_server.h"

namespace scout::aggregator {

Task<daemon::HttpAnswer> StopHookAdmission::serve(daemon::HttpRequest request) {
    const auto mutate = [this](const auto& /*review*/, const auto& pod, auto& answer) {
        if (!settings_.synced()) {
            answer.warnings.emplace_back(
                "the launcher gets no preStop hook: the ScoutConfig has not been read yet");
        } else if (settings_.current().evacuation.mode == cluster::EvacuationMode::act) {
            const auto vmi = objects_.vmis.find_uid(pod.vmi_uid);
            auto hooks = cluster::add_stop_hooks(
                pod, cluster::reserve_of(pod, settings_.current().evacuation, vmi.get()));
            answer.patch = std::move(hooks.patch);
            answer.warnings = std::move(hooks.warnings);
        }
    };
    co_return answer_about_pod(std::move(request.body), "the launcher gets no preStop hook", mutate,
                               counters_);
}

}  // namespace scout::aggregator
