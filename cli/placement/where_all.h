// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace scout::cli {

class Session;

/// `where --all`: counts the targets of every running VM that -n, -A and -l select. Returns the
/// exit code.
[[nodiscard]] int show_where_all(Session& session);

}  // namespace scout::cli
