// SPDX-License-Identifier: Apache-2.0
#include <string>
#include <utility>

#include <CLI/CLI.hpp>

#include "cli/backend/offline.h"
#include "cli/cpu/profile_output.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"

namespace scout::cli {
namespace {

struct ProfileOptions {
    std::string document;
};

int run_profile(Session& session, const ProfileOptions& options) {
    const auto map = session.map();
    if (!map) {
        return session.fail_with(map.error());
    }
    auto host = load_host(options.document, *map);
    if (!host) {
        return session.fail_with(host.error());
    }
    return session.show(make_profile(std::move(host->host.documents.profile), *map), &profile_json,
                        &profile_text);
}

}  // namespace

void add_profile_command(Commands& commands) {
    auto [command, options] =
        commands.add({.name = "profile",
                      .group = Group::cpu,
                      .summary = "Show which CPUs a host can run, from libvirt's XML",
                      .examples = "  virsh domcapabilities | scoutctl profile -\n"
                                  "  scoutctl profile /var/lib/kubevirt-node-labeller -o json\n"},
                     run_profile);
    command
        .add_option("DOCUMENT", options.document,
                    "domain capabilities XML, or a node labeller folder; - for stdin")
        ->required()
        ->type_name("FILE|DIR|-");
}

}  // namespace scout::cli
