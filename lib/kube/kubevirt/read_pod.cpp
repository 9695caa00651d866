// SPDX-License-Identifier: Apache-2.0
#include "kube/kubevirt/read_pod.h"

#include <algorithm>
#include <utility>

namespace scout::kube {
namespace {

struct RunningState {
    ContainerRecord& record;
};

Status read_json(JsonValue value, RunningState& target) {
    target.record.running = true;
    return read_members(value, Field{"startedAt", target.record.started});
}

}  // namespace

Status read_json(JsonValue value, ContainerSpec& target) {
    return read_members(
        value, Field{"name", target.name},
        Nested{"resources", Nested{"limits", Field{"memory", target.memory_limit}}});
}

Status read_json(JsonValue value, ContainerStatus& target) {
    auto& record = target.record;
    RunningState running{record};
    SharedText last_message;
    auto status =
        read_members(value, Field{"name", record.name}, Field{"imageID", target.image_id},
                     Field{"restartCount", record.restarts},
                     Nested{"state", Field{"running", running},
                            Nested{"waiting", Field{"reason", record.waiting},
                                   Field{"message", record.waiting_message}},
                            Nested{"terminated", Field{"exitCode", record.exit_code},
                                   Field{"reason", record.reason}, Field{"message", record.message},
                                   Field{"finishedAt", record.finished}}},
                     Nested{"lastState", Nested{"terminated", Field{"reason", record.last_reason},
                                                Field{"message", last_message},
                                                Field{"finishedAt", record.last_finished}}});
    if (!record.exit_code) {
        record.message = std::move(last_message);
    }
    return status;
}

Status read_json(JsonValue value, VolumeRecord& target) {
    return read_members(value, Nested{"persistentVolumeClaim", Field{"claimName", target.claim}},
                        Nested{"dataVolume", Field{"name", target.claim}});
}

Status read_json(JsonValue value, PodToleration& target) {
    return read_members(value, Field{"key", target.key}, Field{"operator", target.op},
                        Field{"value", target.value}, Field{"effect", target.effect},
                        Field{"tolerationSeconds", target.seconds});
}

bool tolerates_every_no_execute(const std::vector<PodToleration>& tolerations) {
    return std::ranges::any_of(tolerations, [](const PodToleration& each) {
        return each.key.empty() && each.op == "Exists" && !each.seconds &&
               (each.effect.empty() || each.effect == "NoExecute");
    });
}

std::vector<ContainerRecord> containers_of(const std::vector<ContainerStatus>& states,
                                           const std::vector<ContainerSpec>& specs) {
    std::vector<ContainerRecord> containers;
    for (const auto& state : states) {
        auto& record = containers.emplace_back(state.record);
        const auto spec = std::find_if(specs.begin(), specs.end(), [&record](const auto& each) {
            return each.name == record.name;
        });
        if (spec != specs.end()) {
            record.memory_limit = spec->memory_limit;
        }
    }
    return containers;
}

}  // namespace scout::kube
