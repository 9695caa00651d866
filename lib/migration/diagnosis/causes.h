// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/move_diagnosis.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/remedy/messages.h"

/// Finds the row of a diagnosis in the table of causes.
namespace scout::migration {

struct CauseText {
    std::string reason;     ///< completes "The VM ended because"; empty if the cause is unknown
    std::string next_step;  ///< may be empty
    std::string command;    ///< helps with the next step; may be empty
};

struct CauseSubject {
    std::string_view vmi;        ///< NAMESPACE/NAME
    std::string_view vmi_phase;  ///< empty if the VMI is gone
    std::string_view node;       ///< may be empty
};

[[nodiscard]] CauseText describe_cause(const CauseAnswer& answer, const CauseSubject& subject,
                                       const PrintedCommands& commands);

/// The fix of a variant of an end's cause; empty if there is no such row.
[[nodiscard]] std::string variant_fix(Cause cause, std::string_view variant,
                                      std::string_view name = {});

/// The cause that a migration's failure states by itself, without the next step.
[[nodiscard]] std::optional<MoveDiagnosis> diagnose_message(const Evidence& report);

/// The row of the diagnosis's cause, or a more exact one for its deciding evidence.
[[nodiscard]] remedy::Match row_of(const MoveDiagnosis& diagnosis);

/// Sets the next step to the advice of the diagnosis's cause.
void set_next_step(MoveDiagnosis& diagnosis, const MoveInputs& move,
                   const PrintedCommands& commands);

}  // namespace scout::migration
