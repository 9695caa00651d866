// SPDX-License-Identifier: Apache-2.0
#include "drain/run/pod_evictor.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "drain/lookup.h"
#include "drain/node_status.h"

namespace scout::drain {

PodEvictor::PodEvictor(RunState& run, std::string node) : run_(&run), node_(std::move(node)) {
    for (const auto* pod : ordinary_pods(run.objects(), node_)) {
        pods_.push_back(
            {.meta = pod->meta, .retry_at = pod->pod.deleting ? SteadyTime::max() : SteadyTime{}});
    }
}

Next PodEvictor::next() {
    std::erase_if(pods_, [this](const Pod& pod) {
        const auto* found =
            find_named(run_->objects().scheduling->pods, cluster::full_name(pod.meta));
        return found == nullptr || found->meta.uid != pod.meta.uid || found->final;
    });
    for (auto& pod : pods_) {
        if (run_->now >= pod.retry_at) {
            run_->record(node_).disrupted = true;
            return Decision{
                .operation = op::EvictPod{.pod = pod.meta},
                .then = [this, &pod](const Outcome& outcome) { note_outcome(pod, outcome); }};
        }
    }
    if (pods_.empty()) {
        return std::nullopt;
    }
    run_->waiting({.node = node_,
                   .text = fmt::format("waiting until pod {} has left node {}",
                                       cluster::full_name(pods_.front().meta), node_)});
    return Decision{};
}

void PodEvictor::note_outcome(Pod& pod, const Outcome& outcome) {
    const auto name = cluster::full_name(pod.meta);
    pod.retry_at = outcome.is_ok() ? SteadyTime::max() : run_->now + std::chrono::seconds{5};
    if (outcome.is_ok()) {
        run_->emit({.event = "evicted",
                    .node = node_,
                    .text = fmt::format("pod {} is evicted", name),
                    .more = {{"pod", name}}});
    } else if (outcome.code == Outcome::Code::rejected) {
        run_->waiting({.node = node_,
                       .text = fmt::format("waiting to evict pod {}: {}", name, outcome.message)});
    }
}

}  // namespace scout::drain
