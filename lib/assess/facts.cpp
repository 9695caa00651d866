// SPDX-License-Identifier: Apache-2.0
#include "assess/facts.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/shell_word.h"

namespace scout::assess {
namespace {

std::string with_details(std::string text, std::string_view reason, std::string_view message) {
    if (!reason.empty()) {
        text += fmt::format(" ({})", reason);
    }
    return message.empty() ? text : fmt::format("{}: {}", text, message);
}

void add_containers(const kube::PodRecord& pod, std::vector<std::string>& out) {
    for (const auto* containers : {&pod.init_containers, &pod.containers}) {
        for (const auto& each : *containers) {
            const auto name =
                fmt::format("container {} of pod {}", each.name.view(), pod.meta.name);
            if (!each.waiting.empty() && each.waiting != "PodInitializing") {
                out.push_back(with_details(name + " is waiting", each.waiting.view(),
                                           each.waiting_message.view()));
            } else if (each.exit_code.value_or(0) != 0) {
                out.push_back(with_details(
                    fmt::format("{} ended with exit code {}", name, each.exit_code.value_or(0)),
                    each.reason.view(), {}));
            }
        }
    }
}

}  // namespace

Facts::Facts(const cluster::Dump& dump, WallTime now, const migration::PrintedCommands& commands)
    : dump_(&dump), now_(now), commands_(&commands) {
    for (const auto& event : dump.records.events) {
        events_.emplace(event.name.view(), &event);
    }
}

bool Facts::has_all(std::string_view kind) const {
    const auto is_lost = [kind](const cluster::LeftOut& each) {
        return each.loss != cluster::Loss::none && (each.kind.empty() || each.kind == kind);
    };
    return dump_->kinds.contains(kind) && std::ranges::none_of(dump_->left_out, is_lost) &&
           (kind != "Pod" || !dump_->partial_pods);
}

bool Facts::is_overdue(std::optional<WallTime> since, std::chrono::seconds usual) const {
    return !since || now_ - *since > usual;
}

std::string Facts::duration_since(std::optional<WallTime> since) const {
    if (!since || *since >= now_) {
        return {};
    }
    return " for " + age_text(std::chrono::duration_cast<std::chrono::milliseconds>(now_ - *since));
}

std::vector<const kube::SeenEvent*> Facts::events_of(std::string_view kind,
                                                     const kube::ObjectMeta& meta) const {
    std::vector<const kube::SeenEvent*> out;
    for (auto [each, end] = events_.equal_range(meta.name); each != end; ++each) {
        const auto& event = *each->second;
        // The kubelet puts a node's name where its UID belongs.
        const bool same =
            event.uid.empty() || meta.uid.empty() || event.uid == meta.uid || kind == "Node";
        if (event.kind == kind && same && (meta.space.empty() || event.space == meta.space)) {
            out.push_back(&event);
        }
    }
    std::ranges::sort(out, [](const auto* a, const auto* b) {
        return a->at != b->at ? a->at > b->at : a->meta.name > b->meta.name;
    });
    return out;
}

void Facts::add_warnings(std::string_view kind, const kube::ObjectMeta& meta,
                         std::optional<WallTime> since, std::vector<std::string>& evidence) const {
    constexpr std::size_t max_reasons = 3;
    std::set<std::string_view> reasons;
    for (const auto* event : events_of(kind, meta)) {
        const bool is_ours = event->reporter.view().starts_with("virt-scout");
        if (event->warning && !is_ours && event->at >= since.value_or(WallTime{}) &&
            reasons.size() < max_reasons && reasons.insert(event->reason.view()).second) {
            evidence.push_back(quote(*event));
        }
    }
}

std::vector<std::string> Facts::evidence_of(const kube::PodRecord& pod) const {
    std::vector<std::string> out;
    if (!pod.reason.empty() || !pod.message.empty()) {
        out.push_back(with_details(fmt::format("pod {} is {}", pod.meta.name, pod.phase.view()),
                                   pod.reason.view(), pod.message.view()));
    }
    const auto* scheduled = kube::find_condition(pod.conditions, "PodScheduled");
    if (scheduled != nullptr && !kube::is_true(scheduled)) {
        out.push_back(quote("pod " + pod.meta.name, *scheduled));
        return out;
    }
    add_warnings("Pod", pod.meta, scheduled == nullptr ? std::nullopt : time_of(*scheduled), out);
    add_containers(pod, out);
    const auto* ready = kube::find_condition(pod.conditions, "Ready");
    if (out.empty() && ready != nullptr && !kube::is_true(ready)) {
        out.push_back(quote("pod " + pod.meta.name, *ready));
    }
    return out;
}

std::optional<WallTime> time_of(const kube::Condition& condition) {
    return condition.since == WallTime{} ? std::nullopt : std::optional{condition.since};
}

std::string quote(std::string_view owner, const kube::Condition& condition) {
    return with_details(fmt::format("{} has the condition {}={}", owner, condition.type.view(),
                                    condition.status.view()),
                        condition.reason.view(), condition.message.view());
}

std::string quote(const kube::SeenEvent& event) {
    return with_details(fmt::format("Event of {} {}", event.kind.view(), event.name.view()),
                        event.reason.view(), event.message.view());
}

std::string kubectl_name(const kube::ObjectMeta& meta) {
    return meta.space.empty()
               ? shell_word(meta.name)
               : fmt::format("{} -n {}", shell_word(meta.name), shell_word(meta.space.view()));
}

}  // namespace scout::assess
