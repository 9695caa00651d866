// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/gaps.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "cluster/model/find_vmi.h"
#include "cluster/model/name_list.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/scheduler/vm_networks.h"
#include "cluster/source/collection.h"
#include "cluster/source/kinds.h"
#include "cluster/source/records.h"

namespace scout::cluster {
namespace {

using NameSet = std::set<std::string, std::less<>>;

template <class Object>
NameSet full_names(const std::vector<Object>& objects) {
    NameSet names;
    for (const auto& object : objects) {
        names.insert(full_name(object.meta));
    }
    return names;
}

constexpr std::string_view vmi_kind_name = "VirtualMachineInstance";

/// kubectl prints nothing for a kind without objects. A dump with KubeVirt and with pods, in which
/// nothing belongs to a running VM, is therefore taken for a cluster without VMIs.
bool shows_no_vmis(const Dump& dump) {
    const auto all_ended = [](const auto& objects) {
        return std::ranges::all_of(objects, [](const auto& each) { return each.is_final(); });
    };
    return !dump.kinds.contains(vmi_kind_name) && dump.kinds.contains("KubeVirt") &&
           dump.kinds.contains("Pod") && !has_whole_lists(dump) && !dump.partial_pods &&
           std::ranges::count(dump.left_out, vmi_kind_name, &LeftOut::kind) == 0 &&
           all_ended(dump.objects.launchers) && all_ended(dump.objects.migrations) &&
           all_ended(dump.records.launchers);
}

/// Whether a quota has rejected a migration in the namespace of a VM in question.
template <class IsAsked>
bool quota_rejected_migration(const Objects& objects, IsAsked is_asked) {
    std::set<std::string_view> namespaces;
    for (const auto& migration : objects.migrations) {
        if (!migration.is_final() &&
            kube::is_true(
                kube::find_condition(migration.conditions, "migrationRejectedByResourceQuota"))) {
            namespaces.insert(migration.meta.space.view());
        }
    }
    return std::ranges::any_of(objects.vmis, [&namespaces, &is_asked](const kube::Vmi& vmi) {
        return namespaces.contains(vmi.meta.space.view()) && is_asked(vmi);
    });
}

class GapFinder {
public:
    explicit GapFinder(const Needs& needs) : needs_(needs) {}

    /// Reports what the reader had to leave out, and required kinds that a dump does not hold.
    void check_kinds(const Dump& input) {
        std::map<std::pair<std::string_view, Loss>, std::vector<const LeftOut*>> losses;
        for (const auto& each : input.left_out) {
            if (!is_tolerated(each, input)) {
                losses[{each.kind, each.loss}].push_back(&each);
            }
        }
        for (const auto& [key, lost] : losses) {
            add_lost(*lost.front(), lost.size());
        }
        for (const auto& need : needs_.kinds) {
            if (need.required && input.files > 0 && !input.kinds.contains(need.kind) &&
                !(need.kind == vmi_kind_name && shows_no_vmis(input))) {
                add_missing(need.kind, fmt::format("the dump has no {} objects", need.kind));
            }
        }
    }

    /// Whether this is a 403 for a kind that a released version did not need, and nothing in the
    /// input shows that the kind matters.
    [[nodiscard]] bool is_tolerated(const LeftOut& lost, const Dump& dump) const {
        const auto absence = lost.forbidden ? absence_of(lost.kind) : Absence::gap;
        const auto asked = [this](const kube::Vmi& vmi) { return is_asked(vmi); };
        return (absence == Absence::noted || absence == Absence::silent) &&
               !(lost.kind == "ResourceQuota" && quota_rejected_migration(dump.objects, asked));
    }

    /// Reports the VMIs that running launchers belong to, and the nodes that VMIs run on.
    template <class Vmi, class Pod, class Node>
    void check_references(const std::vector<Vmi>& vmis, const std::vector<Pod>& launchers,
                          const std::vector<Node>& nodes) {
        const auto vmi_names = full_names(vmis);
        const auto node_names = full_names(nodes);
        NameSet absent_vmis;
        NameSet absent_nodes;
        for (const auto& pod : launchers) {
            auto name = pod.meta.space.str() + "/" + pod.vmi_name;
            if (is_asked(pod.node.view(), name) && pod.phase == "Running" && !pod.deletion &&
                !pod.vmi_name.empty() && !vmi_names.contains(name)) {
                absent_vmis.insert(std::move(name));
            }
        }
        for (const auto& vmi : vmis) {
            if (vmi.phase == "Running" && !vmi.node.empty() &&
                !node_names.contains(vmi.node.view())) {
                absent_nodes.insert(vmi.node.str());
            }
        }
        add_referenced("VirtualMachineInstance", "running launcher pods", absent_vmis);
        add_referenced("Node", "running VMIs", absent_nodes);
    }

    /// Reports the migrations that target pods were created for.
    template <class Vmi, class Pod, class Migration>
    void check_target_pods(const std::vector<Vmi>& vmis, const std::vector<Pod>& launchers,
                           const std::vector<Migration>& migrations) {
        std::map<std::string_view, const Vmi*> running;
        for (const auto& vmi : vmis) {
            if (vmi.phase == "Running" && is_asked(vmi)) {
                running.emplace(vmi.meta.uid, &vmi);
            }
        }
        std::set<std::string_view> known;
        for (const auto& migration : migrations) {
            known.insert(migration.meta.uid);
        }
        NameSet absent;
        for (const auto& pod : launchers) {
            const auto vmi = running.find(pod.vmi_uid);
            if (vmi != running.end() && pod.node != vmi->second->node && !pod.is_final() &&
                !pod.deletion && !pod.migration_uid.empty() && !known.contains(pod.migration_uid)) {
                absent.insert("the migration of " + full_name(vmi->second->meta));
            }
        }
        add_referenced("VirtualMachineInstanceMigration", "target pods", absent);
    }

    /// Reports the VMIs and target pods of unfinished migrations.
    void check_migrations(const Records& records) {
        const auto vmis = full_names(records.vmis);
        NameSet absent_vmis;
        NameSet absent_pods;
        for (const auto& migration : records.moves) {
            const auto vmi = migration.meta.space.str() + "/" + migration.vmi_name.str();
            if (migration.is_final() || migration.receives ||
                !(is_asked({}, vmi) || needs_.vm.ends_with("/" + migration.meta.name))) {
                continue;
            }
            if (!vmis.contains(vmi)) {
                absent_vmis.insert(vmi);
            }
            if (records.launchers.empty() && migration.phase == "Scheduling") {
                absent_pods.insert("the target of " + full_name(migration.meta));
            }
        }
        add_referenced("VirtualMachineInstance", "unfinished migrations", absent_vmis);
        add_referenced("Pod", "unfinished migrations", absent_pods);
    }

    /// Reports the claims of the VMs in question, and the volumes that they are bound to.
    void check_storage(const Objects& objects) {
        NameSet asked;
        for (const auto& vmi : objects.vmis) {
            if (vmi.phase == "Running" && is_asked(vmi)) {
                asked.insert(full_name(vmi.meta));
            }
        }
        NameSet claims;
        for (const auto& vmi : objects.scheduling->wishes) {
            if (asked.contains(full_name(vmi.meta))) {
                for (const auto& claim : vmi.pod.claims) {
                    claims.insert(vmi.meta.space.str() + "/" + claim);
                }
            }
        }
        const auto volumes = full_names(objects.scheduling->volumes);
        NameSet absent_volumes;
        for (const auto& each : objects.scheduling->claims) {
            const auto& claim = each.claim;
            if (claims.erase(full_name(each.meta)) > 0 && !claim.volume.empty() && !claim.lost &&
                !volumes.contains(claim.volume)) {
                absent_volumes.insert(claim.volume);
            }
        }
        add_referenced("PersistentVolumeClaim", "VMIs", claims);
        add_referenced("PersistentVolume", "claims", absent_volumes);
    }

    /// The queries that need claims are those that place pods.
    [[nodiscard]] bool checks_capacity() const {
        return need_of("PersistentVolumeClaim") != nullptr;
    }

    /// Removes a kind that turns out not to matter.
    void drop(std::string_view kind) {
        std::erase_if(gaps_, [kind](const Gap& gap) { return gap.kind == kind; });
    }

    /// An earlier gap of the same kind already explains why objects are absent.
    void add_missing(std::string_view kind, std::string text) {
        const auto* need = need_of(kind);
        if (need != nullptr && std::ranges::find(gaps_, kind, &Gap::kind) == gaps_.end()) {
            gaps_.push_back({.kind = std::string{kind},
                             .cause = Loss::missing,
                             .affects = need->affects,
                             .text = std::move(text)});
        }
    }

    void add_referenced(std::string_view kind, std::string_view referrers, const NameSet& names) {
        if (!names.empty()) {
            add_missing(
                kind, fmt::format("{} refer to {} objects that are not in the input: {}", referrers,
                                  kind, first_names({names.begin(), names.end()}, 3)));
        }
    }

    template <class Vmi>
    [[nodiscard]] bool is_asked(const Vmi& vmi) const {
        return is_asked(vmi.node.view(), full_name(vmi.meta)) ||
               (!needs_.vm.empty() && vmi.meta.uid == needs_.vm);
    }

    [[nodiscard]] std::vector<Gap> take() { return std::move(gaps_); }

private:
    [[nodiscard]] bool is_asked(std::string_view node, const std::string& vmi) const {
        const auto& vm = needs_.vm;
        return (needs_.node.empty() || node == needs_.node) &&
               (vm.empty() || vmi == vm || vmi.ends_with("/" + vm));
    }

    [[nodiscard]] const NeededKind* need_of(std::string_view kind) const {
        const auto found = std::ranges::find(needs_.kinds, kind, &NeededKind::kind);
        return found == needs_.kinds.end() ? nullptr : &*found;
    }

    void add_lost(const LeftOut& first, std::size_t count) {
        const auto* need = need_of(first.kind);
        const bool needed = first.kind.empty() ? !needs_.kinds.empty() : need != nullptr;
        if (!needed || first.loss == Loss::none ||
            (first.loss == Loss::missing && (need == nullptr || !need->required))) {
            return;
        }
        const auto what = first.kind.empty() ? "part of the dump" : first.kind + " objects";
        const auto place = first.reason.starts_with(first.place) ? "" : first.place + ": ";
        gaps_.push_back(
            {.kind = first.kind,
             .cause = first.loss,
             .affects = need == nullptr ? Affects::both : need->affects,
             .text = fmt::format("{} could not be read ({}{}{})", what, place, first.reason,
                                 count > 1 ? fmt::format("; {} more", count - 1) : "")});
    }

    const Needs& needs_;
    std::vector<Gap> gaps_;
};

/// Whether a VM in question uses a PersistentVolumeClaim. If not, storage objects do not matter.
bool uses_claims(const Objects& objects, const GapFinder& finder) {
    NameSet with_claims;
    for (const auto& vmi : objects.scheduling->wishes) {
        if (!vmi.pod.claims.empty()) {
            with_claims.insert(full_name(vmi.meta));
        }
    }
    return std::ranges::any_of(objects.vmis, [&finder, &with_claims](const kube::Vmi& vmi) {
        return finder.is_asked(vmi) && with_claims.contains(full_name(vmi.meta));
    });
}

void check_objects(const Dump& dump, GapFinder& finder) {
    const auto& objects = dump.objects;
    if (objects.scheduling && dump.partial_pods && finder.checks_capacity()) {
        finder.add_missing("Pod",
                           "the input has the pods of only some namespaces, so free capacity "
                           "is not known; add the output of 'kubectl get pods,pdb -A -o yaml'");
    }
    // An API server's lists are complete, and they are not of exactly the same moment.
    if (!has_whole_lists(dump)) {
        finder.check_references(objects.vmis, objects.launchers, objects.nodes);
        finder.check_target_pods(objects.vmis, objects.launchers, objects.migrations);
    }
    if (finder.checks_capacity() && has_only_some_nodes(dump)) {
        finder.add_missing("Node",
                           "the input does not show that it has all Node objects; add the output "
                           "of 'kubectl get nodes,pods -A -o yaml'");
    }
    if (objects.scheduling && !uses_claims(objects, finder)) {
        for (const auto* kind :
             {"PersistentVolumeClaim", "PersistentVolume", "CSINode", "VolumeAttachment"}) {
            finder.drop(kind);
        }
    } else if (objects.scheduling && !has_whole_lists(dump)) {
        finder.check_storage(objects);
    }
}

void check_records(const Records& records, GapFinder& finder) {
    finder.check_references(records.vmis, records.launchers, records.nodes);
    finder.check_target_pods(records.vmis, records.launchers, records.moves);
    finder.check_migrations(records);
    NameSet with_migration;
    for (const auto& migration : records.moves) {
        with_migration.insert(migration.meta.space.str() + "/" + migration.vmi_name.str());
    }
    NameSet absent;
    for (const auto& vmi : records.vmis) {
        if (vmi.phase == "Running" && vmi.move && vmi.move->is_under_way() && !vmi.move->failed &&
            finder.is_asked(vmi) && !with_migration.contains(full_name(vmi.meta))) {
            absent.insert("the migration of " + full_name(vmi.meta));
        }
    }
    finder.add_referenced("VirtualMachineInstanceMigration", "migrating VMIs", absent);
}

}  // namespace

bool has_only_some_nodes(const Dump& dump) {
    if (has_whole_lists(dump)) {
        return false;
    }
    const auto nodes = full_names(dump.objects.nodes);
    bool has_handler = false;
    for (const auto& pod : dump.objects.components) {
        if (pod.component == kube::Component::handler) {
            has_handler = true;
            if (pod.running && !pod.node.empty() && !nodes.contains(pod.node.view())) {
                return true;
            }
        }
    }
    return nodes.size() == 1 && !has_handler;
}

std::vector<Gap> find_gaps(const Dump& dump, const Needs& needs) {
    GapFinder finder(needs);
    finder.check_kinds(dump);
    if (dump.parts.has(Part::objects)) {
        check_objects(dump, finder);
    }
    if (dump.parts.has(Part::records) && !has_whole_lists(dump)) {
        check_records(dump.records, finder);
    }
    return finder.take();
}

std::vector<std::string> find_assumptions(const Dump& dump, const Needs& needs) {
    const GapFinder finder(needs);
    std::vector<std::string> assumptions;
    for (const auto& need : needs.kinds) {
        const auto is_noted = [&finder, &dump, &need](const LeftOut& lost) {
            return lost.kind == need.kind && finder.is_tolerated(lost, dump);
        };
        if (std::ranges::any_of(dump.left_out, is_noted)) {
            assumptions.push_back(fmt::format(
                "{} objects were not checked, because listing them was forbidden", need.kind));
        } else if (need.required && need.kind == vmi_kind_name && shows_no_vmis(dump)) {
            assumptions.emplace_back(
                "the dump has no VMIs and no launcher pods, so the cluster is assumed to have no "
                "running VMs");
        }
    }
    // An answer about one VM or node has its own note.
    if (finder.checks_capacity() && needs.vm.empty() && needs.node.empty()) {
        if (const auto names = unchecked_networks(dump.objects); !names.empty()) {
            assumptions.push_back(unchecked_networks_text(names));
        }
    }
    return assumptions;
}

}  // namespace scout::cluster
