// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <span>

#include "cli/output/plugin_wording.h"
#include "cli/session/session.h"
#include "cluster/source/dump.h"

namespace CLI {  // NOLINT(readability-identifier-naming): CLI11's own
class App;
}  // namespace CLI

namespace scout::cli {

/// Makes everything that is printed name `kubectl scout`. The app must outlive the surroundings.
void print_as_plugin(Surroundings& surroundings, const CLI::App& app,
                     std::span<const char* const> arguments);

/// Keeps the messages of the cluster's objects as they are, except those that virt-scout wrote.
void keep_messages(PluginWording& wording, const cluster::Dump& dump);

}  // namespace scout::cli
