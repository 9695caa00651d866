// SPDX-License-Identifier: Apache-2.0
// What waits for the answer of an agent that is gone, and goes on.
#include <algorithm>
#include <chrono>
#include <iterator>
#include <optional>
#include <utility>

#include <spdlog/spdlog.h>

#include "aggregator/evacuation/hook_keeper.h"
#include "aggregator/evacuation/inherited_deadlines.h"
#include "base/logging.h"
#include "migration/evacuation/eviction.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;

/// Until every virt-handler has the new condition.
constexpr auto handlers_know_after = 2s;
/// From the decision to exclude a node until its stops are released, with one poll for each step.
constexpr auto release_time = handlers_know_after + 2s;
/// One that was behind has it by then.
constexpr auto touched_again_after = 10s;
constexpr unsigned most_touches = 2;
/// By then every stop that was held has been tried again.
constexpr auto looked_for = 2min;
/// For a place; who waited in vain is looked for again.
constexpr auto turn_limit = 10s;

/// What virt-handler writes of a stop that our hook did not let pass, be it a veto or nobody's
/// answer (dossier §3.3, §3.4).
bool is_stopped_by_hook(const kube::Vmi& vmi) {
    const auto* const condition = kube::find_condition(vmi.conditions, "Synchronized");
    if (condition == nullptr || condition->status != "False") {
        return false;
    }
    const auto text = condition->message.view();
    const auto is_named = [text](const auto& form) {
        return text.find(form.point) != std::string_view::npos;
    };
    return std::ranges::any_of(cluster::hook_forms, is_named) &&
           text.find(cluster::hook_plugin_name) != std::string_view::npos;
}

/// When the launcher kills the guest at the latest, if the hook holds its stop. virt-handler sets
/// the condition at the first refusal after SIGTERM, and does not update it.
std::optional<WallTime> kill_time(const kube::Vmi& vmi) {
    const auto* const condition = kube::find_condition(vmi.conditions, "Synchronized");
    const bool migrates = vmi.migration && vmi.migration->is_under_way();
    if (condition == nullptr || vmi.phase != "Running" || migrates || !is_stopped_by_hook(vmi)) {
        return std::nullopt;
    }
    migration::StopTimes times;
    times.vmi_grace = vmi.grace.value_or(times.vmi_grace);
    return condition->since + migration::stop_budget(times).ends;
}

cluster::EvacuationSubject subject_of(const kube::Vmi& vmi) {
    return {.space = vmi.meta.space.str(),
            .vmi = vmi.meta.name,
            .vmi_uid = vmi.meta.uid,
            .pod = {},
            .pod_uid = {},
            .node = vmi.node.str(),
            .strategy = {}};
}

}  // namespace

/// A new leader stops waiting for an agent at the deadline of a held stop. An exclusion releases
/// every stop of the node, so a live agent first gets its time to reconnect.
void HookKeeper::leave_out_overdue_nodes() {
    const auto now = clock_.steady();
    if (now - led_since_ < agent_reconnect_time || cover_.has_listened(now)) {
        return;
    }
    const auto due = clock_.wall() + sources_.settings.current().evacuation.reserve + release_time;
    sources_.vmis.each([this, due](const auto& vmi) {
        const auto killed = kill_time(*vmi);
        if (killed && *killed <= due && cover_.silent().contains(vmi->node.view())) {
            leave_out(vmi->node.str());
        }
    });
}

/// VMs that wait for the answer of an agent that nobody asks any more.
std::vector<cluster::EvacuationSubject> HookKeeper::held_in_vain() const {
    const auto there = plugin();
    const auto left_out = cluster::left_out_by(there.get());
    std::vector<cluster::EvacuationSubject> held;
    for (const auto& node : left_out) {
        auto on_node = sources_.desk.held_on(node);
        std::move(on_node.begin(), on_node.end(), std::back_inserter(held));
    }
    sources_.vmis.each([&held, &left_out, &there](const auto& vmi) {
        if (is_stopped_by_hook(*vmi) && (!there || left_out.contains(vmi->node.view()))) {
            held.push_back(subject_of(*vmi));
        }
    });
    return held;
}

/// An update makes virt-handler try the stop again at once (dossier §14.3). Each one after a veto
/// lengthens its back-off, so there is a second one only where the first was of no use.
bool HookKeeper::is_due(const Touched& touched, const std::string& vmi_uid) const {
    if (touched.under_way || touched.times == 0) {
        return !touched.under_way;
    }
    const auto vmi = sources_.vmis.find_uid(vmi_uid);
    return touched.times < most_touches && clock_.steady() - touched.at >= touched_again_after &&
           vmi && is_stopped_by_hook(*vmi);
}

/// None waits for another one, nor the next look at the nodes for any.
void HookKeeper::let_go() {
    const auto since = clock_.steady() - changed_at_;
    if (since < handlers_know_after || since > looked_for) {
        return;
    }
    auto held = held_in_vain();
    std::erase_if(let_go_, [&held](const auto& entry) {
        return !entry.second.under_way &&
               std::none_of(held.begin(), held.end(), [&entry](const auto& subject) {
                   return subject.vmi_uid == entry.first;
               });
    });
    for (auto& subject : held) {
        auto& touched = let_go_[subject.vmi_uid];
        if (is_due(touched, subject.vmi_uid)) {
            touched.under_way = true;
            scope_.spawn("stop that goes on", [this, subject = std::move(subject)]() mutable {
                return touch(std::move(subject));
            });
        }
    }
}

Task<> HookKeeper::touch(cluster::EvacuationSubject subject) {
    const auto uid = subject.vmi_uid;
    const auto place = co_await places_->enter(turn_limit);
    auto outcome = migration::StepOutcome::unavailable;
    if (place) {
        spdlog::info("allowing a VM to stop because its agent is gone vmi={}/{} node={}",
                     subject.space, log_value(subject.vmi), log_value(subject.node));
        migration::EvacuationOrder order{.step = migration::EvacuationStep::touch, .object = {}};
        outcome = co_await acts_.carry_out(std::move(subject), std::move(order));
    }
    count_touch(uid, outcome);
}

/// What came to nothing is tried again.
void HookKeeper::count_touch(const std::string& vmi_uid, migration::StepOutcome outcome) {
    const auto found = let_go_.find(vmi_uid);
    if (found == let_go_.end()) {
        return;  // nothing holds it any more, or another one leads
    }
    auto& touched = found->second;
    touched.under_way = false;
    if (outcome == migration::StepOutcome::unavailable) {
        return;
    }
    touched.at = clock_.steady();
    if (++touched.times == 1) {
        ++counters_.released;
    }
}

}  // namespace scout::aggregator
