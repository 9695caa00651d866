// SPDX-License-Identifier: Apache-2.0
#include "aggregator/query/guest_wishes.h"

#include <chrono>
#include <utility>

#include "kube/client/decode_text.h"
#include "kube/client/resource.h"

namespace scout::aggregator {
namespace {

/// Of each of the two or three calls: a user waits.
constexpr std::chrono::milliseconds read_limit{2000};

template <class T>
Task<Result<T>> read_one(kube::Client* client, kube::Resource resource, kube::ObjectMeta known,
                         Result<T> (*decoder)(kube::JsonObject&)) {
    kube::Target target{.resource = std::move(resource),
                        .object = {.space = known.space.str(), .name = known.name}};
    kube::CallOptions options;
    options.limit = read_limit;
    auto answer = co_await client->get(std::move(target), options);
    auto object = kube::decode_answer(std::move(answer), decoder);
    if (!object) {
        co_return fail(std::move(object.error().error));
    }
    if (object->meta.uid != known.uid) {
        co_return fail(Errc::unavailable, known.name + " was just deleted and created again");
    }
    co_return std::move(*object);
}

}  // namespace

Task<Result<cluster::SchedulingObjects>> read_wishes(
    kube::Client* client, std::shared_ptr<const kube::Vmi> vmi,
    std::vector<std::shared_ptr<const kube::LauncherPod>> launchers) {
    cluster::SchedulingObjects out;
    out.all_pods = false;
    auto wishes = co_await read_one(client, kube::resources::virtual_machine_instances(), vmi->meta,
                                    &cluster::decode_vmi_wishes);
    if (!wishes) {
        co_return fail(std::move(wishes.error()));
    }
    out.wishes.push_back(std::move(*wishes));
    for (const auto& launcher : launchers) {
        auto pod = co_await read_one(client, kube::resources::pods(), launcher->meta,
                                     &cluster::decode_scheduled_pod);
        if (!pod) {
            co_return fail(std::move(pod.error()));
        }
        out.pods.push_back(std::move(*pod));
    }
    co_return out;
}

}  // namespace scout::aggregator
