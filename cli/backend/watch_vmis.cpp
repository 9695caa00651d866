// SPDX-License-Identifier: Apache-2.0
#include "cli/backend/watch_vmis.h"

#include <chrono>
#include <optional>
#include <utility>

#include "cluster/source/api_reader.h"
#include "fleet/dump_fleet.h"
#include "kube/http/http_transport.h"
#include "kube/watch/informer.h"

namespace scout::cli {
namespace {

using VmiInformer = kube::Informer<kube::Vmi>;

/// Empty if the change does not show in a list of guests.
std::optional<fleet::GuestEvent> guest_event(const VmiInformer::Change& change,
                                             const std::string& node, WallTime time) {
    const auto listed = [&node](const VmiInformer::Pointer& vmi) {
        return vmi && (node.empty() || vmi->node == node) ? fleet::guest_of(*vmi) : std::nullopt;
    };
    const auto before = listed(change.before);
    const auto now = listed(change.now);
    fleet::GuestEvent event;
    if (now && (!before || before->state != now->state || before->node != now->node)) {
        event = {.event = before ? "changed" : "added", .guest = *now};
    } else if (before && !now) {
        event = {.event = "removed", .guest = *before};
    } else {
        return std::nullopt;
    }
    event.guest.since_unix_ms =
        std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count();
    event.guest.found_by = change.found_by == kube::FoundBy::watch ? "event" : "resync";
    return event;
}

Status check_vmi_watch(const VmiInformer& vmis) {
    using kube::ReflectorState;
    const auto state = vmis.reflector().state();
    if (state == ReflectorState::absent) {
        return fail(Errc::unavailable, "failed to watch VMIs: KubeVirt is not installed");
    }
    // After a streamed list breaks, the second attempt reads pages.
    const bool lost = state == ReflectorState::failing && !vmis.readable() &&
                      vmis.reflector().counters().errors > 1;
    if (lost || state == ReflectorState::forbidden) {
        return fail(Errc::unavailable, "failed to watch VMIs: " + vmis.reflector().trouble());
    }
    return {};
}

}  // namespace

Status watch_vmis(const kube::ClusterAccess& access, const Clock& clock, const std::string& ns,
                  const std::string& node, const fleet::Fleet::GuestSink& sink) {
    asio::io_context loop{1};
    kube::HttpTransport transport(loop.get_executor(), access, clock);
    VmiInformer vmis(transport, clock,
                     {.resource = kube::resources::virtual_machine_instances(),
                      .selection = {.space = ns, .labels = {}, .fields = {}}},
                     &kube::decode_vmi, cluster::reflector_settings());
    bool wanted = true;
    vmis.on_change([&wanted, &node, &clock, &sink](const VmiInformer::Change& change) {
        if (const auto event = guest_event(change, node, clock.wall()); event && wanted) {
            wanted = sink(*event);
        }
    });
    TaskScope scope(loop.get_executor());
    scope.spawn("VMIs", [&vmis] { return vmis.run(); });
    Status status;
    while (wanted && status) {
        loop.run_for(std::chrono::milliseconds{250});
        status = check_vmi_watch(vmis);
    }
    cluster::close_scope(loop, scope);
    return status;
}

}  // namespace scout::cli
