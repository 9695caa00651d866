// SPDX-License-Identifier: Apache-2.0
#include "aggregator/evacuation/evacuation_view.h"

#include <algorithm>
#include <utility>

#include "aggregator/runtime/kubevirts.h"
#include "cluster/evacuation/evacuation_facts.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/model/objects.h"
#include "cluster/policy/migration_numbers.h"

namespace scout::aggregator {
namespace {

/// "namespace/name"
std::string key_of(std::string_view space, std::string_view name) {
    return std::string{space} + "/" + std::string{name};
}

/// A new virt-handler pod would be removed or rejected on this node.
bool repels_handler(const kube::Informer<kube::Node>::Pointer& node) {
    return node && std::ranges::any_of(node->taints, [](const kube::Taint& taint) {
               const auto key = taint.key.view();
               return taint.effect == "NoExecute" ||
                      (key.starts_with("node.kubernetes.io/") && key.ends_with("-pressure"));
           });
}

bool is_handler_pod(const kube::Informer<kube::ComponentPod>::Pointer& pod) {
    return pod && pod->component == kube::Component::handler;
}

}  // namespace

EvacuationView::EvacuationView(Sources sources) : sources_(sources) {
    sources_.kubevirts.on_change([this](const auto& /*change*/) { take_kubevirt(); });
    sources_.vmis.on_change([this](const auto& change) {
        const auto& vmi = change.now ? change.now : change.before;
        tell(vmi->meta.uid);
    });
    sources_.migrations.on_change([this](const auto& change) { take_move(change); });
    sources_.launchers.on_change([this](const auto& change) {
        const auto& pod = change.now ? change.now : change.before;
        tell(pod->vmi_uid);
    });
    sources_.policies.on_change([this](const auto& /*change*/) { take_policies(); });
    sources_.namespaces.on_change([this](const auto& change) {
        if (change.before && change.now && change.before->labels == change.now->labels) {
            return;
        }
        tell({});
    });
    sources_.nodes.on_change([this](const auto& change) {
        if (!change.before || !change.now ||
            repels_handler(change.before) != repels_handler(change.now)) {
            tell({});
        }
    });
    sources_.components.on_change([this](const auto& change) { take_component(change); });
    sources_.migrations.on_synced([this] { tell({}); });
    sources_.nodes.on_synced([this] { tell({}); });
}

void EvacuationView::tell(std::string_view vmi_uid) const {
    if (on_change_) {
        on_change_(vmi_uid);
    }
}

void EvacuationView::take_kubevirt() {
    kubevirts_ = kubevirts_of(sources_.kubevirts);
    handlers_.reset();
    tell({});
}

void EvacuationView::take_policies() {
    policies_.clear();
    sources_.policies.each(
        [this](const auto& policy) { policies_.push_back(cluster::plain_policy(*policy)); });
    tell({});
}

void EvacuationView::take_component(const kube::Informer<kube::ComponentPod>::Change& change) {
    // Another component's first pod shows that virt-handler is missing, and not just unknown.
    const bool was_known = handlers_ && handlers_->index.known();
    if (!was_known || is_handler_pod(change.before) || is_handler_pod(change.now)) {
        handlers_.reset();
        tell({});
    }
}

const cluster::KubeVirtComponents& EvacuationView::handlers() const {
    if (!handlers_) {
        handlers_ = HandlerIndex{
            .pods = {},
            .index = {cluster::kubevirt_in_force(kubevirts_), cluster::PodList::complete}};
        sources_.components.each([this](const auto& pod) {
            handlers_->pods.push_back(pod);
            handlers_->index.add(*pod);
        });
    }
    return handlers_->index;
}

void EvacuationView::take_move(const kube::Informer<kube::Migration>::Change& change) {
    const auto& move = change.now ? change.now : change.before;
    const bool runs = change.now && cluster::takes_place(change.now->phase.view());
    const bool ran = running_.contains(move->meta.uid);
    if (runs) {
        running_[move->meta.uid] = change.now;
    } else {
        running_.erase(move->meta.uid);
    }
    const auto found = followed_.find(key_of(move->meta.space.view(), move->vmi_name.view()));
    if (found != followed_.end()) {
        auto& moves = moves_[found->first];
        if (change.now) {
            moves[move->meta.name] = change.now;
        } else {
            moves.erase(move->meta.name);
        }
    }
    if (runs != ran) {
        tell({});
    } else if (found != followed_.end()) {
        for (const auto& uid : found->second) {
            tell(uid);
        }
    }
}

void EvacuationView::follow(const std::vector<const NamedEvacuation*>& all) {
    std::set<std::string, std::less<>> fresh;
    decltype(followed_) followed;
    for (const auto* named : all) {
        auto key = key_of(named->space, named->vmi);
        if (!followed_.contains(key)) {
            fresh.insert(key);
        }
        followed[std::move(key)].insert(named->vmi_uid);
    }
    followed_ = std::move(followed);
    std::erase_if(moves_, [this](const auto& entry) { return !followed_.contains(entry.first); });
    if (fresh.empty()) {
        return;
    }
    sources_.migrations.each([this, &fresh](const auto& move) {
        auto key = key_of(move->meta.space.view(), move->vmi_name.view());
        if (fresh.contains(key)) {
            moves_[std::move(key)][move->meta.name] = move;
        }
    });
}

bool EvacuationView::is_on(const NamedEvacuation& named, std::string_view node) const {
    const auto found = pod(named.pod_uid);
    return found && found->node == node && found->meta.space == named.space &&
           found->vmi_uid == named.vmi_uid && found->vmi_name == named.vmi;
}

kube::Informer<kube::Vmi>::Pointer EvacuationView::vmi(const NamedEvacuation& named) const {
    auto found = sources_.vmis.find(named.space, named.vmi);
    return found && found->meta.uid == named.vmi_uid ? found : nullptr;
}

bool EvacuationView::is_gone(std::string_view node) const {
    return !node.empty() && sources_.nodes.readable() && !sources_.nodes.find({}, node);
}

migration::SourceNode EvacuationView::source(std::string_view node) const {
    if (is_gone(node)) {
        return migration::SourceNode::gone;
    }
    if (!sources_.components.readable() ||
        handlers().handler_on(node) != cluster::HandlerState::stopped) {
        return migration::SourceNode::usable;
    }
    return repels_handler(sources_.nodes.find({}, node))
               ? migration::SourceNode::no_handler
               : migration::SourceNode::handler_restarting;
}

std::string EvacuationView::strategy() const {
    const auto* const kubevirt = cluster::kubevirt_in_force(kubevirts_);
    return kubevirt == nullptr ? std::string{} : kubevirt->eviction_strategy.str();
}

bool EvacuationView::serves_evacuate_cancel() const {
    return cluster::kubevirt_rules(cluster::kubevirt_in_force(kubevirts_)).evacuate_cancel;
}

std::string EvacuationView::kubevirt_version() const {
    const auto* const kubevirt = cluster::kubevirt_in_force(kubevirts_);
    return kubevirt == nullptr ? std::string{} : kubevirt->observed_version.str();
}

/// A migration whose VMI is not seen runs from anywhere.
std::size_t EvacuationView::running_elsewhere(std::string_view node) const {
    return static_cast<std::size_t>(
        std::count_if(running_.begin(), running_.end(), [this, node](const auto& entry) {
            const auto& move = *entry.second;
            const auto vmi = sources_.vmis.find(move.meta.space.view(), move.vmi_name.view());
            return !vmi || vmi->node != node;
        }));
}

std::vector<EvacuationView::Move> EvacuationView::moves_of(const NamedEvacuation& named) const {
    std::vector<Move> moves;
    if (const auto found = moves_.find(key_of(named.space, named.vmi)); found != moves_.end()) {
        for (const auto& [name, move] : found->second) {
            moves.push_back(move);
        }
    }
    return moves;
}

/// The VMI names it once it is handed off; before that its pod says so (dossier §6.3).
kube::Informer<kube::LauncherPod>::Pointer EvacuationView::target_of(const kube::Migration& move,
                                                                     const kube::Vmi& vmi) const {
    for (const auto& active : vmi.active_pods) {
        auto found = pod(active.uid);
        if (found && found->migration_uid == move.meta.uid) {
            return found;
        }
    }
    return nullptr;
}

EvacuationView::Move EvacuationView::move_to(const NamedEvacuation& named,
                                             std::string_view name) const {
    const auto seen = vmi(named);
    if (!seen) {
        return nullptr;
    }
    for (const auto& move : moves_of(named)) {
        if (move->is_final()) {
            continue;
        }
        const auto told = cluster::move_facts(*move, seen.get()).target_pod;
        const auto target = target_of(*move, *seen);
        if (told == name || (target && target->meta.name == name)) {
            return move;
        }
    }
    return nullptr;
}

void EvacuationView::add_moves(v1::EvacuationFacts& facts, const NamedEvacuation& named,
                               const kube::Vmi* vmi) const {
    facts.set_moves_known(sources_.migrations.readable());
    const auto moves = moves_of(named);
    if (const auto next = cluster::next_evacuation(moves)) {
        facts.set_next_evacuation_unix_ms(next->time_since_epoch().count());
    }
    for (const auto& move : moves) {
        auto told = cluster::move_facts(*move, vmi);
        const auto target = vmi != nullptr && !told.is_final() ? target_of(*move, *vmi) : nullptr;
        if (target && told.target_pod.empty()) {
            told.target_pod = target->meta.name;
        }
        told.obstacle =
            cluster::move_obstacle(*move, target.get(), cluster::kubevirt_in_force(kubevirts_));
        told.obstacle_detail = target ? target->unschedulable.str() : std::string{};
        *facts.add_moves() = to_wire(told);
    }
}

v1::EvacuationFacts EvacuationView::facts(const NamedEvacuation& named, std::string_view node,
                                          bool is_proven, bool answers_prestop) const {
    const auto* const kubevirt = cluster::kubevirt_in_force(kubevirts_);
    v1::EvacuationFacts facts;
    facts.set_vmi_uid(named.vmi_uid);
    facts.set_slots(cluster::slots(kubevirt, running_elsewhere(node)));
    if (!is_proven) {
        facts.set_unproven(sources_.launchers.readable());
        return facts;
    }
    const auto seen = vmi(named);
    const auto launcher = pod(named.pod_uid);
    if (seen) {
        auto of_vmi = cluster::vmi_facts(*seen, strategy(),
                                         launcher && launcher->holds_shares && answers_prestop);
        of_vmi.source = source(of_vmi.node);
        *facts.mutable_vmi() = to_wire(of_vmi, cluster::grace_of(*seen));
        const auto space = sources_.namespaces.find({}, named.space);
        *facts.mutable_numbers() = to_wire(cluster::migration_numbers(
            *seen, space ? space->labels : kube::Labels{}, policies_, kubevirt));
    }
    if (launcher) {
        *facts.mutable_pod() = to_wire(*launcher);
        if (launcher->stop_hook == kube::StopHook::ours && !answers_prestop) {
            deduct_unanswered_hook(*facts.mutable_pod());
        }
    }
    add_moves(facts, named, seen.get());
    return facts;
}

}  // namespace scout::aggregator
