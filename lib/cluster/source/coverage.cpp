// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/coverage.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>
#include <set>
#include <string_view>

#include "cluster/model/objects.h"
#include "cluster/source/collection.h"
#include "cluster/source/gaps.h"

namespace scout::cluster {
namespace {

/// Whether a running VMI lacks its launcher pod, or its Namespace object.
bool vmis_refer_to_absent(const Objects& objects, Input input) {
    std::set<std::string_view> present;
    if (input == Input::pods) {
        for (const auto& pod : objects.launchers) {
            present.insert(pod.vmi_uid);
        }
    } else if (input == Input::namespaces) {
        for (const auto& ns : objects.namespaces) {
            present.insert(ns.meta.name);
        }
    } else {
        return false;
    }
    return std::ranges::any_of(objects.vmis, [&present, input](const kube::Vmi& vmi) {
        const auto key =
            input == Input::pods ? std::string_view{vmi.meta.uid} : vmi.meta.space.view();
        return vmi.phase == "Running" && !present.contains(key);
    });
}

bool is_input_covered(const Dump& dump, Input input) {
    const auto kind = input_info(input).kind;
    const auto is_forbidden = [kind](const LeftOut& each) {
        return each.forbidden && each.kind == kind;
    };
    if (std::ranges::any_of(dump.left_out, is_forbidden)) {
        return false;
    }
    const bool is_whole = has_whole_lists(dump);
    const Needs needs{.kinds = {{.kind = kind, .required = !is_whole}}, .vm = {}, .node = {}};
    return find_gaps(dump, needs).empty() &&
           (is_whole || !(vmis_refer_to_absent(dump.objects, input) ||
                          (input == Input::nodes && has_only_some_nodes(dump))));
}

}  // namespace

InputInfo input_info(Input input) {
    constexpr auto infos = std::to_array<InputInfo>({
        {.kind = "Node", .text = "the list of nodes"},
        {.kind = "VirtualMachine", .text = "the list of VirtualMachines"},
        {.kind = "VirtualMachineInstance", .text = "the list of VirtualMachineInstances"},
        {.kind = "Pod", .text = "the list of pods"},
        {.kind = "VirtualMachineInstanceMigration", .text = "the list of migrations"},
        {.kind = "PersistentVolumeClaim", .text = "the list of PersistentVolumeClaims"},
        {.kind = "PersistentVolume", .text = "the list of PersistentVolumes"},
        {.kind = "DataVolume", .text = "the list of DataVolumes"},
        {.kind = "Namespace", .text = "the list of namespaces"},
        {.kind = "KubeVirt", .text = "the KubeVirt object"},
    });
    static_assert(infos.size() == static_cast<std::size_t>(Input::kubevirt) + 1);
    return infos.at(static_cast<std::size_t>(input));
}

std::optional<Input> Coverage::first_missing(const Inputs& needs) const {
    for (const auto input : needs) {
        const auto [known, is_new] = covered_.try_emplace(input);
        if (is_new) {
            known->second = is_input_covered(*dump_, input);
        }
        if (!known->second) {
            return input;
        }
    }
    return std::nullopt;
}

}  // namespace scout::cluster
