// SPDX-License-Identifier: Apache-2.0
#include "cluster/advice/network_context.h"

#include <set>

#include "cluster/guard/by_name.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "migration/remedy/causes.h"
#include "migration/remedy/messages.h"

namespace scout::cluster {

void qualify_network(const Objects& objects, std::string_view vm,
                     std::span<const std::string> evidence, remedy::Remedy& fix) {
    if (evidence.empty() || objects.scheduling == nullptr) {
        return;
    }
    const std::string ns{vm.substr(0, vm.find('/'))};
    const auto* vmi = guarding::named(objects.scheduling->wishes, ns, vm.substr(vm.find('/') + 1));
    if (vmi == nullptr || vmi->guest.networks.empty()) {
        return;
    }
    const auto match = remedy::match_messages(remedy::Situation::start, evidence.first(1));
    if (!match || match->cause->name() != "pod-network") {
        return;
    }
    std::set<std::string> names;
    for (const auto& each : vmi->guest.networks) {
        const auto name = each.definition.view();
        if (name == match->name) {
            names.insert(ns + "/" + match->name);
        } else if (name.ends_with("/" + match->name)) {
            names.emplace(name);
        }
    }
    const std::string label = "network ";
    const auto at = fix.text.find(label + match->name);
    if (names.size() == 1 && at != std::string::npos) {
        fix.text.replace(at + label.size(), match->name.size(), *names.begin());
    }
}

}  // namespace scout::cluster
