// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/vm_reach.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "cluster/model/find_vmi.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/target_conditions.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/placement/vm_search.h"

namespace scout::cluster {
namespace {

using migration::Verdict;

struct Guest {
    const kube::Vmi* vmi = nullptr;
    const kube::LauncherPod* launcher = nullptr;  ///< null: not known
    const kube::Node* node = nullptr;             ///< likewise
};

/// VMs that ask the same of CPUs: they are alike, and so are their nodes.
struct Sort {
    migration::MovingVm without_node;
    const migration::GuestCpu* running_cpu = nullptr;
    std::vector<Guest> guests;

    [[nodiscard]] bool holds(const migration::MovingVm& vm, const migration::GuestCpu* cpu) const {
        const bool same_cpu = cpu == running_cpu ||
                              (cpu != nullptr && running_cpu != nullptr && *cpu == *running_cpu);
        return same_cpu && vm == without_node;
    }
};
/// By the class of their nodes; none: it is not known.
using Sorts = std::map<std::optional<std::size_t>, std::vector<Sort>>;

using LaunchersByUid = std::unordered_multimap<std::string_view, const kube::LauncherPod*>;

/// As launcher_of(), without a scan.
const kube::LauncherPod* find_launcher(const Objects& objects, const LaunchersByUid& launchers,
                                       const kube::Vmi& vmi) {
    if (vmi.meta.uid.empty()) {
        return launcher_of(objects, vmi);
    }
    std::set<const kube::LauncherPod*> in_order;
    for (auto [each, end] = launchers.equal_range(vmi.meta.uid); each != end; ++each) {
        in_order.insert(each->second);
    }
    const kube::LauncherPod* found = nullptr;
    for (const auto* pod : in_order) {
        found = runs(*pod, vmi) ? preferred_launcher(found, *pod) : found;
    }
    return found;
}

Sorts sorts_of(const Objects& objects, const NodeClasses& classes, const VmSelector& selects) {
    std::unordered_map<std::string_view, std::size_t> nodes;
    for (std::size_t i = 0; i < objects.nodes.size(); ++i) {
        nodes.emplace(objects.nodes[i].meta.name, i);
    }
    LaunchersByUid launchers;
    for (const auto& pod : objects.launchers) {
        launchers.emplace(pod.vmi_uid, &pod);
    }
    Sorts out;
    for (const auto& vmi : objects.vmis) {
        if (vmi.phase != "Running" || (selects && !selects(full_name(vmi.meta)))) {
            continue;
        }
        Guest guest{.vmi = &vmi, .launcher = find_launcher(objects, launchers, vmi)};
        std::optional<std::size_t> node_class;
        if (const auto own = nodes.find(vmi.node.view()); own != nodes.end()) {
            guest.node = &objects.nodes[own->second];
            node_class = classes.class_of(own->second);
        }
        auto vm = moving_vm(objects, vmi, guest.launcher, nullptr);
        vm.node.clear();
        if (vm.pod) {
            vm.pod->erase(std::string{migration::hostname_label});  // not in the next target pod
        }
        auto& sorts = out[node_class];
        const auto* cpu = running_cpu_of(objects, vmi);
        auto sort = std::ranges::find_if(
            sorts, [&vm, cpu](const Sort& each) { return each.holds(vm, cpu); });
        if (sort == sorts.end()) {
            sort = sorts.insert(sort,
                                {.without_node = std::move(vm), .running_cpu = cpu, .guests = {}});
        }
        sort->guests.push_back(guest);
    }
    return out;
}

struct CountedNote {
    migration::Note note;
    std::size_t vms = 0;
};

/// Adds only the most common notes: those that name the claims of a VM are as many as the VMs.
void add_commonest(const std::map<std::string, CountedNote>& notes, ClusterReach& out) {
    constexpr std::size_t most = 5;
    std::vector<const CountedNote*> sorted;
    sorted.reserve(notes.size());
    for (const auto& each : notes) {
        sorted.push_back(&each.second);
    }
    std::ranges::stable_sort(sorted, std::greater{}, &CountedNote::vms);
    for (std::size_t i = 0; i < std::min(most, sorted.size()); ++i) {
        add_note(out, sorted[i]->note);
    }
    if (sorted.size() > most) {
        add_note(out, migration::NoteKind::assumption, "more-notes",
                 "and " + std::to_string(notes.size() - most) +
                     " more notes on unchecked constraints of other VMs: run 'scoutctl where VM' "
                     "for each");
    }
}

void count_outcomes(const std::vector<Outcome>& outcomes, std::size_t own_node, VmReach& reach) {
    reach.targets.resize(outcomes.size());
    auto refusal = reach.cannot.end();  // Most nodes refuse for the same reason as the one before.
    for (std::size_t i = 0; i < outcomes.size(); ++i) {
        if (i == own_node) {
            continue;
        }
        const auto [verdict, reason, gap] = outcomes[i];
        if (gap) {
            ++reach.gaps;
            ++reach.gaps_by_reason[reason];
        }
        if (verdict == Verdict::can) {
            reach.targets[i] = true;
            ++reach.can;
        } else if (verdict == Verdict::cannot) {
            if (refusal == reach.cannot.end() || refusal->first != reason) {
                refusal = reach.cannot.try_emplace(reason).first;
            }
            ++refusal->second;
        } else {
            ++reach.unknown;
        }
    }
}

void apply_to_reach(const std::vector<Obstacle>& obstacles, VmReach& reach) {
    const auto first = std::ranges::find(obstacles, Obstacle::Effect::blocks, &Obstacle::effect);
    if (first != obstacles.end()) {
        auto nodes = reach.can + reach.unknown;
        for (const auto& [reason, count] : reach.cannot) {
            nodes += count;
        }
        reach = {.vmi = reach.vmi, .node = reach.node};
        if (nodes > 0) {
            reach.cannot[first->reason_code] = nodes;
        }
    } else if (has_effect(obstacles, Obstacle::Effect::doubt)) {
        reach.unknown += std::exchange(reach.can, 0);
        reach.targets.assign(reach.targets.size(), false);
        reach.gaps = 0;  // A gap needs a stock gate that certainly passes.
        reach.gaps_by_reason.clear();
    }
}

/// The nodes with an adverse condition to which some VM can migrate.
std::vector<const kube::Node*> poor_targets(const Objects& objects, const ClusterReach& reach) {
    std::vector<const kube::Node*> out;
    for (std::size_t i = 0; i < objects.nodes.size(); ++i) {
        const auto is_target = [i](const VmReach& vm) {
            return i < vm.targets.size() && vm.targets[i];
        };
        if (!adverse_conditions(objects.nodes[i]).empty() &&
            std::ranges::any_of(reach.vms, is_target)) {
            out.push_back(&objects.nodes[i]);
        }
    }
    return out;
}

VmTargets targets_of(const std::string& vmi, const VmSearch& search,
                     const std::vector<Outcome>& outcomes, const std::vector<Obstacle>& obstacles,
                     bool with_text) {
    const auto add_line = [](std::string& text, const std::string& line) {
        text += (text.empty() ? "" : "\n") + line;
    };
    const bool is_blocked = has_effect(obstacles, Obstacle::Effect::blocks);
    VmTargets out{.vmi = vmi, .obstacles = {}, .nodes = {}};
    for (const auto& each : obstacles) {
        if (each.effect == (is_blocked ? Obstacle::Effect::blocks : Obstacle::Effect::doubt)) {
            add_line(out.obstacles, each.text);
        }
    }
    for (std::size_t i = 0; i < outcomes.size() && !is_blocked; ++i) {
        const auto [verdict, reason, gap] = outcomes[i];
        auto& node = out.nodes.emplace_back();
        if (verdict == Verdict::can) {
            node.verdict = out.obstacles.empty() ? Verdict::can : Verdict::unknown;
            continue;
        }
        node = {.verdict = verdict, .reason = reason, .gap = gap && out.obstacles.empty()};
        for (const auto& each : (with_text ? search.answer(i) : migration::Comparison{}).reasons) {
            add_line(node.text, each.text);
        }
    }
    return out;
}

class Counter {
public:
    /// Set both or neither, before count().
    VmSelector with_text;
    std::function<void(const VmTargets&)> visit;

    Counter(const Objects& objects, const migration::CpuMap* map)
        : objects_(objects),
          map_(map),
          classes_(objects, map, TscLabels::ignored),
          view_(objects.scheduling == nullptr ? nullptr
                                              : std::make_unique<SchedulingView>(objects)),
          obstacles_(objects, view_ ? &view_->index() : nullptr) {}

    [[nodiscard]] ClusterReach count(const VmSelector& selects) && {
        bool cpus_assumed = false;
        for (const auto& [node_class, sorts] : sorts_of(objects_, classes_, selects)) {
            for (const auto& sort : sorts) {
                const auto& first = sort.guests.front();
                const auto vm = moving_vm(objects_, *first.vmi, first.launcher, first.node);
                CpuDemand demand(vm, classes_for(vm), map_);
                if (sort.running_cpu != nullptr) {
                    demand.use_running_cpu(*sort.running_cpu, map_);
                }
                SharedOutcomes shared;
                for (const auto& guest : sort.guests) {
                    add(guest, demand, shared);
                }
                cpus_assumed = cpus_assumed || (vm.cpu_model == "host-model" &&
                                                demand.cpu.doubt.empty() && demand.cpu_assumed);
            }
        }
        ClusterReach out;
        out.vms = std::move(vms_);
        if (cpus_assumed) {
            add_note(out, migration::NoteKind::assumption, "cpu-assumed",
                     "the CPUs of host-model VMs are assumed from selectors or node labels, unless "
                     "an agent reported them: run 'scoutctl where VM' to see which");
        }
        add_commonest(notes_, out);
        return out;
    }

private:
    const NodeClasses& classes_for(const migration::MovingVm& vm) {
        if (tsc_labels_for(vm) == TscLabels::ignored) {
            return classes_;
        }
        return by_tsc_ ? *by_tsc_ : by_tsc_.emplace(objects_, map_, TscLabels::told_apart);
    }

    void add(const Guest& guest, const CpuDemand& demand, SharedOutcomes& shared) {
        const VmSearch search(objects_, *guest.vmi, guest.launcher, demand, view_.get(),
                              failures_.against(*guest.vmi, demand.cpu));
        const auto outcomes = search.outcomes(shared);
        VmReach reach{.vmi = full_name(guest.vmi->meta), .node = guest.vmi->node.str()};
        const auto obstacles = obstacles_.of(*guest.vmi, guest.launcher);
        if (visit) {
            visit(targets_of(reach.vmi, search, outcomes, obstacles, with_text(reach.vmi)));
            return;
        }
        count_outcomes(outcomes,
                       guest.node == nullptr
                           ? outcomes.size()
                           : static_cast<std::size_t>(guest.node - objects_.nodes.data()),
                       reach);
        apply_to_reach(obstacles, reach);
        vms_.push_back(std::move(reach));
        if (!search.blocked()) {
            for (auto& note : search.notes()) {
                auto& counted = notes_[note.text];
                counted.note = std::move(note);
                ++counted.vms;
            }
        }
    }

    const Objects& objects_;
    const migration::CpuMap* map_;
    NodeClasses classes_;
    std::unique_ptr<SchedulingView> view_;  ///< null without scheduling data
    Obstacles obstacles_;
    std::optional<NodeClasses> by_tsc_;
    std::vector<VmReach> vms_;
    FailedMigrations failures_{objects_};
    std::map<std::string, CountedNote> notes_;  ///< by text
};

}  // namespace

std::optional<migration::ReasonCode> VmReach::main_refusal() const {
    using migration::ReasonCode;
    if (cannot.empty()) {
        return std::nullopt;
    }
    const auto most =
        std::ranges::max_element(cannot, {}, [](const auto& each) { return each.second; })->first;
    // A node counts under its CPU even if the VM's constraint excludes it too.
    const bool is_cpu =
        most == ReasonCode::vendor || most == ReasonCode::model || most == ReasonCode::feature;
    for (const auto constraint : {ReasonCode::selector, ReasonCode::node_affinity}) {
        if (is_cpu && cannot.contains(constraint)) {
            return constraint;
        }
    }
    return most;
}

Verdict VmReach::verdict() const noexcept {
    if (can > 0) {
        return Verdict::can;
    }
    return unknown > 0 ? Verdict::unknown : Verdict::cannot;
}

ClusterReach reach_of_all(const Objects& objects, const migration::CpuMap* map,
                          const VmSelector& selects) {
    auto out = Counter(objects, map).count(selects);
    std::ranges::sort(out.vms, {},
                      [](const VmReach& vm) { return std::tie(vm.can, vm.unknown, vm.vmi); });
    add_note(out, migration::NoteKind::warning, "limit-zero", why_none_begins(objects));
    add_note(out, migration::NoteKind::warning, std::string{node_condition_code},
             target_conditions_note(poor_targets(objects, out)));
    return out;
}

void visit_targets(const Objects& objects, const migration::CpuMap* map, const VmSelector& selects,
                   const VmSelector& with_text,
                   const std::function<void(const VmTargets&)>& visit) {
    Counter counter(objects, map);
    counter.with_text = with_text;
    counter.visit = visit;
    std::ignore = std::move(counter).count(selects);
}

std::string summary(const ClusterReach& reach) {
    const auto count = [&reach](Verdict verdict) {
        return std::ranges::count(reach.vms, verdict, &VmReach::verdict);
    };
    auto text = std::to_string(count(Verdict::can)) + " of " + std::to_string(reach.vms.size()) +
                " running VMs can migrate to another node (each evaluated separately)";
    if (const auto stay = count(Verdict::cannot); stay > 0) {
        text += "; " + std::to_string(stay) + " cannot";
    }
    if (const auto open = count(Verdict::unknown); open > 0) {
        text += "; " + std::to_string(open) + " unknown";
    }
    if (const auto risky =
            std::ranges::count_if(reach.vms, [](const auto& vm) { return vm.gaps > 0; });
        risky > 0) {
        text +=
            "; " + std::to_string(risky) + " may be scheduled to a node where the migration fails";
    }
    return text;
}

}  // namespace scout::cluster
