// SPDX-License-Identifier: Apache-2.0
#include "kube/kubevirt/read_launcher.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>
#include <vector>

#include "kube/kubevirt/read_migration_settings.h"
#include "kube/objects/read_meta.h"

namespace scout::kube {
namespace {

struct PreStop {
    std::vector<std::string> command;
};

struct Lifecycle {
    std::optional<PreStop> pre_stop;
};

/// One of spec.containers.
struct Container {
    ContainerSpec spec;
    ContainerRequests requests;
    SharedText storage_limit;
    SharedText image;
    std::vector<std::string> command;
    std::vector<std::string> args;
    std::optional<Lifecycle> lifecycle;
};

GuestContainer guest_container(Container& container, std::size_t index) {
    GuestContainer guest;
    guest.index = index;
    guest.is_compute = container.spec.name == "compute";
    guest.has_lifecycle = container.lifecycle.has_value();
    if (container.lifecycle && container.lifecycle->pre_stop) {
        guest.hook_command = std::move(container.lifecycle->pre_stop->command);
        const bool ours = !stop_hook_header(guest.hook_command).empty();
        const auto foreign = guest.hook_command.empty() ? StopHook::other : StopHook::command;
        guest.hook = ours ? StopHook::ours : foreign;
    }
    return guest;
}

std::optional<std::chrono::seconds> seconds_of(std::string_view text) {
    std::uint32_t number = 0;
    const auto* const end = text.data() + text.size();
    const auto [at, error] = std::from_chars(text.data(), end, number);
    return error == std::errc{} && at == end ? std::optional{std::chrono::seconds{number}}
                                             : std::nullopt;
}

std::optional<LauncherGrace> grace_in(const std::vector<std::string>& command) {
    const std::string_view flag = launcher_grace_flag;
    for (std::size_t at = 0; at < command.size(); ++at) {
        const std::string_view word = command[at];
        const bool apart = word == flag && at + 1 < command.size();
        const bool joined = word.starts_with(flag) && word.substr(flag.size()).starts_with('=');
        if (!apart && !joined) {
            continue;
        }
        const auto time = seconds_of(apart ? command[at + 1] : word.substr(flag.size() + 1));
        return time ? std::optional{LauncherGrace{.time = *time,
                                                  .container = 0,
                                                  .word = apart ? at + 1 : at,
                                                  .joined = joined}}
                    : std::nullopt;
    }
    return std::nullopt;
}

}  // namespace

[[nodiscard]] static Status read_json(JsonValue value, PreStop& target) {
    return read_members(value, Nested{"exec", Field{"command", target.command}});
}

[[nodiscard]] static Status read_json(JsonValue value, Lifecycle& target) {
    return read_members(value, Field{"preStop", target.pre_stop});
}

[[nodiscard]] static Status read_json(JsonValue value, Container& target) {
    auto& spec = target.spec;
    QuantityText storage_limit{target.storage_limit};
    return read_members(value, Field{"name", spec.name}, Field{"image", target.image},
                        Field{"command", target.command}, Field{"args", target.args},
                        Field{"lifecycle", target.lifecycle},
                        Nested{"resources",
                               Nested{"limits", Field{"memory", spec.memory_limit},
                                      Field{"ephemeral-storage", storage_limit}},
                               Field{"requests", target.requests}});
}

/// One of spec.initContainers.
struct InitContainer {
    ContainerRequests requests;
};

[[nodiscard]] static Status read_json(JsonValue value, InitContainer& target) {
    SharedText restarts;
    auto done = read_members(value, Field{"restartPolicy", restarts},
                             Nested{"resources", Field{"requests", target.requests}});
    target.requests.stays = restarts == "Always";
    return done;
}

/// Most containers of a pod request nothing, and informers hold every launcher.
static void add(ContainerRequests requests, std::vector<ContainerRequests>& to) {
    if (!requests.memory.empty() || !requests.storage.empty()) {
        to.push_back(std::move(requests));
    }
}

Status read_json(JsonValue value, ContainerRequests& target) {
    QuantityText memory{target.memory};
    QuantityText storage{target.storage};
    return read_members(value, Field{"memory", memory}, Field{"ephemeral-storage", storage});
}

Status read_json(JsonValue value, InitRequests& target) {
    std::vector<InitContainer> containers;
    auto done = read_json(value, containers);
    for (auto& container : containers) {
        add(std::move(container.requests), target.target);
    }
    return done;
}

Status read_json(JsonValue value, LauncherContainers& target) {
    std::vector<Container> containers;
    auto done = read_json(value, containers);
    for (std::size_t at = 0; at < containers.size(); ++at) {
        target.specs.push_back(containers[at].spec);
        add(std::move(containers[at].requests), target.requests);
        const auto name = containers[at].spec.name.view();
        if (name == "compute" || name.starts_with("virtiofs-")) {
            target.guest.push_back(guest_container(containers[at], at));
        }
        if (name == "compute") {
            target.storage_limit = containers[at].storage_limit;
            target.image = containers[at].image;
            for (const auto* words : {&containers[at].command, &containers[at].args}) {
                target.allows_emulation |= std::ranges::count(*words, "--allow-emulation") > 0;
            }
            const auto in_args = grace_in(containers[at].args);
            target.target = in_args ? in_args : grace_in(containers[at].command);
            if (target.target) {
                target.target->container = at;
                target.target->in_args = in_args.has_value();
            }
        }
    }
    return done;
}

}  // namespace scout::kube
