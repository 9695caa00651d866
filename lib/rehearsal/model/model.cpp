// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/model.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "cluster/guard/by_name.h"
#include "cluster/guard/guard.h"
#include "cluster/history/forecasts.h"
#include "cluster/model/find_vmi.h"
#include "cluster/placement/pending_vmi.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/placement/vm_search.h"
#include "cluster/platform/operators.h"
#include "cluster/policy/migration_numbers.h"
#include "migration/scheduler/node_marks.h"
#include "rehearsal/ignored_budgets.h"
#include "rehearsal/model/blockers.h"
#include "rehearsal/model/disk_copies.h"
#include "rehearsal/model/vm_stops.h"

namespace scout::rehearsal {
namespace {

Role role_of(const cluster::ScheduledPod& object) {
    const bool handler = object.pod.labels.find("kubevirt.io") == "virt-handler";
    if (handler || object.controller == "DaemonSet" || object.controller == "Node") {
        return Role::stays;
    }
    const auto comeback = cluster::comeback_of(object);
    if (comeback == cluster::Comeback::same_node) {
        return Role::vanishes;
    }
    const bool replaced = !object.launcher && !object.pod.deleting &&
                          (!object.controller.empty() || comeback == cluster::Comeback::any_node);
    // A pending pod may get a node at any time.
    return replaced || (object.pod.node.empty() && !object.pod.deleting) ? Role::rescheduled
                                                                         : Role::vanishes;
}

/// The budget with which older KubeVirt versions protect one VM.
bool protects_one_vm(const cluster::DisruptionBudget& budget) {
    return budget.meta.name.starts_with("kubevirt-") && budget.pods &&
           budget.pods->labels.contains("kubevirt.io/created-by");
}

void take_strategy(const kube::KubeVirt* kubevirt, const Procedure& procedure, Workload& vm) {
    vm.in_drain = procedure.is_own_drain && !cluster::is_guest_cluster_node(*vm.vmi)
                      ? cluster::InDrain::moved
                      : cluster::in_drain(*vm.vmi, kubevirt);
    vm.strategy = to_string(cluster::eviction_strategy(*vm.vmi, kubevirt));
    if (vm.in_drain == cluster::InDrain::unknown) {
        vm.doubts.emplace_back("its eviction strategy is not known without the KubeVirt object");
    }
}

void take_forecast(const cluster::Forecast& forecast, Workload& vm) {
    vm.seconds = forecast.converges ? forecast.seconds : forecast.range.min_seconds;
    vm.converges = forecast.converges;
    vm.times_out = !forecast.converges && forecast.certain;
    if (!forecast.converges) {
        vm.doubts.emplace_back("its migration is not expected to finish before it times out");
    }
}

/// The VMI's status shows a migration only after the target pod is ready.
bool is_migrating(const cluster::ObjectIndex& index, const kube::Vmi& vmi) {
    return (vmi.migration && !vmi.migration->completed) ||
           !std::ranges::all_of(index.migrations_of(vmi), &kube::Migration::is_final);
}

/// Whether its migration has no target pod yet, as during KubeVirt's back-off.
bool is_migration_pending(const cluster::ObjectIndex& index, const kube::Vmi& vmi) {
    return !(vmi.migration && !vmi.migration->completed) &&
           std::ranges::none_of(index.migrations_of(vmi), [](const auto* move) {
               return cluster::takes_place(move->phase.view());
           });
}

/// The completion timeout for the memory and the disks. What outlasts it may hang, in any mode.
std::chrono::seconds longest_routine_transfer(const kube::Vmi& vmi,
                                              const kube::MigrationState& state) {
    constexpr std::chrono::seconds most = std::chrono::hours{2};
    const auto limit = migration::completion_limit(
        cluster::settings_of(state.settings.value_or(kube::MigrationSettings{})),
        cluster::memory_of(vmi) + cluster::copied_disks(vmi).counted);
    return limit.count() > 0 ? std::min(limit, most) : most;
}

/// Whether the VM's migration is within the usual time for its phase, and its target accepts it.
bool has_routine_migration(const cluster::ObjectIndex& index, const Workload& vm) {
    const bool has_target = vm.moving_to != no_node;
    if (!vm.obstacles.empty() || !vm.doubts.empty() ||
        (has_target && (!vm.target_pod || vm.fits->front()[vm.moving_to] != Fit::can))) {
        return false;
    }
    if (const auto& state = vm.vmi->migration; state && !state->completed) {
        if (!has_target || state->failed || state->abort_requested) {
            return false;
        }
        if (const auto start = state->start) {
            return index.objects().moment - *start <= longest_routine_transfer(*vm.vmi, *state);
        }
    }
    const auto begun = index.objects().moment - std::chrono::minutes{has_target ? 5 : 1};
    return std::ranges::all_of(index.migrations_of(*vm.vmi), [begun](const auto* each) {
        return each->is_final() || (!each->deletion && each->creation > begun);
    });
}

auto manual_vms(const cluster::SchedulingObjects& objects) {
    std::set<std::pair<std::string_view, std::string_view>> out;
    for (const auto& vm : objects.manual_vms) {
        out.emplace(vm.meta.space.view(), vm.meta.name);
    }
    return out;
}

/// The VMI of a pending copy names the new claims already.
bool names_unshared_claim(const cluster::ObjectIndex& index, const kube::Vmi& vmi) {
    const auto* spec = index.wishes_of(vmi);
    return spec != nullptr &&
           std::ranges::any_of(spec->pod.claims, [&index, &vmi](const std::string& name) {
               const auto* found = cluster::guarding::named(index.objects().scheduling->claims,
                                                            vmi.meta.space.view(), name);
               return found != nullptr && !found->claim.shared;
           });
}

void drop_old_claims(const cluster::DiskPlan* plan, scheduling::Pod& target) {
    if (plan != nullptr) {
        for (const auto& disk : plan->disks) {
            std::erase(target.claims, disk.swap.old_claim);
        }
    }
}

void doubt_volumes(const cluster::SchedulingView& view, Workload& vm) {
    const auto& all = view.cluster();
    if (!vm.next->claims.empty() && (!all.claims || !all.volumes)) {
        vm.doubts.emplace_back("its claims or their volumes are missing from the input");
    }
}

std::map<std::pair<std::string, std::size_t>, std::size_t> launchers_by_name_and_node(
    const std::vector<Workload>& workloads) {
    std::map<std::pair<std::string, std::size_t>, std::size_t> pods;
    for (std::size_t i = 0; i < workloads.size(); ++i) {
        if (workloads[i].object == nullptr || workloads[i].object->launcher) {
            pods.try_emplace({workloads[i].name, workloads[i].home}, i);
        }
    }
    return pods;
}

}  // namespace

Model::Model(const cluster::Objects& objects, Arrival arrival,
             const std::optional<migration::Profile>& after, const migration::CpuMap* map,
             Procedure procedure)
    : view_(objects),
      arrival_(arrival),
      procedure_(std::move(procedure)),
      is_provider_down_(is_guest_provider_down(*objects.scheduling)),
      fits_(view_, after, map, procedure_),
      failures_(objects),
      obstacles_(objects, &view_.index()),
      guard_(objects, map) {
    for (std::size_t i = 0; i < node_count(); ++i) {
        nodes_.emplace(node_name(i), i);
    }
    if (procedure_.disks.move) {
        disk_planner_.emplace(objects, map);
    }
    add_pods();
    add_vms();
    add_targets();
    add_restarts();
    if (arrival_ == Arrival::migration) {
        add_budgets();  // The loss of a node evicts nothing.
    }
}

std::size_t Model::node_index(std::string_view name) const {
    const auto found = nodes_.find(name);
    return found == nodes_.end() ? no_node : found->second;
}

void Model::add_pods() {
    std::map<std::pair<std::string_view, std::string_view>, const cluster::ScheduledPod*> read;
    for (const auto& object : objects().scheduling->pods) {
        if (!object.final) {
            read.try_emplace({object.pod.space, object.pod.name}, &object);
        }
    }
    // The pod of a pending VMI only makes its claims bind. KubeVirt creates it again.
    std::set<std::string_view> pending;
    for (const auto& vmi : objects().vmis) {
        if (vmi.phase == "Pending" && !vmi.meta.uid.empty()) {
            pending.insert(vmi.meta.uid);
        }
    }
    workloads_.reserve(cluster().pods.size());
    for (const auto& each : cluster().pods) {
        const auto& pod = *each;
        Workload one{.name = fmt::format("{}/{}", pod.space, pod.name),
                     .home = node_index(pod.node),
                     .pod = &pod,
                     .next = &pod};
        const auto found = read.find({pod.space, pod.name});
        if (found != read.end() && found->second->pod.labels == pod.labels) {
            one.object = found->second;
            one.preferences = &one.object->preferences;
            one.role = procedure_.skips_drain || is_left_to_machine(procedure_, pod.labels)
                           ? Role::stays
                           : role_of(*one.object);
            one.is_routine =
                pending.contains(pod.labels.find("kubevirt.io/created-by").value_or(""));
            one.returns = cluster::comeback_of(*one.object) == cluster::Comeback::same_node;
        }
        if (one.role == Role::rescheduled) {
            one.fits = &fits_.fits({.pod = &pod});
        }
        if (one.home != no_node || pod.node.empty()) {
            workloads_.push_back(std::move(one));
        }
    }
}

void Model::add_vms() {
    const auto pods = launchers_by_name_and_node(workloads_);
    cluster::VmNeighbours neighbours;
    for (const auto& pod : objects().launchers) {
        neighbours.add(pod);
    }
    const auto manual = manual_vms(*objects().scheduling);
    for (const auto& vmi : objects().vmis) {
        if (!cluster::is_running(vmi)) {
            continue;
        }
        const auto name = cluster::full_name(vmi.meta);
        const auto* launcher = neighbours.of(vmi).launcher;
        const auto home = node_index(vmi.node.view());
        const auto found =
            pods.find({launcher == nullptr ? name : cluster::full_name(launcher->meta), home});
        auto& vm = found == pods.end() ? workloads_.emplace_back() : workloads_[found->second];
        vm.name = name;
        vm.role = Role::vm;
        vm.home = home;
        vm.vmi = &vmi;
        vm.launcher = launcher;
        if (arrival_ == Arrival::migration) {
            take_strategy(view_.index().kubevirt(), procedure_, vm);
        }
        vm.restarts = vmi.controlled && !manual.contains({vmi.meta.space.view(), vmi.meta.name});
        add_obstacles(vm);
        if (arrival_ == Arrival::migration) {
            add_disks_and_forecast(vm);
            apply_platform(procedure_, procedure_.stops_vms() && has_pinning_affinity(*this, vm),
                           vm);
        }
        render(vm);
    }
}

void Model::add_disks_and_forecast(Workload& vm) {
    if (std::ranges::any_of(vm.vmi->copied_disks, &kube::CopiedDisk::claimed)) {
        vm.pending_copy = static_cast<std::int64_t>(cluster::copied_disks(*vm.vmi).counted);
        vm.stays_local = names_unshared_claim(view_.index(), *vm.vmi);
    } else if (disk_planner_ && cluster::has_disks_to_move(*vm.vmi)) {
        auto& plan =
            disk_plans_.emplace_back(disk_planner_->plan(vm.name, procedure_.disks.storage_class));
        if (const auto copy = forecast(vm, plan.bytes());
            !copy.converges && plan.verdict() == migration::Verdict::can) {
            plan.refuse("will-not-converge", "the copy is expected to time out: " + copy.evidence,
                        "raise the VM's completionTimeoutPerGiB or bandwidthPerMigration");
        }
        apply_disk_plan(plan, vm);
    }
    take_forecast(forecast(vm, vm.disks == nullptr ? 0 : vm.disks->bytes()), vm);
}

std::vector<std::ptrdiff_t> Model::local_disk_bytes() const {
    std::vector<std::ptrdiff_t> out(node_count());
    for (const auto& vm : workloads_) {
        if (vm.disks != nullptr && vm.home != no_node && vm.stays_local) {
            out[vm.home] += vm.disks->bytes();
        }
    }
    return out;
}

cluster::Forecast Model::forecast(const Workload& vm,
                                  std::optional<std::int64_t> disk_bytes) const {
    return forecasts().of(*vm.vmi,
                          vm.pending_copy ? 0 : static_cast<std::uint64_t>(disk_bytes.value_or(0)));
}

/// A new start has other selectors and requests than a migration, so it is a workload of its own.
void Model::add_restarts() {
    for (std::size_t i = 0, count = workloads_.size(); i < count; ++i) {
        auto& vm = workloads_[i];
        if (!vm.restarts || vm.migrates() || vm.home == no_node) {
            continue;
        }
        Workload again{.name = vm.name,
                       .role = Role::vm,
                       .vmi = vm.vmi,
                       .launcher = vm.launcher,
                       .in_drain = vm.in_drain,
                       .stop_cause = vm.stop_cause,
                       .origin = vm.home};
        render(again);
        vm.restart = workloads_.size();
        workloads_.push_back(std::move(again));
    }
}

/// Finds where the VMs that are migrating go.
void Model::add_targets() {
    std::unordered_map<std::string_view, Workload*> moving;  // by the VMI's UID
    for (auto& vm : workloads_) {
        if (vm.vmi != nullptr && is_migrating(view_.index(), *vm.vmi)) {
            const auto& state = vm.vmi->migration;
            vm.moving_to =
                state && !state->completed ? node_index(state->target_node.view()) : no_node;
            moving.emplace(vm.vmi->meta.uid, &vm);
        }
    }
    for (std::size_t i = 0; i < workloads_.size(); ++i) {
        const auto& pod = *workloads_[i].pod;
        const auto owner = pod.labels.find("kubevirt.io/created-by");
        const auto vm = owner ? moving.find(*owner) : moving.end();
        if (vm != moving.end() && workloads_[i].role != Role::vm &&
            cluster::is_target_of(pod, *vm->second->vmi, view_.index())) {
            vm->second->moving_to = workloads_[i].home;
            vm->second->target_pod = i;
        }
    }
    for (const auto& [uid, vm] : moving) {
        vm->is_routine = vm->is_migrating && has_routine_migration(view_.index(), *vm);
        if (const auto pod = vm->target_pod) {
            workloads_[*pod].is_routine = vm->is_routine;
            // Without a node, the pod would take capacity in addition to its VM.
            if (vm->moving_to == no_node && (vm->is_routine || arrival_ == Arrival::restart)) {
                workloads_[*pod].role = Role::vanishes;
            }
        }
    }
}

void Model::add_budgets() {
    const auto& all = objects().scheduling->budgets;
    std::unordered_multimap<std::string_view, std::size_t> by_namespace;
    for (std::size_t i = 0; i < all.size(); ++i) {
        if (!protects_one_vm(all[i]) && !is_ignored(procedure().ignored_budgets, all[i])) {
            by_namespace.emplace(all[i].meta.space.view(), i);
        }
    }
    for (auto& one : workloads_) {
        // A launcher whose VM has migrated or was stopped ends without an eviction.
        if (one.role == Role::stays || one.migrates() || one.pod->deleting ||
            !one.stop_cause.empty()) {
            continue;
        }
        for (auto [each, end] = by_namespace.equal_range(one.pod->space); each != end; ++each) {
            const auto& selector = all[each->second].pods;
            if (selector && scheduling::matches(*selector, one.pod->labels)) {
                one.budgets.push_back(each->second);
            }
        }
        std::ranges::sort(one.budgets);
    }
}

Guest Model::guest_of(const Workload& vm) const {
    Guest guest{.demand = fits_.demand_of(vm), .home = vm.home};
    guest.running = cluster::running_cpu_of(objects(), *vm.vmi);
    guest.failures =
        failures_.against(*vm.vmi, guest.running == nullptr ? guest.demand->cpu : *guest.running);
    return guest;
}

void Model::render(Workload& vm) {
    const bool migrates = is_migration(vm);
    auto guest = migrates ? guest_of(vm) : Guest{};
    // These hold for every node, so the scheduler's choice of a node does not matter.
    for (auto* doubt : {&guest.failures.repeated, &guest.failures.refused}) {
        if (!doubt->empty()) {
            vm.doubts.push_back(std::exchange(*doubt, {}));
        }
    }
    guest.failures.timeout.clear();  // take_forecast() has this doubt.
    auto target = migrates ? cluster::render_target(view_.index(), *vm.vmi, vm.launcher,
                                                    guest.demand->selectors,
                                                    guest.demand->node_selector, cluster())
                           : cluster::render_restart(view_, *vm.vmi);
    vm.may_need_less = target.least != target.pod.requests || !target.perhaps_tolerated.empty() ||
                       !target.perhaps_asked.empty();
    cluster::require_labels(target.pod, std::move(target.also_asked));
    cluster::require_labels(target.pod, std::move(target.perhaps_asked));
    std::string selector;
    scheduling::add_to_shape(selector, target.pod.node_selector);
    target.pod.node_selector =
        selectors_.try_emplace(std::move(selector), target.pod.node_selector).first->second;
    std::ranges::move(target.open, std::back_inserter(vm.doubts));
    // render_target() has this doubt itself. missing_input() reports absent pods or capacities.
    if (!migrates && target.pod.requests.empty() && !objects().scheduling->pods.empty() &&
        view_.index().knows_room()) {
        vm.doubts.emplace_back("its resource requests are not known");
    }
    drop_old_claims(vm.disks, target.pod);
    vm.next = &rendered_.emplace_back(std::move(target.pod));
    vm.pod = vm.pod == nullptr ? vm.next : vm.pod;
    vm.fits = &fits_.fits({.pod = vm.next,
                           .vmi = vm.vmi,
                           .launcher = vm.launcher,
                           .guest = migrates ? &guest : nullptr});
    if (const auto* wishes = view_.index().wishes_of(*vm.vmi)) {
        vm.preferences = &wishes->preferences;
    }
    doubt_volumes(view_, vm);
}

void Model::add_obstacles(Workload& vm) const {
    const auto block = [&vm](std::string text, std::string_view fix) {
        vm.obstacles.push_back(std::move(text));
        vm.fix = vm.fix.empty() ? std::string{fix} : vm.fix;
    };
    using Effect = cluster::Obstacle::Effect;
    const bool migrates = arrival_ == Arrival::migration;
    for (auto& each :
         migrates ? obstacles_.of(*vm.vmi, vm.launcher, true) : obstacles_.of_start(*vm.vmi)) {
        if (each.effect == Effect::blocks && migrates) {
            vm.obstacle_names.emplace_back(each.key.empty() ? each.code : each.key);
            block(std::move(each.text), each.fix.empty() ? "resolve this condition" : each.fix);
        } else if (each.effect != Effect::note) {
            vm.doubts.push_back(std::move(each.text));
        } else if (each.code == "quota-raised") {
            vm.needs_raised_quota = true;
        }
    }
    const bool under_way = migrates && is_migrating(view_.index(), *vm.vmi);
    if (vm.in_drain == cluster::InDrain::awaited && under_way) {
        vm.in_drain = cluster::InDrain::moved;  // The other controller has started its migration.
    } else if (vm.in_drain == cluster::InDrain::awaited &&
               (is_provider_down_ || !leave_to_cluster_api(procedure_, vm))) {
        block(
            "its eviction strategy is External: the drain waits for another controller",
            "set its evictionStrategy to LiveMigrate, or have that controller migrate or stop it");
        if (is_provider_down_ && cluster::is_guest_cluster_node(*vm.vmi)) {
            vm.obstacles.back() += ", and Cluster API's provider for KubeVirt has no ready pod";
        }
    }
    if (under_way) {
        vm.is_migrating = true;
        vm.is_pending = is_migration_pending(view_.index(), *vm.vmi);
        vm.may_need_less = true;
    }
}

std::vector<migration::Comparison> Model::answers(const Workload& workload, bool drained) const {
    const bool migrates = is_migration(workload);
    const auto guest = migrates ? guest_of(workload) : Guest{};
    return fits_.answers({.pod = workload.next,
                          .vmi = workload.vmi,
                          .launcher = workload.launcher,
                          .guest = migrates ? &guest : nullptr},
                         drained);
}

std::vector<std::string> Model::missing_input() const {
    std::vector<std::string> out;
    const auto& read = *objects().scheduling;
    if (read.pods.empty() || !read.all_pods) {
        out.emplace_back("the input does not have the cluster's pods");
    }
    if (!view_.index().knows_room()) {
        out.emplace_back("no node reports its allocatable resources");
    }
    for (const auto& node : read.with_unread_pods) {
        out.push_back(fmt::format("a pod on {} cannot be read", node));
    }
    if (objects().vmis.empty() && !objects().launchers.empty()) {
        out.emplace_back("the input has launcher pods but no VMIs");
    }
    for (const auto& vmi : objects().vmis) {
        if (vmi.phase == "Running" && vmi.node.empty()) {
            out.push_back(
                fmt::format("the running VMI {} names no node", cluster::full_name(vmi.meta)));
        }
    }
    return out;
}

bool Model::selects(const scheduling::PodTerm& term, const scheduling::Pod& owner,
                    const scheduling::Pod& other) const {
    if (!term.pods || !scheduling::matches(*term.pods, other.labels)) {
        return false;
    }
    if (!term.space_labels) {
        return term.spaces.empty() ? owner.space == other.space
                                   : std::ranges::count(term.spaces, other.space) > 0;
    }
    const auto& spaces = cluster().spaces;
    return std::ranges::count(term.spaces, other.space) > 0 || !spaces ||
           !spaces->contains(other.space) ||
           scheduling::matches(*term.space_labels, spaces->at(other.space));
}

}  // namespace scout::rehearsal
