// SPDX-License-Identifier: Apache-2.0
#include "cli/describe/overview.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "cli/output/progress.h"
#include "cli/session/printed_commands.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/gaps.h"
#include "fleet/dump_fleet.h"

namespace scout::cli {
namespace {

template <class Vms>
auto find_by_vmi(const Vms& vms, std::string_view name) -> const typename Vms::value_type* {
    const auto found = std::ranges::lower_bound(
        vms, name, {}, [](const auto& each) { return std::string_view{each.vmi}; });
    return found != vms.end() && found->vmi == name ? &*found : nullptr;
}

std::set<std::string, std::less<>> vms_in_scope(const cluster::Objects& objects,
                                                const OverviewScope& scope) {
    std::set<std::string, std::less<>> names;
    for (const auto& vmi : objects.vmis) {
        auto name = cluster::full_name(vmi.meta);
        if ((scope.ns.empty() || vmi.meta.space == scope.ns) &&
            (scope.node.empty() || vmi.node == scope.node) &&
            (scope.vm.empty() || name == scope.vm)) {
            names.insert(std::move(name));
        }
    }
    return names;
}

/// The aggregator's answer, which knows the kubelets, or else that of the objects.
ProtectionListing overview_protection(Session& session, cluster::Dump& dump,
                                      const OverviewScope& scope) {
    if (const auto aggregator = session.optional_aggregator(scope.ns); aggregator && *aggregator) {
        auto answer = (*aggregator)->protection({.vms = {}, .node = scope.node});
        session.note_aggregator(answer);
        if (answer) {
            return std::move(*answer);
        }
    }
    const cluster::Needs wanted{.kinds = {needs::all_pods,
                                          needs::kubevirt_object,
                                          needs::any_policies,
                                          {.kind = "ScoutConfig"},
                                          {.kind = "Plugin"}},
                                .vm = scope.vm,
                                .node = scope.node};
    if (!cluster::find_gaps(dump, wanted).empty()) {
        return {};
    }
    fleet::DumpFleet own(std::move(dump), {});
    auto answer = own.protection({}).value_or(ProtectionListing{});
    dump = own.take_dump();
    return answer;
}

}  // namespace

const cluster::VmReach* Overview::targets_of(std::string_view vm) const {
    const auto* found = find_by_vmi(reach.vms, vm);
    return found != nullptr && is_settled(*found, target_input) ? found : nullptr;
}

const cluster::VmProtection* Overview::protection_of(std::string_view vm) const {
    return find_by_vmi(protection.vms, vm);
}

std::optional<GuestsAnswer> reported_guests(Session& session, const OverviewScope& scope) {
    const auto aggregator = session.optional_aggregator(scope.ns);
    if (!aggregator || !*aggregator) {
        return std::nullopt;
    }
    auto answer = (*aggregator)->guests(scope.node);
    session.note_aggregator(answer);
    return answer ? std::optional{std::move(*answer)} : std::nullopt;
}

Result<cluster::Dump> read_overview(Session& session, cluster::Parts parts) {
    if (const auto aggregator = session.optional_aggregator(); !aggregator) {
        return fail(aggregator.error());
    }
    if (const auto map = session.map(); !map) {
        return fail(map.error());
    }
    return session.read_parts(parts);
}

Overview make_overview(Session& session, cluster::Dump dump, const OverviewScope& scope) {
    Overview out{.dump = std::move(dump)};
    const auto* map = session.map().value_or(nullptr);
    const Progress progress(session.waits_for(), session.progress());
    out.reported = reported_guests(session, scope);
    if (out.reported) {
        fleet::add_running_cpus(out.dump, out.reported->guests, map);
    }
    out.assessment = assess::assess(out.dump, out.dump.latest, printed_commands(session.input()));
    out.protection = overview_protection(session, out.dump, scope);
    out.target_input = target_input(out.dump, scope.vm, scope.node);
    const auto names = vms_in_scope(out.dump.objects, scope);
    if (out.target_input != TargetInput::none) {
        out.reach = cluster::reach_of_all(
            out.dump.objects, map, [&names](std::string_view vm) { return names.contains(vm); });
    }
    std::erase_if(out.protection.vms, [&names](const auto& vm) { return !names.contains(vm.vmi); });
    check_targets(out.protection, out.dump, out.reach, out.target_input);
    std::ranges::sort(out.reach.vms, {}, &cluster::VmReach::vmi);
    std::ranges::sort(out.protection.vms, {}, &cluster::VmProtection::vmi);
    return out;
}

Tone tone_of(assess::State state) {
    if (state == assess::State::healthy) {
        return Tone::good;
    }
    return state == assess::State::problem ? Tone::bad : Tone::doubtful;
}

}  // namespace scout::cli
