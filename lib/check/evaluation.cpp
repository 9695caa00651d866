// SPDX-License-Identifier: Apache-2.0
#include "check/evaluation.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/result.h"
#include "check/after_restarts.h"
#include "cluster/levels/label_check.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/gaps.h"
#include "fleet/pressure_status.h"

namespace scout::check {
namespace {

template <class Part, class Compute>
const Part& computed_once(std::optional<Part>& part, Compute compute) {
    return part ? *part : part.emplace(compute());
}

template <class Vm>
const Vm* find_by_vmi(const std::vector<Vm>& vms, std::string_view name) {
    const auto found = std::ranges::lower_bound(
        vms, name, {}, [](const Vm& each) { return std::string_view{each.vmi}; });
    return found != vms.end() && found->vmi == name ? &*found : nullptr;
}

cluster::VmSelector scope_selector(const cluster::Objects& objects, const Scope& scope) {
    if (scope.ns.empty() && scope.vm.empty() && scope.node.empty()) {
        return [](std::string_view /*vm*/) { return true; };
    }
    std::set<std::string, std::less<>> names;
    for (const auto& vmi : objects.vmis) {
        auto name = cluster::full_name(vmi.meta);
        if ((scope.ns.empty() || vmi.meta.space == scope.ns) &&
            (scope.node.empty() || vmi.node == scope.node) &&
            (scope.vm.empty() || name == scope.vm)) {
            names.insert(std::move(name));
        }
    }
    return [selected = std::move(names)](std::string_view vm) { return selected.contains(vm); };
}

fleet::ProtectionListing protection_from_objects(const Sources& sources) {
    const cluster::Needs needs{.kinds = {{.kind = "Pod", .required = true},
                                         {.kind = "KubeVirt", .required = true},
                                         {.kind = "MigrationPolicy"},
                                         {.kind = "ScoutConfig"},
                                         {.kind = "Plugin"}},
                               .vm = sources.scope.vm,
                               .node = sources.scope.node};
    if (sources.use == Use::query && !cluster::find_gaps(sources.dump, needs).empty()) {
        return {};
    }
    return fleet::protection_of(sources.dump).value_or(fleet::ProtectionListing{});
}

template <class Rehearsed>
Rehearsed or_unknown(Result<Rehearsed> result) {
    if (result) {
        return std::move(*result);
    }
    Rehearsed unknown;
    unknown.verdict = rehearsal::Verdict::unknown;
    unknown.unknowns.push_back(result.error().message);
    return unknown;
}

template <class... Lists>
void release_lists(Lists&... lists) {
    ((lists = Lists{}), ...);
}

}  // namespace

bool is_restarting(const assess::Subject& subject) {
    return subject.state == assess::State::changing &&
           (subject.kind == assess::Kind::node || subject.kind == assess::Kind::component);
}

Evaluation::Evaluation(Sources sources, Reported reported)
    : Sources(std::move(sources)),
      reported_protection_(std::move(reported.protection)),
      pressure_(std::move(reported.pressure)) {
    if (use == Use::counts) {
        protection_.swap(reported_protection_);
        assessment_.emplace();
        reach_.emplace();
        labels_.emplace();
        drain_.emplace();
        failover_.emplace();
    }
}

void Evaluation::rehearse_first() {
    std::ignore = assessment();
    auto& records = dump.records;
    release_lists(records.claims, records.data_volumes);
    if (use == Use::report) {
        release_lists(records.events, records.vms);
    }
    std::ignore = failover();
    std::ignore = drain();
    std::ignore = lasting_drain();
}

const assess::Assessment& Evaluation::assessment() const {
    return computed_once(assessment_, [this] {
        auto out = assess::assess(dump, now(), commands);
        if (use == Use::report) {
            std::erase_if(out.subjects, [](const assess::Subject& each) {
                return each.problems.empty() && each.state != assess::State::unknown &&
                       !is_restarting(each);
            });
        }
        out.subjects.shrink_to_fit();
        return out;
    });
}

fleet::TargetInput Evaluation::target_input() const {
    return computed_once(target_input_,
                         [this] { return fleet::target_input(dump, scope.vm, scope.node); });
}

const cluster::ClusterReach& Evaluation::reach() const {
    return computed_once(reach_, [this] {
        if (use == Use::query && target_input() == fleet::TargetInput::none) {
            return cluster::ClusterReach{};
        }
        auto out = cluster::reach_of_all(dump.objects, map, scope_selector(dump.objects, scope));
        std::ranges::sort(out.vms, {}, &cluster::VmReach::vmi);
        adviser().guard().reuse(out);
        return out;
    });
}

const fleet::ProtectionListing& Evaluation::protection() const {
    return computed_once(protection_, [this] {
        auto out = reported_protection_ ? std::move(*reported_protection_)
                                        : protection_from_objects(*this);
        const auto selects = scope_selector(dump.objects, scope);
        std::erase_if(out.vms, [&selects](const auto& vm) { return !selects(vm.vmi); });
        fleet::complete_protection(out, dump.objects, reach(), target_input(), map);
        std::ranges::sort(out.vms, {}, &cluster::VmProtection::vmi);
        return out;
    });
}

const fleet::PressureListing& Evaluation::pressure() const {
    return computed_once(pressure_, [this] {
        fleet::PressureListing out{.nodes = {}, .notes = {}, .hears_agents = false};
        for (const auto& node : dump.objects.nodes) {
            out.nodes.push_back(fleet::pressure_node(node));
        }
        return out;
    });
}

const std::vector<migration::NodeFindings>& Evaluation::labels() const {
    return computed_once(labels_,
                         [this] { return cluster::check_kubevirt_labels(dump.objects, map); });
}

const rehearsal::Rehearsal& Evaluation::drain() const {
    return computed_once(drain_, [this] {
        rehearsal::Options options{.choices = choices, .missing = missing, .commands = commands};
        options.propose_order = use == Use::page;
        return or_unknown(rehearsal::rehearse(dump.objects, options, map));
    });
}

std::vector<std::string> Evaluation::restarting_nodes() const {
    std::vector<std::string> out;
    for (const auto& subject : assessment().subjects) {
        if (subject.kind == assess::Kind::node && is_restarting(subject)) {
            out.emplace_back(subject.name());
        }
    }
    return out;
}

const rehearsal::Rehearsal& Evaluation::lasting_drain() const {
    const auto nodes = restarting_nodes();
    if (nodes.empty()) {
        return drain();
    }
    return computed_once(lasting_drain_, [this, &nodes] {
        const rehearsal::Options options{
            .choices = choices, .propose_order = false, .missing = missing, .commands = commands};
        return or_unknown(rehearsal::rehearse(after_restarts(dump.objects, nodes), options, map));
    });
}

const rehearsal::Failover& Evaluation::failover() const {
    return computed_once(failover_, [this] {
        return or_unknown(rehearsal::fail_node(dump.objects, {}, map, missing, commands));
    });
}

const cluster::Adviser& Evaluation::adviser() const {
    return adviser_ ? *adviser_ : adviser_.emplace(dump.objects, commands, map);
}

const cluster::VmReach* Evaluation::targets_of(std::string_view vm) const {
    const auto* found = find_by_vmi(reach().vms, vm);
    return found != nullptr && fleet::is_settled(*found, target_input()) ? found : nullptr;
}

const cluster::VmProtection* Evaluation::protection_of(std::string_view vm) const {
    return find_by_vmi(protection().vms, vm);
}

}  // namespace scout::check
