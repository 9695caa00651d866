// SPDX-License-Identifier: Apache-2.0
#include "assess/facts.h"

#include <algorithm>
#include <array>
#include <cctype>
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
#include "migration/remedy/messages.h"

namespace scout::assess {
namespace {

std::string with_details(std::string text, std::string_view reason, std::string_view message) {
    if (!reason.empty()) {
        text += fmt::format(" ({})", reason);
    }
    return message.empty() ? text : fmt::format("{}: {}", text, message);
}

/// The last line of a log that names an error, or else its last line.
std::string_view telling_line(std::string_view log) {
    constexpr std::size_t longest = 400;
    std::string_view found;
    bool is_error = false;
    while (!log.empty()) {
        const auto line = log.substr(0, log.find('\n'));
        log.remove_prefix(std::min(log.size(), line.size() + 1));
        const auto is_in_line = [line](std::string_view word) {
            return mentions_any_case(line, word);
        };
        constexpr std::array<std::string_view, 6> words{"error", "fail",   "panic",
                                                        "fatal", "cannot", "unable"};
        // The lines of a Go stack trace begin with a tab or end with arguments.
        const bool is_trace =
            line.starts_with('\t') || (line.ends_with(')') && !mentions(line, ": "));
        if (const bool names_error = !is_trace && std::ranges::any_of(words, is_in_line);
            !line.empty() && (names_error || !is_error)) {
            found = line;
            is_error = names_error;
        }
    }
    return found.substr(0, longest);
}

void add_ended_containers(const kube::PodRecord& pod, std::vector<std::string>& out) {
    for (const auto* containers : {&pod.containers, &pod.init_containers}) {
        for (const auto& each : *containers) {
            const bool has_failed = each.exit_code.value_or(0) != 0;
            const bool failed_before = !each.exit_code && each.last_reason != "Completed" &&
                                       (!each.message.empty() || each.last_reason == "OOMKilled");
            if (has_failed || failed_before) {
                const auto end =
                    has_failed ? fmt::format("ended with exit code {}", each.exit_code.value_or(0))
                               : "last ended";
                out.push_back(with_details(
                    fmt::format("container {} of pod {} {}", each.name.view(), pod.meta.name, end),
                    (has_failed ? each.reason : each.last_reason).view(),
                    telling_line(each.message.view())));
            }
        }
    }
}

void add_waiting_containers(const kube::PodRecord& pod, std::vector<std::string>& out) {
    for (const auto* containers : {&pod.init_containers, &pod.containers}) {
        for (const auto& each : *containers) {
            if (!each.waiting.empty() && each.waiting != "PodInitializing") {
                out.push_back(with_details(fmt::format("container {} of pod {} is waiting",
                                                       each.name.view(), pod.meta.name),
                                           each.waiting.view(), each.waiting_message.view()));
            }
        }
    }
}

/// The newest Event of a reason is often an effect, such as a timeout or a lost socket. Returns a
/// slightly older one whose message is more exact, or null.
const kube::SeenEvent* more_exact_event(const std::vector<const kube::SeenEvent*>& events,
                                        const kube::SeenEvent& newest) {
    const auto is_exact = [](const kube::SeenEvent& event) {
        const auto match =
            remedy::match_messages(remedy::Situation::start, std::array{quote(event)});
        return match && match->cause->key != match->cause->name();
    };
    for (const auto* each : events) {
        if (each != &newest && each->reason == newest.reason && each->uid == newest.uid &&
            newest.at - each->at < std::chrono::minutes{10} && is_exact(*each)) {
            return is_exact(newest) ? nullptr : each;
        }
    }
    return nullptr;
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
    auto events = events_of(kind, meta);
    std::erase_if(events, [since](const auto* each) {
        return !each->warning || each->at < since ||
               each->reporter.view().starts_with("virt-scout");
    });
    for (const auto* event : events) {
        if (reasons.size() < max_reasons && reasons.insert(event->reason.view()).second) {
            evidence.push_back(quote(*event));
            if (const auto* older = more_exact_event(events, *event)) {
                evidence.push_back(quote(*older));
            }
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
    if (pod.deletion && is_overdue(pod.deletion, std::chrono::minutes{1})) {
        out.push_back(
            fmt::format("pod {} is still Terminating, and its grace period has been over{}",
                        pod.meta.name, duration_since(pod.deletion)));
    }
    add_ended_containers(pod, out);
    add_warnings("Pod", pod.meta, scheduled == nullptr ? std::nullopt : time_of(*scheduled), out);
    add_waiting_containers(pod, out);
    const auto* ready = kube::find_condition(pod.conditions, "Ready");
    if (out.empty() && ready != nullptr && !kube::is_true(ready)) {
        out.push_back(quote("pod " + pod.meta.name, *ready));
    }
    return out;
}

bool mentions_any_case(std::string_view text, std::string_view phrase) {
    const auto lower = [](char c) { return std::tolower(static_cast<unsigned char>(c)); };
    return !std::ranges::search(text, phrase, {}, lower, lower).empty();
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
