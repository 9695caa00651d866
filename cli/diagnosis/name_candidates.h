// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/session/session.h"

namespace scout::cli {

/// The namespace in which a bare name is looked up first: that of -n, or else the context's.
/// Empty with -A, and for a dump without -n.
[[nodiscard]] std::string preferred_namespace(const Session& session);

/// The names that [KIND/][NAMESPACE/]NAME can mean, in the order in which to try them. Unlike
/// Session::vm(), this does not need the VM to be among the objects that were read.
///
/// The text itself comes first if it has one slash, because a namespace may be called "vm". A bare
/// name comes last and stands for any namespace. Errors: invalid, if the text and -n name different
/// namespaces.
[[nodiscard]] Result<std::vector<std::string>> name_candidates(const Session& session,
                                                               std::string_view text);

/// Removes a leading "pod/", "pods/" or "po/".
[[nodiscard]] std::string_view without_pod_kind(std::string_view text);

}  // namespace scout::cli
