// SPDX-License-Identifier: Apache-2.0
#include "cli/session/needs.h"

#include <string>
#include <utility>
#include <vector>

#include "cli/session/request.h"

namespace scout::cli {
namespace {

using cluster::Affects;
using cluster::NeededKind;

constexpr NeededKind all_nodes{.kind = "Node", .required = true, .affects = Affects::both};
constexpr NeededKind target_nodes{.kind = "Node", .required = true, .affects = Affects::no};
constexpr NeededKind all_vmis{.kind = "VirtualMachineInstance", .required = true};
constexpr NeededKind all_pods{.kind = "Pod", .required = true};
constexpr NeededKind kubevirt_object{.kind = "KubeVirt", .required = true};
constexpr NeededKind any_vmis{.kind = all_vmis.kind};
constexpr NeededKind any_kubevirt{.kind = "KubeVirt"};
constexpr NeededKind any_migrations{.kind = "VirtualMachineInstanceMigration"};
constexpr NeededKind any_policies{.kind = "MigrationPolicy"};
constexpr NeededKind any_events{.kind = "Event"};
constexpr NeededKind any_pods{.kind = "Pod"};

CommandNeeds question(std::vector<NeededKind> kinds, std::string vm = {}, std::string node = {}) {
    return {.objects = {.kinds = std::move(kinds), .vm = std::move(vm), .node = std::move(node)},
            .is_question = true,
            .works_without_nodes = true};
}

CommandNeeds listing(std::vector<NeededKind> kinds, std::string node = {}) {
    return {.objects = {.kinds = std::move(kinds), .vm = {}, .node = std::move(node)}};
}

/// What KubeVirt and the scheduler decide a migration's target by.
std::vector<NeededKind> placement_kinds(const NeededKind& nodes) {
    return {nodes,
            all_vmis,
            all_pods,
            kubevirt_object,
            any_migrations,
            {.kind = "PersistentVolumeClaim"},
            {.kind = "PersistentVolume"},
            {.kind = "CSINode"},
            {.kind = "ResourceQuota"}};
}

CommandNeeds needs_of_where(const Request& request) {
    if (request.all_vms) {
        return question(placement_kinds(all_nodes));
    }
    const bool one_target = !request.target.empty();
    if (request.subject.starts_with("host-model@")) {
        return one_target ? question({any_kubevirt}) : question({target_nodes, any_kubevirt});
    }
    std::string_view vm = request.subject;
    if (vm.starts_with("guest/")) {
        vm.remove_prefix(vm.find('/') + 1);
    }
    auto needs = question(placement_kinds(target_nodes), std::string{vm.substr(0, vm.find('@'))});
    if (one_target) {
        std::erase_if(needs.objects.kinds, [](const auto& need) { return need.kind == "Node"; });
    }
    return needs;
}

CommandNeeds needs_of_policy(const Request& request) {
    if (request.subject == "tune") {
        return {};  // It refuses to work on incomplete input.
    }
    if (request.subject == "lint") {
        return question({any_policies});
    }
    return question({any_vmis, kubevirt_object, any_policies}, request.subject);
}

}  // namespace

CommandNeeds needs_of(const Request& request) {
    const auto command = request.handler;
    if (command == run_where || command == run_why_not) {
        return needs_of_where(request);
    }
    if (command == run_migrate && request.move.dry_run) {
        return question(placement_kinds(target_nodes), request.subject);
    }
    if (command == run_drain_plan) {
        return question(placement_kinds(all_nodes), {}, request.subject);
    }
    if (command == run_stuck) {
        return question({all_nodes, all_vmis, any_migrations, any_pods, any_events, any_kubevirt});
    }
    if (command == run_why) {
        return question({any_vmis, any_migrations, any_pods, any_events}, request.subject);
    }
    if (command == run_protection) {
        return question({all_vmis, all_pods, kubevirt_object, any_policies},
                        request.items.size() == 1 ? request.items.front() : "", request.node);
    }
    if (command == run_policy) {
        return needs_of_policy(request);
    }
    if (command == run_guests || command == run_node) {
        auto needs = listing({all_vmis}, command == run_node ? request.subject : request.node);
        needs.works_without_nodes = command == run_guests;
        return needs;
    }
    if (command == run_nodes || command == run_pressure || command == run_baseline) {
        return listing({all_nodes});
    }
    return {};
}

}  // namespace scout::cli
