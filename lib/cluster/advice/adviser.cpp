// SPDX-License-Identifier: Apache-2.0
#include "cluster/advice/adviser.h"

#include <algorithm>
#include <cctype>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/guard/field_owner.h"
#include "cluster/guard/guard.h"
#include "migration/diagnosis/action_commands.h"
#include "migration/remedy/advice.h"
#include "migration/remedy/remedy.h"
#include "migration/remedy/review.h"

namespace scout::cluster {
namespace {

using remedy::Action;
using remedy::Cost;
using remedy::Risk;

template <class... Types>
bool is_one_of(const Action& action) {
    return (std::holds_alternative<Types>(action) || ...);
}

std::string noun_of(const Action& action) {
    if (is_one_of<remedy::Migrate>(action)) {
        return "a migration";
    }
    if (is_one_of<remedy::Tune>(action)) {
        return "post-copy";
    }
    if (is_one_of<remedy::Patch>(action)) {
        return "a patch";
    }
    const auto* deletion = std::get_if<remedy::Delete>(&action);
    if (deletion != nullptr && deletion->object.kind != "VirtualMachineInstance") {
        return "deleting " + deletion->object.name;
    }
    return is_one_of<remedy::Restart>(action) ? "a restart" : "a stop";
}

/// Says which action the risk's sentences are about. May be empty.
std::string lead_of(const Risk& risk, const Action& action, bool is_alternative) {
    if (risk.cost == Cost::refused) {
        return noun_of(action) + " is ruled out";
    }
    if (risk.cost == Cost::unknown && !is_one_of<remedy::Migrate>(action)) {
        return "the cost of " + noun_of(action) + " is unknown";
    }
    return is_alternative && risk.cost == Cost::loses_state ? noun_of(action) + " loses state" : "";
}

/// A change of a VM by hand counts as an empty patch.
std::optional<remedy::Patch> patch_in(const Action& action) {
    if (const auto* manual = std::get_if<remedy::Manual>(&action);
        manual != nullptr && !manual->vm.empty()) {
        const auto slash = manual->vm.find('/');
        return remedy::Patch{.object = {.kind = "VirtualMachine",
                                        .ns = manual->vm.substr(0, slash),
                                        .name = manual->vm.substr(slash + 1)},
                             .body = "{}"};
    }
    const auto* patch = std::get_if<remedy::Patch>(&action);
    return patch == nullptr ? std::nullopt : std::optional{*patch};
}

/// Returns what the user must know about the owner. Without a patch that works, a VM is changed by
/// hand in its owner, and any other change is refused.
std::optional<Risk> send_to_owner(const Objects& objects, Action& action) {
    const auto wanted = patch_in(action);
    if (!wanted) {
        return std::nullopt;
    }
    auto owned = patch_for_owner(objects, *wanted);
    auto cost = Cost::none;
    if (owned.patch && is_one_of<remedy::Patch>(action)) {
        action = std::move(*owned.patch);
    } else if (wanted->object.kind == "VirtualMachine") {
        action = remedy::Manual{};
    } else {
        cost = Cost::refused;
    }
    if (owned.note.empty() && cost == Cost::none) {
        return std::nullopt;
    }
    return Risk{.code = "owner",
                .cost = cost,
                .object = remedy::printed(*wanted, {}).object.value_or(""),
                .text = std::move(owned.note)};
}

/// A fix has no full stop at its end, and says nothing twice.
void add_sentence(std::string& fix, std::string sentence) {
    if (sentence.ends_with('.')) {
        sentence.pop_back();
    }
    if (sentence.empty() || fix.find(sentence) != std::string::npos) {
        return;
    }
    fix += (fix.empty() ? "" : ". ") + sentence;
}

/// The risks of a remedy and of its alternatives, each once.
class RiskList {
public:
    /// Of a refused remedy, only the reasons for the refusal matter.
    void add(const remedy::Review& review, const std::vector<Action>& actions,
             bool is_alternative) {
        for (const auto& risk : review.risks) {
            const auto is_same = [&risk](const auto& each) {
                return each.first.code == risk.code && each.first.text == risk.text;
            };
            const bool refuses = risk.cost == Cost::refused;
            if ((refuses || review.cost != Cost::refused) &&
                std::ranges::none_of(risks_, is_same)) {
                risks_.emplace_back(risk, lead_of(risk, actions.at(risk.action), is_alternative));
            }
        }
    }

    void append_to(remedy::Advice& out, std::string_view named_risk) const {
        std::string last;
        for (auto [risk, lead] : risks_) {
            if (!lead.empty() && std::exchange(last, lead) != lead) {
                if (!out.fix.empty()) {
                    lead.front() = static_cast<char>(std::toupper(lead.front()));
                }
                add_sentence(out.fix, lead);
            }
            if (risk.code != named_risk || risk.cost == Cost::refused) {
                add_sentence(out.fix, risk.text);
                add_sentence(out.fix, risk.way_out);
            }
            out.risks.push_back(std::move(risk));
        }
    }

private:
    std::vector<std::pair<Risk, std::string>> risks_;  ///< with their leads
};

}  // namespace

Adviser::Adviser(const Objects& objects, migration::PrintedCommands commands,
                 const migration::CpuMap* map)
    : objects_(&objects), commands_(std::move(commands)), guard_(objects, map) {}

remedy::Review Adviser::review(std::vector<Action>& actions) const {
    std::vector<Risk> notes;
    for (std::size_t i = 0; i < actions.size(); ++i) {
        if (auto note = send_to_owner(*objects_, actions[i])) {
            note->action = i;
            notes.push_back(std::move(*note));
        }
    }
    remedy::Review out;
    if (!std::ranges::all_of(actions, is_one_of<remedy::Inspect, remedy::Manual>)) {
        out = guard_.review({.text = {}, .actions = actions});
    }
    for (auto& note : notes) {
        out.cost = std::max(out.cost, note.cost);
        out.risks.push_back(std::move(note));
    }
    return out;
}

void Adviser::add_actions(const std::vector<Action>& actions, remedy::Advice& out) const {
    bool follows_manual_step = false;
    for (const auto& action : actions) {
        auto each = remedy::printed(action, commands_);
        follows_manual_step = follows_manual_step || is_one_of<remedy::Manual>(action);
        if (follows_manual_step && !is_one_of<remedy::Inspect>(action)) {
            each.command.reset();
        }
        if (each.command) {
            out.commands.push_back(*each.command);
        }
        out.actions.push_back(std::move(each));
    }
}

remedy::Advice Adviser::advise(remedy::Remedy wanted) const {
    const auto main = review(wanted.actions);
    const bool is_refused = main.cost == Cost::refused;
    remedy::Advice out{.fix = std::move(is_refused ? wanted.if_refused : wanted.text),
                       .cost = main.cost};
    RiskList risks;
    risks.add(main, wanted.actions, false);
    if (!is_refused) {
        add_actions(wanted.actions, out);
        for (auto& [text, actions] : wanted.alternatives) {
            const auto other = review(actions);
            out.fix += other.cost == Cost::refused ? "" : text;
            risks.add(other, actions, true);
        }
    }
    risks.append_to(out, wanted.named_risk);
    return out;
}

}  // namespace scout::cluster
