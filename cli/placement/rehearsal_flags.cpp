// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/rehearsal_flags.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/result.h"
#include "base/text/go_duration.h"
#include "cluster/model/find_vmi.h"
#include "cluster/platform/platforms.h"
#include "rehearsal/rehearsal.h"

namespace scout::cli {
namespace {

void add_duration_flag(CLI::App& command, const std::string& name,
                       std::optional<std::chrono::seconds>& value, const std::string& help) {
    const auto parse = [name, &value](const std::string& text) {
        const auto time = parse_go_duration(text);
        if (!time || *time < std::chrono::seconds{1}) {
            throw CLI::ValidationError(fmt::format(
                "{} must be a time of at least 1s, such as 90s or 1h30m, found '{}'", name, text));
        }
        value = std::chrono::round<std::chrono::seconds>(*time);
    };
    command.add_option_function<std::string>(name, parse, help)->type_name("DURATION");
}

void add_procedure_flags(CLI::App& command, rehearsal::Choices& choices) {
    constexpr int most_surge = 100'000;
    std::string names = "auto";
    for (const auto& platform : cluster::platforms()) {
        names += "|" + std::string{platform.name};
    }
    command
        .add_option("--platform", choices.platform,
                    "assume the upgrade of this platform (default: auto, as the nodes show)")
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
    command
        .add_option("--max-unavailable", choices.max_unavailable,
                    "nodes that are drained at once (default: 1, the platform's number, or all "
                    "named nodes)")
        ->type_name("N");
}

Status resolve_vm_names(const Session& session, const cluster::Objects& objects,
                        const std::vector<std::string>& stopped, std::vector<std::string>& names) {
    for (auto& text : names) {
        const auto name = session.vm(text);
        if (!name) {
            return fail(name.error());
        }
        const auto known = std::ranges::find_if(stopped, [&name](const std::string& each) {
            return each == *name || each.ends_with("/" + *name);
        });
        const auto vmi = cluster::find_vmi(objects, *name);
        if (known == stopped.end() && !vmi) {
            return fail(vmi.error());
        }
        text = vmi ? cluster::full_name((*vmi)->meta) : *known;
    }
    return {};
}

}  // namespace

void add_rehearsal_flags(CLI::App& command, rehearsal::Choices& choices) {
    add_procedure_flags(command, choices);
    add_disk_flags(command, choices.disks);
    command.add_option("--stop", choices.stop, "stop these VMs instead of migrating them")
        ->type_name("VM")
        ->delimiter(',');
    command.add_flag("--stop-unmovable", choices.stop_unmovable,
                     "stop the VMs that the plan cannot move");
    command.add_option("--skip", choices.skip, "leave these VMs on their nodes")
        ->type_name("VM")
        ->delimiter(',');
    add_duration_flag(command, "--drain-deadline", choices.drain_deadline,
                      "the time that the upgrade tool allows for one node's drain (default: the "
                      "platform's)");
    add_duration_flag(command, "--node-time", choices.node_time,
                      "the time to upgrade and restart one node after its drain");
    add_duration_flag(command, "--window", choices.window, "the length of the maintenance window");
}

Status check_choices(const rehearsal::Choices& choices) {
    if (!choices.disks.move && !choices.disks.storage_class.empty()) {
        return fail(Errc::invalid, "--storage-class needs --move-disks");
    }
    if (choices.disks.move && (choices.surge || !choices.platform.empty())) {
        return fail(Errc::invalid,
                    "--move-disks cannot be used with --platform or --surge, because only "
                    "'scoutctl drain' moves disks");
    }
    if (const int least = choices.surge > 0U ? 0 : 1;
        choices.max_unavailable && *choices.max_unavailable < least) {
        return fail(Errc::invalid, fmt::format("--max-unavailable must be at least {}, found {}",
                                               least, *choices.max_unavailable));
    }
    return {};
}

Result<rehearsal::Choices> resolve_choices(const Session& session, const cluster::Objects& objects,
                                           rehearsal::Choices choices,
                                           std::vector<std::string> stopped) {
    for (const auto& vm : objects.idle_vms) {
        stopped.push_back(cluster::full_name(vm.meta));
    }
    auto done = check_choices(choices);
    done = done ? resolve_vm_names(session, objects, stopped, choices.stop) : done;
    done = done ? resolve_vm_names(session, objects, stopped, choices.skip) : done;
    if (!done) {
        return fail(std::move(done.error()));
    }
    if (const auto both = std::ranges::find_first_of(choices.stop, choices.skip);
        both != choices.stop.end()) {
        return fail(Errc::invalid, fmt::format("{} is named by both --stop and --skip", *both));
    }
    return choices;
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
