// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "cli/backend/subject.h"
#include "cli/session/session.h"
#include "migration/placement/comparison.h"

/// The query behind `where` and `why-not`.
namespace scout::cli {

/// True if the flags name a cluster or a namespace. NAMESPACE/NAME is then never a path.
[[nodiscard]] bool flags_name_cluster(const Session& session);

/// Reads the VM argument. Text without a prefix such as "guest/" is a file if that file exists.
/// "vm/" stays in the name, because only the input shows whether it is a namespace.
[[nodiscard]] Result<Subject> placement_subject(const Session& session, const std::string& text);

/// Evaluates the subject, which the user wrote as `text`, against the node `target` or, if that is
/// empty, against all nodes.
[[nodiscard]] Result<migration::Placement> query_placement(Session& session, const Subject& subject,
                                                           const std::string& text,
                                                           const std::string& target);

/// Removes the notes that other pods or quotas may exist, if the input has all of them.
void drop_settled_notes(const Session& session, std::vector<std::string>& notes,
                        const migration::NoteKinds& kinds);

}  // namespace scout::cli
