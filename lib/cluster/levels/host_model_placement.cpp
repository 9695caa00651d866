// SPDX-License-Identifier: Apache-2.0
#include "cluster/levels/host_model_placement.h"

#include <utility>

#include "cluster/levels/node_classes.h"
#include "cluster/levels/same_cpu.h"
#include "cluster/model/node_profile.h"
#include "cluster/model/node_state.h"

namespace scout::cluster {
Result<migration::Placement> place_host_model(const Objects& objects, std::string_view node,
                                              WallTime now, const LevelOptions& options) {
    const auto found = find_node(objects, node);
    if (!found) {
        return fail(found.error());
    }
    const auto& from = **found;
    const auto rules = counting_rules(options, objects.kubevirts);
    const auto state = node_state(from, now, rules);
    const auto profile =
        truth_profile(node_profile(from, state.stock, objects), state.stock, options.map);
    const auto machine = machine_type_for(state.stock.arch, options, objects.kubevirts);
    const auto guest = migration::host_model_guest(profile);
    const auto stock = migration::stock_host_model_guest(state.stock, machine);
    const NodeClasses classes(objects, options.map, TscLabels::ignored);
    const auto by_class = classes.compare(migration::prepare(guest, stock, options.map));
    migration::Placement placement;
    placement.subject = "host-model@" + from.meta.name;
    placement.source = from.meta.name;
    for (std::size_t i = 0; i < objects.nodes.size(); ++i) {
        const auto& target = objects.nodes[i];
        if (&target == &from) {
            continue;
        }
        auto answer = by_class[classes.class_of(i)];
        if (needs_same_cpu(answer)) {
            compare_with_source(guest, state.stock, classes.stock_of(classes.class_of(i)), answer);
        }
        if (classes.is_of_kubevirt(i)) {
            for (auto& closed : why_closed(target, rules.selectors)) {
                migration::refuse(answer, std::move(closed));
            }
        }
        placement.nodes.push_back({.node = target.meta.name, .comparison = std::move(answer)});
    }
    if (!placement.nodes.empty()) {
        add_note(
            placement, migration::NoteKind::assumption, "scheduling-not-checked",
            "taints, affinity and free resources are not checked because they depend on the VM: "
            "query a VM by name");
    }
    return placement;
}

}  // namespace scout::cluster
