// SPDX-License-Identifier: Apache-2.0
#include "cli/drain/drain_choices.h"

#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/result.h"
#include "cli/placement/rehearsal_flags.h"
#include "cluster/model/objects.h"
#include "rehearsal/procedure.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {

Status check_drain_choices(const rehearsal::Choices& choices, bool is_upgrade) {
    if (choices.surge > 0U) {
        return fail(Errc::invalid,
                    "--surge must be 0, because this command adds no nodes. Add them first, and "
                    "select the old nodes with -l");
    }
    if (!is_upgrade && (choices.node_time || choices.window)) {
        return fail(Errc::invalid, "--node-time and --window need --all");
    }
    return check_choices(choices);
}

Result<std::vector<std::string>> drain_choice_notes(const rehearsal::Choices& choices,
                                                    const cluster::Objects& objects) {
    const auto procedure = rehearsal::procedure_of(objects, choices, /*is_upgrade=*/false);
    if (!procedure) {
        return fail(procedure.error());
    }
    std::vector<std::string> notes;
    if (!choices.platform.empty() && choices.platform != "auto") {
        notes.push_back(
            fmt::format("this command drains the nodes itself, so the node order, surge "
                        "nodes and drain deadline of {} do not apply",
                        procedure->platform->title));
    }
    if (!choices.ignored_budgets.empty()) {
        notes.emplace_back(
            "--ignore-pdb only changes the plan. An eviction still waits for its budget");
    }
    return notes;
}

}  // namespace scout::cli
