// SPDX-License-Identifier: Apache-2.0
#include "aggregator/query/cause_stories.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "aggregator/diagnosis/watched_cause.h"
#include "base/text/duration.h"

namespace scout::aggregator {
namespace {

constexpr std::chrono::milliseconds why_events_limit{2000};
constexpr auto events_unread =
    "Events cannot be read, so an eviction or a kill by the kubelet would not be seen";

void replace_all(std::string& text, const std::string& what, std::string_view by) {
    for (auto at = text.find(what); at != std::string::npos; at = text.find(what, at + by.size())) {
        text.replace(at, what.size(), by);
    }
}

/// Where a VMI is, was and goes.
std::vector<std::string> nodes_of(const kube::Vmi* vmi) {
    std::vector<std::string> names;
    if (vmi != nullptr) {
        names.push_back(vmi->node.str());
    }
    if (vmi != nullptr && vmi->migration) {
        names.push_back(vmi->migration->source_node.str());
        names.push_back(vmi->migration->target_node.str());
    }
    return names;
}

/// Whether that end is the one of the VMI as it is. Without its pod: a VMI never starts anew.
bool is_end_of(const KeptEnd& end, const kube::Vmi& vmi, const kube::LauncherPod* pod) {
    return pod == nullptr ? end.vmi_uid == vmi.meta.uid : end.pod_uid == pod->meta.uid;
}

/// Their names stand in sentences too, also those of `more`.
void hide_nodes(cluster::CauseStory& story, std::vector<std::string> more) {
    constexpr std::string_view hidden = "(a node)";
    std::set<std::string, std::greater<>> names;  // a longer name before one that it begins with
    const auto hide = [&names](std::string& name) {
        if (!name.empty()) {
            names.insert(std::exchange(name, {}));
        }
    };
    hide(story.node);
    std::for_each(more.begin(), more.end(), hide);
    for (auto& move : story.moves) {
        hide(move.source);
        hide(move.target);
        if (move.diagnosis) {
            move.diagnosis->evidence.clear();  // Events can name any node
        }
    }
    for (const auto& name : names) {
        for (auto& sentence : story.answer.evidence) {
            replace_all(sentence, name, hidden);
        }
        for (auto& sentence : story.answer.contradictions) {
            replace_all(sentence, name, hidden);
        }
        for (auto& move : story.moves) {
            replace_all(move.failure, name, hidden);
            replace_all(move.request.why, name, hidden);
        }
    }
}

}  // namespace

void CauseStories::redact(cluster::CauseStory& story, const Question& question) const {
    if (!question.may_see_nodes) {
        const auto slash = story.vmi.find('/') + 1;
        const auto vmi = sources_.vmis.find(question.space, story.vmi.substr(slash));
        hide_nodes(story, nodes_of(vmi.get()));
    }
}

/// Of one that runs and ends the cause is told, else the last end that is kept: for that all was
/// asked, of which objects alone tell less the longer it is over.
Task<Result<cluster::CauseStory>> CauseStories::of_vmi(Question question) const {
    cluster::CauseStory story;
    add_vm(story, question.space, question.name);
    const auto vmi = sources_.vmis.find(question.space, question.name);
    const auto* end = sources_.history.last_end(question.space, question.name);
    bool unread = false;
    if (vmi) {
        const auto pod = running_in(*vmi);
        const bool has_ended = pod == nullptr || pod->is_final();
        if (!has_ended || end == nullptr || !is_end_of(*end, *vmi, pod.get())) {
            unread = co_await judge_now(&story, pod.get(), vmi.get());
            // The history may have changed meanwhile.
            end = sources_.history.last_end(question.space, question.name);
        }
    } else if (end == nullptr && story.moves.empty()) {
        co_return fail(nothing_known("VMI", question));
    }
    if (end != nullptr && (!story.answer.cause || unread)) {
        take_end(story, *end);
        if (unread) {
            story.answer.evidence.emplace_back(events_unread);
        }
    }
    redact(story, question);
    co_return story;
}

Task<Result<cluster::CauseStory>> CauseStories::of_pod(Question question) const {
    cluster::CauseStory story;
    const auto* const end = sources_.history.end_of_pod(question.space, question.name);
    const auto pod = sources_.launchers.find(question.space, question.name);
    if (end != nullptr) {
        add_vm(story, question.space, end->vmi_name);
        take_end(story, *end);
    } else if (pod) {
        add_vm(story, question.space, pod->vmi_name);
        const auto vmi = sources_.vmis.find(question.space, pod->vmi_name);
        co_await judge_now(&story, pod.get(), vmi.get());
    } else {
        co_return fail(nothing_known("launcher pod", question));
    }
    redact(story, question);
    co_return story;
}

std::shared_ptr<const kube::LauncherPod> CauseStories::running_in(const kube::Vmi& vmi) const {
    // The node can still have finished pods from the VMI's earlier stays there.
    const auto recency = [](const kube::LauncherPod& pod) {
        return std::pair{!pod.is_final(), pod.ended};
    };
    std::shared_ptr<const kube::LauncherPod> latest;
    for (const auto& active : vmi.active_pods) {
        auto pod = sources_.launchers.find_uid(active.uid);
        // A VMI gets its node only once its pod is ready.
        if (pod && (pod->node == vmi.node || vmi.node.empty()) &&
            (!latest || recency(*latest) < recency(*pod))) {
            latest = std::move(pod);
        }
    }
    return latest;
}

void CauseStories::add_vm(cluster::CauseStory& story, std::string_view space,
                          std::string_view name) const {
    story.vmi = std::string{space} + "/" + std::string{name};
    if (const auto vmi = sources_.vmis.find(space, name)) {
        story.vmi_phase = vmi->phase.str();
        story.node = vmi->node.str();
    }
    story.moves = sources_.history.moves(space, name);
}

/// While the kubelet evicts or kills a launcher, only Events say so. The arguments outlive the
/// call.
Task<bool> CauseStories::judge_now(cluster::CauseStory* story, const kube::LauncherPod* pod,
                                   const kube::Vmi* vmi) const {
    if (pod != nullptr) {
        story->pod = pod->meta.name;
        story->pod_phase = pod->phase.str();
        story->node = pod->node.str();
        story->ended = pod->is_final() ? pod->ended : std::nullopt;
    }
    const WatchedObjects objects{.nodes = sources_.nodes, .vmis = sources_.vmis};
    auto records = records_around(objects, pod, vmi);
    cluster::ToldEvents reader{sources_.client};
    const auto read = co_await read_cause_events(&reader, &records, why_events_limit);
    auto facts = watched_facts(objects, records);
    if (!read) {
        facts.unseen = events_unread;
    }
    story->answer = migration::find_cause(facts);
    co_return !read && story->answer.unseen;
}

void CauseStories::take_end(cluster::CauseStory& story, const KeptEnd& end) const {
    const auto pod = sources_.launchers.find(end.space, end.pod);
    story.pod = end.pod;
    story.pod_phase = pod ? pod->phase.str() : std::string{};
    story.node = end.node;
    story.ended = end.ended;
    story.answer = end.answer;
}

Error CauseStories::nothing_known(std::string_view kind, const Question& question) const {
    const auto keep = sources_.history.keep();
    return {Errc::not_found,
            fmt::format("{} {} not found, and {}", kind, question.full_name(),
                        keep.count() == 0
                            ? "history is disabled (spec.history.keep is 0s)"
                            : "it is not in the history of the last " + format_duration(keep))};
}

}  // namespace scout::aggregator
