// SPDX-License-Identifier: Apache-2.0
// What evacuations answer virt-handler and the launchers' preStop hooks.
#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "agent/evacuation/evacuations.h"
#include "base/logging.h"
#include "cluster/evacuation/stop_hook_script.h"

namespace scout::agent {
namespace {

/// Of launchers that were asked about in vain.
constexpr std::chrono::minutes silent_kept{1};
/// Outlasts the stalls of a saturated node. If the agent is dead, the guest loses this much time.
constexpr std::chrono::seconds max_hook_lease{15};

}  // namespace

std::vector<std::string> Evacuations::launchers_of(const StopQuestion& question,
                                                   const launcher::LauncherTable& launchers) {
    std::vector<std::string> named;
    std::vector<std::string> calling_themselves;
    for (const auto& [pod, launcher] : launchers.launchers()) {
        if (std::find(question.pods.begin(), question.pods.end(), pod) != question.pods.end()) {
            named.push_back(pod);
        } else if (launcher.domain && launcher.domain->vmi_uid == question.vmi.uid) {
            calling_themselves.push_back(pod);
        }
    }
    return named.empty() ? calling_themselves : named;
}

/// Launchers say themselves of which VMI they are, and nobody has to believe them: where
/// virt-handler names some that are here, these are meant, and what others hold of that VMI is
/// dropped. An evacuation that is over answers for its own launcher alone. Null: launchers have to
/// be asked.
FollowedLauncher* Evacuations::asked_about(const StopQuestion& question,
                                           const launcher::LauncherTable& launchers,
                                           SteadyTime now) {
    const auto pods = launchers_of(question, launchers);
    const auto is_meant = [&pods](const std::string& pod) {
        return std::find(pods.begin(), pods.end(), pod) != pods.end();
    };
    for (auto each = followed_.begin(); each != followed_.end();) {
        if (each->second.vmi_uid() != question.vmi.uid || each->second.is_gone() ||
            is_meant(each->first)) {
            ++each;
            continue;
        }
        spdlog::warn(
            "ignoring a launcher pod because virt-handler reports other pods on this node pod={} "
            "vmi_uid={}",
            log_value(each->first), log_value(question.vmi.uid));
        disowned_.insert(each->first);
        each = followed_.erase(each);
        members_changed_ = true;
    }
    auto* followed = find(question.vmi.uid);
    for (const auto& pod : pods) {
        if (followed != nullptr && !followed->is_over()) {
            break;
        }
        const auto& launcher = launchers.launchers().find(pod)->second;
        const bool says_so = launcher.domain && launcher.domain->vmi_uid == question.vmi.uid;
        auto* const adopted =
            says_so && !followed_.contains(pod) ? adopt(pod, launcher, now) : nullptr;
        followed = adopted != nullptr ? adopted : followed;
    }
    const bool others = std::any_of(pods.begin(), pods.end(),
                                    [this](const auto& pod) { return !followed_.contains(pod); });
    return followed != nullptr && followed->is_over() && others ? nullptr : followed;
}

std::optional<migration::HookAnswer> Evacuations::answer(const StopQuestion& question,
                                                         const launcher::LauncherTable& launchers) {
    if (!is_mode(EvacuationMode::act)) {
        return migration::HookAnswer{};
    }
    const auto now = clock_.steady();
    auto* const followed = asked_about(question, launchers, now);
    if (followed == nullptr) {
        return std::nullopt;
    }
    if (!followed->is_confirmed()) {
        auto facts = question.vmi;
        if (rules_ && !question.strategy_set) {
            facts.strategy = migration::effective_strategy({}, rules_->eviction_strategy);
        }
        followed->on_vmi(std::move(facts), now);
    }
    auto answer = followed->answer(now);
    changed_();
    return answer;
}

migration::HookAnswer Evacuations::answer_unheard(const StopQuestion& question,
                                                  const launcher::LauncherTable& launchers,
                                                  SteadyTime asked) {
    const auto now = clock_.steady();
    std::erase_if(silent_, [now](const auto& each) { return now - each.second > silent_kept; });
    const auto pods = launchers_of(question, launchers);
    const bool silent = std::any_of(pods.begin(), pods.end(), [&launchers, asked](const auto& pod) {
        return !launchers.asked_since(pod, asked);
    });
    if (!silent || question.vmi.deleting || question.vmi.phase != "Running") {
        return {};
    }
    const auto [since, first] = silent_.try_emplace(question.vmi.uid, now);
    if (now - since->second >= silent_limit) {
        return {};
    }
    return {
        .allow = false,
        .why = "deciding: the launcher has not reported whether it is stopping; waiting up to " +
               std::to_string(silent_limit.count()) + " s"};
}

void Evacuations::saw_stop_hooks(RunningStopHooks hooks) {
    stop_hooks_ = std::move(hooks);
}

bool Evacuations::holds_stop_hook(const std::string& pod_uid,
                                  const launcher::LauncherTable& launchers) const {
    const auto hook = stop_hooks_.find(pod_uid);
    if (hook == stop_hooks_.end() || (rules_ && !is_mode(EvacuationMode::act))) {
        return false;
    }
    const auto now = clock_.steady();
    if (const auto found = followed_.find(pod_uid); found != followed_.end()) {
        return found->second.machine().holds_sigterm(now);
    }
    const auto waited = now - hook->second.found;
    const auto launcher = launchers.launchers().find(pod_uid);
    const auto domain =
        launcher != launchers.launchers().end() ? launcher->second.domain : std::nullopt;
    // The target of a running migration: its guest is evacuated once it has arrived.
    if (rules_ && domain && launcher::is_not_yet_here(*domain)) {
        return waited < domain->grace.value_or(migration::StopTimes{}.vmi_grace);
    }
    // A release is final, so wait briefly for the rules, for a fresh domain, and for the leader's
    // verdict on another pod that claims the same VMI.
    const bool undecided = !rules_ || !launchers.asked_since(pod_uid, hook->second.found) ||
                           (domain && can_be_evacuated(*domain));
    return undecided && waited < silent_limit;
}

std::chrono::seconds Evacuations::stop_hook_lease(const std::string& pod_uid) const {
    const auto found = followed_.find(pod_uid);
    // Without the leader's facts, the deadline may be much earlier than it seems.
    if (found == followed_.end() || !found->second.is_confirmed()) {
        return default_hook_lease;
    }
    const auto left = found->second.machine().holds_until() - clock_.steady();
    // Rounded up, so that the hook does not lapse before the hold ends.
    return std::clamp(std::chrono::ceil<std::chrono::seconds>(left), std::chrono::seconds{1},
                      max_hook_lease);
}

StopHookReply Evacuations::stop_hook_reply(const std::string& pod_uid,
                                           const launcher::LauncherTable& launchers) const {
    using Word = StopHookReply::Word;
    const auto now = clock_.steady();
    const auto until = [now](Word word, SteadyTime end) {
        return StopHookReply{
            word, std::chrono::ceil<std::chrono::milliseconds>(std::max(end, now) - now)};
    };
    const bool holds = holds_stop_hook(pod_uid, launchers);
    const auto lease_ends = now + stop_hook_lease(pod_uid);
    const auto found = followed_.find(pod_uid);
    const auto* const domain = domain_of(launchers, pod_uid);
    // A release would abort a running migration, so a change of the mode leaves that to finish.
    const bool is_held = found != followed_.end() && !found->second.is_observed();
    const bool acts = is_held || !rules_ || is_mode(EvacuationMode::act);
    if (!stop_hooks_.at(pod_uid).ends_alone || !acts) {
        return holds ? until(Word::hold, lease_ends) : StopHookReply{};
    }
    const bool needs_button =
        domain != nullptr && launcher::is_alive(*domain) && !domain->first_shutdown_request;
    const StopHookReply end{needs_button ? Word::shut_down : Word::release};
    if (found == followed_.end()) {
        // Until its deadline is known, a guest loses no more time than it would without an agent.
        const bool awaits_guest = domain != nullptr && launcher::is_not_yet_here(*domain);
        const auto wait = until(awaits_guest ? Word::hold : Word::none, lease_ends);
        return holds || (!rules_ && needs_button) ? wait : end;
    }
    const auto& each = found->second;
    if (!each.machine().holds_sigterm(now) ||
        each.state() == migration::EvacuationState::given_up) {
        return end;
    }
    // An armed hook accepts no later deadline, so this one must be certain.
    const auto deadline = each.earliest_cancel_at(now);
    if (each.is_confirmed() && each.state() != migration::EvacuationState::suspected &&
        deadline >= each.machine().cancel_at()) {
        return until(Word::arm, deadline);
    }
    return until(Word::hold,
                 std::min(lease_ends,
                          std::max(deadline, each.stop().began() + cluster::unanswered_hook_time)));
}

}  // namespace scout::agent
