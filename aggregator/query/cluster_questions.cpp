// SPDX-License-Identifier: Apache-2.0
#include "aggregator/query/cluster_questions.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include <spdlog/spdlog.h>

#include "aggregator/query/cluster_answers.h"
#include "aggregator/query/guest_wishes.h"
#include "aggregator/query/move_answers.h"
#include "aggregator/registry/messages.h"
#include "aggregator/runtime/kubevirts.h"
#include "base/logging.h"
#include "cluster/model/find_vmi.h"
#include "cluster/placement/failed_migrations.h"
#include "cluster/policy/migration_numbers.h"
#include "wire/messages/fleet_messages.h"
#include "wire/messages/json.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;
using Kind = Question::Kind;

constexpr auto work_limit = 20s;

template <class T, class Wanted>
void gather_all(const kube::Informer<T>& informer, std::vector<std::shared_ptr<const T>>& out,
                Wanted wanted) {
    informer.each([&out, &wanted](const auto& object) {
        if (wanted(*object)) {
            out.push_back(object);
        }
    });
}

/// The migrations that were refused, and those that may disprove a refusal.
class Refusals {
public:
    template <class Sources>
    explicit Refusals(const Sources& objects) {
        objects.migrations.each([this](const auto& move) { see(move->state); });
        objects.vmis.each([this](const auto& vmi) { see(vmi->migration); });
    }

    [[nodiscard]] bool bear_on(const std::optional<kube::MigrationState>& state) const {
        return state && state->completed &&
               (state->failed ? uids_.contains(state->uid)
                              : nodes_.contains(state->target_node.view()) ||
                                    sources_.contains(state->target_node.view()));
    }
    [[nodiscard]] bool has_target(const kube::LauncherPod& pod) const {
        return !pod.migration_uid.empty() && uids_.contains(pod.migration_uid);
    }

private:
    void see(const std::optional<kube::MigrationState>& state) {
        if (state && cluster::is_lasting_failure(*state)) {
            uids_.insert(state->uid);
            nodes_.insert(state->target_node.view());
            sources_.insert(state->source_node.view());
        }
    }

    std::set<std::string_view> uids_;
    std::set<std::string_view> nodes_;
    std::set<std::string_view> sources_;  ///< a guest that came there may have another CPU
};

/// Only the agent of a VMI's own node is believed, and only while its reports are fresh.
std::map<std::string, Guest> reported_guests(const Registry& registry,
                                             const ClusterQuestion& asked) {
    std::map<std::string, Guest> out;
    for (const auto& vmi : asked.vmis) {
        const bool listed = asked.question.kind == Kind::vmis ||
                            (asked.question.kind == Kind::node && vmi->node == asked.question.name);
        const auto* node = listed ? registry.find(vmi->node.view()) : nullptr;
        if (node == nullptr || node->freshness != Freshness::fresh) {
            continue;
        }
        const auto name = cluster::full_name(vmi->meta);
        for (const auto& [uuid, guest] : node->guests) {
            if (guest.name == name) {
                out.emplace(name, guest);
            }
        }
    }
    return out;
}

constexpr auto every = [](const auto& /*object*/) { return true; };

}  // namespace

ClusterQuestions::ClusterQuestions(Sources sources, cluster::LevelOptions levels,
                                   BlockingPool& pool, const Clock& clock)
    : sources_(sources),
      levels_(std::move(levels)),
      pool_(pool),
      clock_(clock),
      stories_({.nodes = sources.objects.nodes,
                .vmis = sources.objects.vmis,
                .launchers = sources.objects.launchers,
                .history = sources.history,
                .client = sources.client}) {
    if (levels_.map != nullptr) {
        map_ = std::make_shared<const migration::CpuMap>(*levels_.map);
    }
}

Task<Result<std::string>> ClusterQuestions::answer(Question question) {
    if (question.kind == Kind::preflight || question.kind == Kind::probe) {
        co_return fail(Errc::not_found,
                       "pre-flight is not installed in this cluster: kubectl apply -k "
                       "daemonset/overlays/preflight");
    }
    if (auto fit = check_parameters(question); !fit) {
        co_return fail(std::move(fit.error()));
    }
    if (question.kind == Kind::vmi_why || question.kind == Kind::pod_why) {
        auto story = co_await stories_.tell(question);
        co_return tell_story(std::move(story));
    }
    if (auto known = listed(question.kind); !known) {
        co_return fail(std::move(known.error()));
    }
    if (question.kind == Kind::vmi_move) {
        co_return tell_move(question);
    }
    auto gathered = gather(std::move(question));
    if (gathered.question.kind == Kind::vmi_where && gathered.question.may_see_nodes) {
        gathered.scheduling = co_await read_scheduling(gathered.vmis, gathered.launchers);
    }
    const auto asked = std::make_shared<const ClusterQuestion>(std::move(gathered));
    auto work = [asked] { return respond(*asked); };
    auto answer = co_await offload(pool_, work_limit, std::move(work));
    co_return answer;
}

/// What an answer rests on must have been read, and may be read still: a kind that is missing, or
/// of an hour ago, would make a wrong one.
Status ClusterQuestions::listed(Kind kind) const {
    for (const auto& status :
         {kube::expect_readable(sources_.objects.nodes, "nodes"),
          kube::expect_readable(sources_.objects.kubevirts, "KubeVirt objects"),
          kube::expect_readable(sources_.objects.vmis, "VMIs"),
          kube::expect_readable(sources_.objects.cpu_profiles, "CPUProfiles")}) {
        if (!status) {
            return status;
        }
    }
    if (is_about_protection(kind)) {
        for (const auto& status :
             {kube::expect_readable(sources_.objects.launchers, "launcher pods"),
              kube::expect_readable(sources_.objects.policies, "MigrationPolicies"),
              kube::expect_readable(sources_.objects.namespaces, "namespaces"),
              kube::expect_readable(sources_.objects.configs, "ScoutConfigs")}) {
            if (!status) {
                return status;
            }
        }
        // KubeVirt before 1.9 has no plugins.
        return sources_.objects.plugins.reflector().state() == kube::ReflectorState::absent
                   ? Status{}
                   : kube::expect_readable(sources_.objects.plugins, "plugins");
    }
    if (kind != Kind::vmi_where && kind != Kind::upgrade_impact) {
        return {};
    }
    auto status = kube::expect_readable(sources_.objects.migrations, "migrations");
    return status ? kube::expect_readable(sources_.objects.launchers, "launcher pods") : status;
}

ClusterQuestion ClusterQuestions::gather(Question question) const {
    ClusterQuestion asked;
    asked.question = std::move(question);
    asked.levels = cluster::with_settings(levels_, sources_.settings.current().levels);
    asked.map = map_;
    asked.moment = clock_.wall();
    asked.kubevirts = kubevirts_of(sources_.objects.kubevirts);
    gather_all(sources_.objects.nodes, asked.nodes, every);
    gather_all(sources_.objects.cpu_profiles, asked.profiles, every);
    gather_guests(asked);
    if (const auto* registry = heard()) {
        asked.pressures = told_pressures(*registry, clock_.steady());
        asked.guests = reported_guests(*registry, asked);
    }
    return asked;
}

const Registry* ClusterQuestions::heard() const {
    return sources_.leads() ? registry_ : nullptr;
}

Result<std::string> ClusterQuestions::tell_move(const Question& question) const {
    const auto vmi = sources_.objects.vmis.find(question.space, question.name);
    if (!vmi) {
        return fail(Errc::not_found, "no VMI " + log_value(question.space + "/" + question.name));
    }
    return wire::to_json(wire::to_wire(move_of(*vmi, heard(), clock_.steady())));
}

void ClusterQuestions::gather_guests(ClusterQuestion& asked) const {
    const auto& space = asked.question.space;
    switch (asked.question.kind) {
        case Kind::nodes:
            gather_all(sources_.objects.vmis, asked.vmis, every);
            break;
        case Kind::node:
        case Kind::upgrade_impact:
            if (asked.question.may_see_vmis) {
                gather_all(sources_.objects.vmis, asked.vmis, every);
                gather_all(sources_.objects.launchers, asked.launchers, every);
            }
            break;
        case Kind::vmis: {
            const auto node = option_of(asked.question, "node");
            gather_all(sources_.objects.vmis, asked.vmis, [&space, &node](const auto& vmi) {
                return (space.empty() || vmi.meta.space == space) &&
                       (node.empty() || vmi.node == node);
            });
            break;
        }
        case Kind::vmi_where:
            gather_guest(asked);
            break;
        case Kind::vmi_protection:
        case Kind::protections:
            gather_protection(asked);
            break;
        case Kind::node_where:
        case Kind::vmi_why:
        case Kind::pod_why:
        case Kind::vmi_move:
        case Kind::pressure:
        case Kind::matrix:
        case Kind::baseline:
        case Kind::preflight:
        case Kind::probe:
            break;
    }
}

/// The VMI first, and behind it those whose migrations it may have to wait for or learn from.
void ClusterQuestions::gather_guest(ClusterQuestion& asked) const {
    const auto& space = asked.question.space;
    const auto& name = asked.question.name;
    const auto vmi = sources_.objects.vmis.find(space, name);
    if (!vmi) {
        return;
    }
    asked.vmis.push_back(vmi);
    const auto of_guest = [&space, &name](const auto& object) {
        return object.vmi_name == name && object.meta.space == space;
    };
    const Refusals refusals(sources_.objects);
    gather_all(sources_.objects.migrations, asked.migrations,
               [&of_guest, &refusals](const auto& move) {
                   return of_guest(move) || cluster::takes_place(move.phase.view()) ||
                          refusals.bear_on(move.state);
               });
    std::set<std::pair<std::string_view, std::string_view>> moved;
    for (const auto& move : asked.migrations) {
        moved.emplace(move->meta.space.view(), move->vmi_name.view());
    }
    gather_all(sources_.objects.vmis, asked.vmis, [&vmi, &moved, &refusals](const auto& other) {
        return &other != vmi.get() && (moved.contains({other.meta.space.view(), other.meta.name}) ||
                                       refusals.bear_on(other.migration));
    });
    gather_all(sources_.objects.launchers, asked.launchers,
               [&of_guest, &refusals](const auto& pod) {
                   return of_guest(pod) || refusals.has_target(pod);
               });
}

/// Null where it cannot be read; the answer says then what it does not judge. To who may not see
/// the names of nodes it is not judged: node affinity may go by names.
Task<std::shared_ptr<const cluster::SchedulingObjects>> ClusterQuestions::read_scheduling(
    std::vector<std::shared_ptr<const kube::Vmi>> vmis,
    std::vector<std::shared_ptr<const kube::LauncherPod>> launchers) {
    if (vmis.empty()) {
        co_return nullptr;
    }
    const auto& vmi = vmis.front();
    std::erase_if(launchers,
                  [&vmi](const auto& launcher) { return !cluster::runs(*launcher, *vmi); });
    auto read = co_await read_wishes(&sources_.client, vmi, std::move(launchers));
    if (!read) {
        const bool again = std::exchange(unread_, read.error().code) == read.error().code;
        spdlog::log(again ? spdlog::level::debug : spdlog::level::warn,
                    "where a VM may go is told without its affinity and tolerations vmi={} why={}",
                    log_value(cluster::full_name(vmi->meta)), log_value(read.error().message));
        co_return nullptr;
    }
    unread_.reset();
    co_return std::make_shared<const cluster::SchedulingObjects>(std::move(*read));
}

/// With a VMI the others of its node: KubeVirt moves a few at a time.
void ClusterQuestions::gather_protection(ClusterQuestion& asked) const {
    const auto& space = asked.question.space;
    auto node = option_of(asked.question, "node");
    if (asked.question.kind == Kind::vmi_protection) {
        const auto vmi = sources_.objects.vmis.find(space, asked.question.name);
        if (!vmi) {
            return;
        }
        node = vmi->node.str();
        if (node.empty()) {
            asked.vmis.push_back(vmi);
            return;
        }
    }
    const bool whole_nodes = asked.question.kind == Kind::vmi_protection;
    const auto wanted = [&space, &node, whole_nodes](const auto& object) {
        return (whole_nodes || space.empty() || object.meta.space == space) &&
               (node.empty() || object.node == node);
    };
    gather_all(sources_.objects.vmis, asked.vmis, wanted);
    gather_all(sources_.objects.launchers, asked.launchers, wanted);
    gather_all(sources_.objects.policies, asked.policies, every);
    gather_all(sources_.objects.namespaces, asked.namespaces, every);
    gather_all(sources_.objects.plugins, asked.plugins, every);
    gather_all(sources_.objects.configs, asked.configs, every);
}

}  // namespace scout::aggregator
