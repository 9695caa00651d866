// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/protection_count.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include <spdlog/spdlog.h>

#include "aggregator/runtime/cached_forecasts.h"
#include "aggregator/runtime/kubevirts.h"
#include "aggregator/runtime/policies.h"
#include "base/logging.h"
#include "check/check.h"
#include "check/evaluation.h"
#include "cluster/model/find_vmi.h"
#include "fleet/pressure_status.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds count_poll_interval = 1s;
constexpr std::chrono::milliseconds work_limit = 60s;
/// Of the time that a count takes; so it takes half a percent of a core.
constexpr int pause_factor = 200;

struct MomentCounts {
    ProtectionCount::Counts verdicts{};
    ProtectionCount::FindingCounts findings;
};

/// The objects of one moment, for the pool.
struct Moment {
    template <class T>
    using Pointers = std::vector<std::shared_ptr<const T>>;

    Moment(const ClusterObjects& objects, const Registry* registry, WallTime time)
        : now(time),
          has_migrations(objects.migrations.readable()),
          kubevirts(kubevirts_of(objects.kubevirts)),
          config(objects.configs.find({}, kube::ScoutConfig::name_in_force)),
          plugin(objects.plugins.find({}, cluster::hook_plugin_name)) {
        take(objects.vmis, vmis);
        take(objects.launchers, launchers);
        if (objects.components.readable()) {
            take(objects.components, components);
        }
        take(objects.namespaces, namespaces);
        take(objects.nodes, nodes);
        take(objects.migrations, migrations);
        take(objects.policies, policy_objects);
        policies = lasting_policies_of(objects.policies);
        if (registry != nullptr) {
            take_kubelets(*registry);
        }
    }
    void take_kubelets(const Registry& registry) {
        for (const auto& [name, node] : registry.nodes()) {
            const auto* const told = node.pressure.report.get();
            if (told != nullptr && told->graces && node.freshness == Freshness::fresh) {
                kubelets.emplace(name, *told->graces);
            }
        }
    }

    template <class T>
    static void take(const kube::Informer<T>& informer, Pointers<T>& out) {
        out.reserve(informer.size());
        informer.each([&out](const auto& object) { out.push_back(object); });
    }

    [[nodiscard]] MomentCounts count() const;
    [[nodiscard]] cluster::Objects settings() const;
    [[nodiscard]] ProtectionCount::FindingCounts count_findings(
        cluster::Objects objects, fleet::ProtectionListing protection) const;

    WallTime now;
    bool has_migrations;
    std::vector<kube::KubeVirt> kubevirts;
    std::shared_ptr<const kube::ScoutConfig> config;
    std::shared_ptr<const kube::Plugin> plugin;
    std::vector<migration::MigrationPolicy> policies;
    Pointers<kube::Vmi> vmis;
    Pointers<kube::LauncherPod> launchers;
    Pointers<kube::ComponentPod> components;
    Pointers<kube::LabelledObject> namespaces;
    Pointers<kube::Node> nodes;
    Pointers<kube::Migration> migrations;
    Pointers<kube::MigrationPolicy> policy_objects;
    cluster::KubeletWords kubelets;
};

/// The objects that are few enough to copy.
cluster::Objects Moment::settings() const {
    cluster::Objects objects;
    objects.moment = now;
    objects.kubevirts = kubevirts;
    if (config != nullptr) {
        objects.configs.push_back(*config);
    }
    objects.policies.reserve(policy_objects.size());
    for (const auto& policy : policy_objects) {
        objects.policies.push_back(*policy);
    }
    objects.namespaces.reserve(namespaces.size());
    for (const auto& each : namespaces) {
        objects.namespaces.push_back(*each);
    }
    return objects;
}

ProtectionCount::FindingCounts Moment::count_findings(cluster::Objects objects,
                                                      fleet::ProtectionListing protection) const {
    using check::Code;
    check::Sources sources{.use = check::Use::counts};
    sources.dump.objects = std::move(objects);
    sources.dump.moment = now;
    fleet::PressureListing pressure;
    pressure.nodes.reserve(nodes.size());
    for (const auto& node : nodes) {
        pressure.nodes.push_back(fleet::pressure_node(*node));
    }
    ProtectionCount::FindingCounts counts{{Code::node_under_pressure, 0},
                                          {Code::protection_off, 0},
                                          {Code::vm_unprotected, 0},
                                          {Code::policy_ineffective, 0}};
    const check::Evaluation input(
        std::move(sources), {.pressure = std::move(pressure), .protection = std::move(protection)});
    const auto report = check::examine(input, {.with_details = false});
    for (auto& [code, count] : counts) {
        count = check::count_subjects(report, code);
    }
    return counts;
}

MomentCounts Moment::count() const {
    const auto objects = settings();
    const auto forecasts = cached_forecasts(objects, vmis, migrations);
    const auto* const kubevirt = cluster::kubevirt_in_force(kubevirts);
    const cluster::ProtectionRules rules(kubevirt, config.get(), plugin.get(), policies, true,
                                         &forecasts);
    cluster::VmNeighbours neighbours(&kubelets, {kubevirt, cluster::PodList::complete});
    for (const auto& vmi : vmis) {
        neighbours.add(*vmi);
    }
    for (const auto& pod : launchers) {
        neighbours.add(*pod);
    }
    for (const auto& pod : components) {
        neighbours.add(*pod);
    }
    for (const auto& space : namespaces) {
        neighbours.add(*space);
    }
    for (const auto& node : nodes) {
        neighbours.add(*node);
    }
    ProtectionCount::Counts counts{};
    std::size_t failing = 0;
    fleet::ProtectionListing protection;
    protection.vms.reserve(vmis.size());
    for (const auto& vmi : vmis) {
        if (cluster::is_running(*vmi)) {
            const auto& vm = protection.vms.emplace_back(rules.judge(*vmi, neighbours.of(*vmi)));
            ++counts.at(static_cast<std::size_t>(vm.answer.verdict));
            failing += forecasts.history().failures(vmi->meta).will_recur() ? 1U : 0U;
        }
    }
    auto findings = count_findings(objects, std::move(protection));
    if (has_migrations) {
        findings.emplace(check::Code::migration_failing, failing);
    }
    return {.verdicts = counts, .findings = std::move(findings)};
}

}  // namespace

ProtectionCount::ProtectionCount(const asio::any_io_executor& loop, ClusterObjects& objects,
                                 std::function<bool()> leads, BlockingPool& pool,
                                 const Clock& clock)
    : objects_(objects), leads_(std::move(leads)), pool_(pool), clock_(clock), alarm_(loop) {
    const auto mark = [this](auto& informer) {
        informer.on_change([this](const auto& /*change*/) { changed_ = true; });
    };
    mark(objects.vmis);
    mark(objects.launchers);
    mark(objects.components);
    mark(objects.migrations);
    mark(objects.namespaces);
    mark(objects.nodes);
    mark(objects.policies);
    mark(objects.plugins);
    mark(objects.configs);
    mark(objects.kubevirts);
}

void ProtectionCount::hear(const Registry& registry) {
    registry_ = &registry;
}

/// A kind that has not been read would make a wrong count.
bool ProtectionCount::may_count() const {
    const bool plugins = objects_.plugins.readable() ||
                         objects_.plugins.reflector().state() == kube::ReflectorState::absent;
    return leads_() && objects_.vmis.readable() && objects_.launchers.readable() &&
           objects_.namespaces.readable() && objects_.nodes.readable() &&
           objects_.policies.readable() && objects_.configs.readable() &&
           objects_.kubevirts.readable() && plugins;
}

Task<> ProtectionCount::run() {
    for (;;) {
        co_await turn();
        const bool goes_on = co_await alarm_.wait(count_poll_interval);
        if (!goes_on) {
            co_return;
        }
    }
}

Task<> ProtectionCount::turn() {
    if (!may_count()) {
        counts_.reset();
        findings_.clear();
        changed_ = true;
        co_return;
    }
    const auto began = clock_.steady();
    if (!changed_ || (not_before_ && began < *not_before_)) {
        co_return;
    }
    changed_ = false;
    auto moment = std::make_shared<const Moment>(objects_, registry_, clock_.wall());
    auto work = [moment]() -> Result<MomentCounts> { return moment->count(); };
    moment.reset();
    const auto counted = co_await offload(pool_, work_limit, std::move(work));
    const auto ended = clock_.steady();
    not_before_ =
        ended + std::max<SteadyTime::duration>(count_every, (ended - began) * pause_factor);
    if (counted) {
        counts_ = counted->verdicts;
        findings_ = counted->findings;
        co_return;
    }
    changed_ = true;
    if (counted.error().code != Errc::cancelled) {
        spdlog::warn("failed to count unprotected VMs; retrying reason={}",
                     log_value(counted.error().message));
    }
}

}  // namespace scout::aggregator
