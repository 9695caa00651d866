// SPDX-License-Identifier: Apache-2.0
#include "drain/open_moves.h"

#include <algorithm>
#include <utility>

#include "base/text/shell_word.h"
#include "cluster/guard/subject.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/guard_objects.h"
#include "drain/lookup.h"
#include "migration/diagnosis/action_commands.h"

namespace scout::drain {
namespace {

std::optional<OpenMove> recorded_move(const cluster::Objects& objects, const cluster::Excerpt& vm) {
    auto record = cluster::guarding::open_move(&vm);
    if (!record) {
        return std::nullopt;
    }
    if (!*record) {
        const auto* vmi = find_named(objects.vmis, cluster::full_name(vm.meta));
        return OpenMove{.source = vmi == nullptr ? "" : vmi->node.str()};
    }
    return std::move(**record);
}

}  // namespace

std::optional<OpenMove> open_move_of(const cluster::Objects& objects, std::string_view vm) {
    const auto* found = objects.guard == nullptr ? nullptr : find_named(objects.guard->vms, vm);
    return found == nullptr ? std::nullopt : recorded_move(objects, *found);
}

std::map<std::string, OpenMove, std::less<>> open_moves(const cluster::Objects& objects) {
    std::map<std::string, OpenMove, std::less<>> out;
    if (objects.guard != nullptr) {
        for (const auto& vm : objects.guard->vms) {
            if (auto move = recorded_move(objects, vm)) {
                out.emplace(cluster::full_name(vm.meta), std::move(*move));
            }
        }
    }
    return out;
}

bool is_own_move(const Progress& progress, const std::string& vm, const OpenMove& move) {
    const auto node = progress.records.find(move.drained);
    return node != progress.records.end() && std::ranges::count(node->second.disk_moves, vm) > 0;
}

std::string open_move_advice(const std::string& vm, const migration::PrintedCommands& commands) {
    return "To see how to finish or cancel it, run: " +
           migration::remedy::command_of(
               migration::remedy::Inspect{.arguments = "why " + shell_word(vm)}, commands);
}

}  // namespace scout::drain
