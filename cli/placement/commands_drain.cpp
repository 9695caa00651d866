// SPDX-License-Identifier: Apache-2.0
#include <string>

#include "cli/output/progress.h"
#include "cli/session/request.h"
#include "cli/session/session.h"
#include "cluster/evacuation/drain_plan.h"

/// `drain-plan`: how the VMs of a node can leave it.
namespace scout::cli {

int run_drain_plan(Session& session, const Request& request) {
    session.expect(needs::question(needs::placement_kinds(needs::all_nodes), {}, request.subject));
    const auto map = session.map();
    if (!map) {
        return session.fail_with(map.error());
    }
    const auto dump = session.objects_of_places();
    if (!dump) {
        return session.fail_with(Error{dump.error()}.within("drain-plan"));
    }
    const auto plan = [&session, &dump, &request, &map] {
        const Progress progress(session.waits_for(), session.progress());
        return cluster::drain_plan(dump->objects, request.subject, *map);
    }();
    return plan ? session.show(*plan) : session.fail_with(Error{plan.error()}.within("drain-plan"));
}

}  // namespace scout::cli
