// SPDX-License-Identifier: Apache-2.0
#include "rehearsal/model/node_fits.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "cluster/levels/same_cpu.h"
#include "cluster/model/node_profile.h"
#include "cluster/model/node_state.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/upgrade_answer.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/placement/vm_search.h"
#include "migration/scheduler/node_marks.h"

namespace scout::rehearsal {
namespace {

cluster::Objects only_nodes(const cluster::Objects& all) {
    return {.nodes = all.nodes,
            .kubevirts = all.kubevirts,
            .vmis = {},
            .migrations = {},
            .launchers = {},
            .profiles = all.profiles,
            .configs = all.configs};
}

/// Local volumes select their node by a label whose value is its name.
SharedMap labels_of_replacement(const kube::Node& node) {
    const auto hostname = node.labels.find("kubernetes.io/hostname");
    auto out = node.labels;
    for (const auto& [key, value] : node.labels) {
        if (value.view() == node.meta.name || value.view() == hostname) {
            out = out.with({{key.view(), replacement_name(node.meta.name)}});
        }
    }
    return out;
}

cluster::Objects drained_nodes(const cluster::Objects& all,
                               const std::optional<migration::Profile>& after,
                               const migration::CpuMap* map, const Procedure& procedure) {
    auto out = only_nodes(all);
    const auto name = after ? cluster::profile_name(*after) : std::string{};
    if (after && cluster::find_profile(out, name) == nullptr) {
        auto& object = out.profiles.emplace_back();
        object.meta.name = name;
        object.profile = *after;
        std::ranges::sort(out.profiles, {}, [](const auto& each) { return each.meta.name; });
    }
    for (auto& node : out.nodes) {
        node.unschedulable = false;
        std::erase_if(node.taints, [&procedure](const auto& taint) {
            return taint.key == "node.kubernetes.io/unschedulable" ||
                   taint.key == procedure.platform->waiting_taint ||
                   // Harvester's post-drain job removes this one.
                   (procedure.stops_vms() && taint.key == "kubevirt.io/drain");
        });
        if (procedure.surge > 0) {
            node.labels = labels_of_replacement(node);
        }
        if (after && cluster::is_of_kubevirt(node)) {
            node.labels = SharedMap{cluster::labels_with_profile(node, *after, map)};
            node.annotations = SharedMap{{cluster::profile_annotation, std::string_view{name}}};
        }
    }
    return out;
}

scheduling::Cluster without_pods(const cluster::Objects& nodes, const cluster::Objects& all,
                                 bool are_new) {
    auto out = cluster::scheduling_cluster(all.scheduling, nodes.nodes, all.namespaces);
    out.pods.clear();
    for (auto& node : out.nodes) {
        node.attached.clear();
        if (are_new) {
            node.name = replacement_name(node.name);
        }
    }
    return out;
}

/// The pod without what State checks. Model has already resolved the doubts of its rendering.
cluster::RenderedTarget alone(const cluster::SchedulingView& view, const Arriving& arriving) {
    cluster::RenderedTarget out;
    auto& pod = out.pod = *arriving.pod;
    pod.requests.clear();
    pod.ports.clear();
    pod.affinity.clear();
    pod.anti_affinity.clear();
    pod.spread.clear();
    out.amounts_known = view.index().pod_of(arriving.launcher) != nullptr;
    if (arriving.guest != nullptr) {
        out.own_terms = pod.node_terms;
    }
    return out;
}

cluster::NodeRules rules_for(const cluster::SchedulingView& view, const Arriving& arriving,
                             const cluster::RenderedTarget& target,
                             const scheduling::PodFilters& filters) {
    using cluster::Case;
    const auto* guest = arriving.guest;
    const auto starts = arriving.vmi == nullptr ? Case::other_pod : Case::first_start;
    return cluster::NodeRules(
        {.situation = guest == nullptr ? starts : Case::migration,
         .vmi = arriving.vmi,
         .priority = arriving.launcher == nullptr ? 0 : arriving.launcher->priority,
         .selectors = guest == nullptr ? nullptr : &guest->demand->selectors,
         .failures = guest == nullptr ? nullptr : &guest->failures,
         .view = &view,
         .target = &target,
         .filters = &filters});
}

std::shared_ptr<const GuestDemand> make_demand(const cluster::Objects& objects, const Workload& vm,
                                               const migration::CpuMap* map) {
    auto out = std::make_shared<GuestDemand>();
    out->vm = cluster::moving_vm(objects, *vm.vmi, vm.launcher,
                                 vm.home == no_node ? nullptr : &objects.nodes[vm.home]);
    out->selectors = migration::target_pod(out->vm);
    out->node_selector = SharedMap{migration::selectors_of(out->selectors)};
    out->cpu = migration::assumed_guest(out->vm, out->selectors, map);
    return out;
}

/// Whether the demand names the VM's node, or reads a label that the node's class does not cover.
bool depends_on_own_node(const migration::MovingVm& vm) {
    const auto is_foreign = [](const auto& each) {
        const auto& key = each.first;
        return !key.starts_with(migration::label::cpu_feature) &&
               !key.starts_with(migration::label::known_model) && migration::is_cpu_selector(key);
    };
    return vm.pod ? std::ranges::any_of(*vm.pod, is_foreign) : vm.moved;
}

Fit fit_of(const migration::Comparison& answer) {
    if (answer.verdict != migration::Verdict::cannot) {
        return answer.verdict == migration::Verdict::can ? Fit::can : Fit::unknown;
    }
    const bool may_be_chosen =
        answer.gate != migration::Verdict::cannot || cluster::fails_there(answer);
    return may_be_chosen ? Fit::fails : Fit::no;
}

}  // namespace

void add_findings(scheduling::Findings findings, migration::Comparison& answer) {
    for (auto& finding : findings) {
        (finding.verdict == migration::Verdict::cannot ? migration::refuse : migration::leave_open)(
            answer, std::move(finding.reason));
    }
}

NodeFits::EmptyNodes::EmptyNodes(cluster::Objects of_nodes, const cluster::SchedulingView& view,
                                 const migration::CpuMap* map, bool are_new)
    : objects(std::move(of_nodes)),
      cluster(without_pods(objects, view.objects(), are_new)),
      filters(cluster),
      classes(objects, map,
              std::ranges::any_of(view.objects().vmis,
                                  [](const auto& vmi) { return vmi.tsc_hz.has_value(); })
                  ? scout::cluster::TscLabels::told_apart
                  : scout::cluster::TscLabels::ignored) {}

NodeFits::NodeFits(const cluster::SchedulingView& view,
                   const std::optional<migration::Profile>& after, const migration::CpuMap* map,
                   const Procedure& procedure)
    : view_(view), map_(map) {
    nodes_.emplace_back(only_nodes(view.objects()), view, map, false);
    if (auto drained = drained_nodes(view.objects(), after, map, procedure);
        drained.nodes != view.objects().nodes) {
        nodes_.emplace_back(std::move(drained), view, map, procedure.surge > 0);
    }
    has_emulation_ = std::ranges::any_of(nodes_.back().objects.profiles, [](const auto& each) {
        return each.profile.virt_type == "qemu";
    });
}

const scheduling::Node& NodeFits::node(std::size_t at, bool drained) const {
    return nodes(drained).cluster.nodes[at];
}

std::shared_ptr<const GuestDemand> NodeFits::demand_of(const Workload& vm) const {
    constexpr std::size_t max_per_class = 32;
    constexpr std::size_t max_classes = 64;
    auto key = cluster::moving_vm(view_.objects(), *vm.vmi, vm.launcher, nullptr);
    if (vm.home == no_node || depends_on_own_node(key)) {
        return make_demand(view_.objects(), vm, map_);
    }
    key.node.clear();
    if (demands_.size() > max_classes) {
        demands_.clear();
    }
    auto& known = demands_[nodes(false).classes.class_of(vm.home)];
    for (const auto& [other, demand] : known) {
        if (other == key) {
            return demand;
        }
    }
    if (known.size() == max_per_class) {
        known.pop_back();
    }
    return known.emplace_back(std::move(key), make_demand(view_.objects(), vm, map_)).second;
}

std::vector<migration::Comparison> NodeFits::answers(const Arriving& arriving, bool drained) const {
    constexpr auto can = migration::Verdict::can;
    const auto& all = nodes(drained);
    std::vector<migration::Comparison> out(all.cluster.nodes.size(),
                                           {.verdict = can, .gate = can, .truth = can});
    if (const auto* guest = arriving.guest) {
        cluster::CpuDemand demand(guest->demand->vm, all.classes, map_);
        if (guest->running != nullptr) {
            demand.use_running_cpu(*guest->running, map_);
        }
        for (std::size_t i = 0; i < out.size(); ++i) {
            out[i] = demand.answers[all.classes.class_of(i)];
        }
    }
    const auto target = alone(view_, arriving);
    const auto filters = all.filters.prepare(target.pod);
    const auto rules = rules_for(view_, arriving, target, filters);
    for (std::size_t i = 0; i < out.size(); ++i) {
        rules.check(
            {.index = i, .object = &all.objects.nodes[i], .scheduled = &all.cluster.nodes[i]},
            out[i]);
    }
    return out;
}

std::string NodeFits::shape(const Arriving& arriving) {
    const auto target = alone(view_, arriving);
    std::string out;
    for (const auto& all : nodes_) {
        const auto filters = all.filters.prepare(target.pod);
        const auto key =
            rules_for(view_, arriving, target, filters).key(all.objects.nodes, &all.cluster, false);
        scheduling::add_to_shape(out, key.shape);
        if (key.has_individual_nodes) {
            scheduling::add_to_shape(out, target.pod.space + "/" + target.pod.name);
        }
    }
    scheduling::add_to_shape(out, target.pod.node_selector);
    const auto* guest = arriving.guest;
    if (guest == nullptr) {
        return out;
    }
    for (const auto* cpu :
         {&guest->demand->cpu, guest->running == nullptr ? &guest->demand->cpu : guest->running}) {
        const auto index = std::ranges::find(cpus_, *cpu) - cpus_.begin();
        if (std::cmp_equal(index, cpus_.size())) {
            cpus_.push_back(*cpu);
        }
        out += fmt::format("{};", index);
        if (guest->home != no_node && (has_emulation_ || cpu->virt_type == "qemu" ||
                                       cpu->mode == migration::CpuMode::host_passthrough)) {
            const auto& classes = nodes(false).classes;
            scheduling::add_to_shape(
                out, cluster::cpu_identity(classes.stock_of(classes.class_of(guest->home))));
        }
    }
    const auto& stock = guest->demand->selectors.stock;
    return out + fmt::format("{};{}", stock.impossible.has_value(), stock.not_told.has_value());
}

const Fits& NodeFits::fits(const Arriving& arriving) {
    auto& known = by_shape_[shape(arriving)];
    if (known == nullptr) {
        Fits out;
        std::ranges::transform(answers(arriving, false), std::back_inserter(out[0]), fit_of);
        out[1] = out[0];
        if (nodes_.size() > 1) {
            std::ranges::transform(answers(arriving, true), out[1].begin(), fit_of);
        }
        known = &*distinct_.insert(std::move(out)).first;
    }
    return *known;
}

}  // namespace scout::rehearsal
