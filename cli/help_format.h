// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace CLI {  // NOLINT(readability-identifier-naming): the library's own
class App;
}  // namespace CLI

namespace scout::cli {

/// Lays out --help in 80 columns, for `app` and for the commands that are added to it later.
/// AppFormatMode::All shows the summary of every command.
void set_help_format(CLI::App& app);

}  // namespace scout::cli
