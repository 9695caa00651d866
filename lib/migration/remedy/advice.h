// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/describe/class.hpp>

#include "migration/remedy/remedy.h"
#include "migration/remedy/review.h"

/// A remedy as it is printed, after its review. Member names are the JSON keys.
namespace scout::migration::remedy {

struct PrintedAction {
    std::string type;
    std::optional<std::string> object = {};  ///< "KIND/NAMESPACE/NAME" or "KIND/NAME"
    std::optional<std::string> patch = {};   ///< JSON
    std::optional<std::string> command = {};
};
BOOST_DESCRIBE_STRUCT(PrintedAction, (), (type, object, patch, command))

struct Advice {
    std::string fix = {};  ///< includes the sentences of the risks
    std::vector<std::string> commands = {};
    std::vector<PrintedAction> actions = {};  ///< empty if the remedy is refused
    Cost cost = Cost::none;
    std::vector<Risk> risks = {};  ///< also those of the alternatives
};
BOOST_DESCRIBE_STRUCT(Advice, (), (fix, commands, actions, cost, risks))

/// For a result that has the members of Advice among its own JSON keys.
template <class Result>
[[nodiscard]] Advice advice_of(const Result& from) {
    return {.fix = from.fix,
            .commands = from.commands,
            .actions = from.actions,
            .cost = from.cost,
            .risks = from.risks};
}

template <class Result>
void set_advice(Result& to, Advice advice) {
    to.fix = std::move(advice.fix);
    to.commands = std::move(advice.commands);
    to.actions = std::move(advice.actions);
    to.cost = advice.cost;
    to.risks = std::move(advice.risks);
}

/// "no downtime", "a restart", … Empty if no action shows what the fix would change.
[[nodiscard]] std::string_view cost_text(const Advice& advice);

struct SubjectAdvice {
    std::string_view subject;
    Advice advice;
};

/// One fix for subjects that have the same problem; there must be at least one. It names those for
/// which something is refused or at risk. `general` replaces texts that differ; if it is empty, one
/// of them is the example. The cost is the highest that is not refused, if there is one.
[[nodiscard]] Advice common_advice(std::span<const SubjectAdvice> all,
                                   std::string_view general = {});

}  // namespace scout::migration::remedy
