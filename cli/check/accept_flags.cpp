// SPDX-License-Identifier: Apache-2.0
#include "cli/check/accept_flags.h"

#include <string>
#include <utility>

#include <CLI/CLI.hpp>

#include "base/clock.h"
#include "base/os/files.h"
#include "base/result.h"
#include "check/accept_rules.h"

namespace scout::cli {

void add_accept_flags(CLI::App& command, AcceptFlags& flags) {
    command
        .add_option("--accept", flags.files,
                    "accept the findings that this file lists, so that they do not fail the "
                    "check; repeatable")
        ->type_name("FILE")
        ->allow_extra_args(false);
    command.add_flag("--ignore-accept-annotations", flags.ignore_annotations,
                     "ignore virt-scout.io/accept on VMs, which their owners can write");
}

Result<check::AcceptRules> read_accept_rules(const AcceptFlags& flags, WallTime now) {
    check::AcceptRules all{.use_annotations = !flags.ignore_annotations};
    for (const auto& path : flags.files) {
        auto rules = read_file(path).and_then([&path, now](const std::string& text) {
            return check::parse_accept_file(text, path, now);
        });
        if (!rules) {
            return fail(std::move(rules.error()).within("--accept"));
        }
        all.from_files.insert(all.from_files.end(), rules->begin(), rules->end());
    }
    return all;
}

}  // namespace scout::cli
