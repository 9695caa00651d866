// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "migration/diagnosis/cause.h"
#include "migration/diagnosis/move_diagnosis.h"
#include "migration/diagnosis/printed_commands.h"

/// The name, the text and the advice of each cause.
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

/// Sets the next step to the advice of the diagnosis's cause.
void set_next_step(MoveDiagnosis& diagnosis, const MoveInputs& move,
                   const PrintedCommands& commands);

}  // namespace scout::migration
