// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/dump_protection.h"

#include <algorithm>
#include <string_view>
#include <vector>

#include "cluster/guard/by_name.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/coverage.h"

namespace scout::cluster {

std::vector<VmProtection> dump_protections(const Dump& dump, const KubeletWords& kubelets,
                                           bool plugins_known, PodList pods,
                                           const Forecasts* forecasts) {
    using enum migration::ProtectionVerdict;
    const auto is_absent = [&nodes = dump.objects.nodes](std::string_view node) {
        return !nodes.empty() && guarding::named(nodes, "", node) == nullptr;
    };
    const auto lacks_node = [&is_absent](const kube::Vmi& vmi) {
        return is_running(vmi) && is_absent(vmi.node.view());
    };
    if (std::ranges::none_of(dump.objects.vmis, lacks_node) ||
        !Coverage(dump).first_missing({Input::nodes})) {
        return vm_protections(dump.objects, kubelets, plugins_known, pods, forecasts);
    }
    // Without any nodes, none is taken for deleted.
    auto objects = dump.objects;
    objects.nodes.clear();
    auto out = vm_protections(objects, kubelets, plugins_known, pods, forecasts);
    for (auto& vm : out) {
        auto& answer = vm.answer;
        if (is_absent(vm.node) && (answer.verdict == guarded || answer.verdict == kubevirt_down)) {
            answer.verdict = unknown;
            answer.why = "the input lacks its Node object";
            answer.timing_size = 0;
            vm.advice = "use a dump that includes all nodes: scoutctl collect -o FILE";
            vm.with_others.reset();
        }
    }
    return out;
}

}  // namespace scout::cluster
