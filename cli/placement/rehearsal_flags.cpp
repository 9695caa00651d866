// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/rehearsal_flags.h"

#include <string>

#include <CLI/CLI.hpp>

#include "cluster/platform/platforms.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {

void add_rehearsal_flags(CLI::App& command, rehearsal::Choices& choices) {
    constexpr int most_surge = 100'000;
    std::string names = "auto";
    for (const auto& platform : cluster::platforms()) {
        names += "|" + std::string{platform.name};
    }
    command
        .add_option("--platform", choices.platform,
                    "rehearse the upgrade of this platform (default: auto, as the nodes show)")
        ->type_name(names);
    command
        .add_option("--surge", choices.surge,
                    "new nodes replace the old ones, and so many are added before each drain")
        ->type_name("N")
        ->check(CLI::Range(0, most_surge).description(""));
    command
        .add_option("--ignore-pdb", choices.ignored_budgets,
                    "assume that its operator lifts this PodDisruptionBudget; NAME may be *; "
                    "repeatable")
        ->type_name("NAMESPACE/NAME")
        ->allow_extra_args(false);
}

void add_disk_flags(CLI::App& command, rehearsal::DiskChoice& choice) {
    command.add_flag("--move-disks", choice.move,
                     "also move VMs with ReadWriteOnce disks, by copying those to new claims");
    command
        .add_option("--storage-class", choice.storage_class,
                    "with --move-disks, the class of the new claims (default: each disk's own)")
        ->type_name("CLASS");
}

}  // namespace scout::cli
