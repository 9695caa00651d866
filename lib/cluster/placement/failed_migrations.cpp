// SPDX-License-Identifier: Apache-2.0
#include "cluster/placement/failed_migrations.h"

#include <algorithm>
#include <set>
#include <utility>

#include "migration/labels/labels.h"

namespace scout::cluster {
namespace {

using migration::Layer;
using migration::ReasonCode;
using migration::Verdict;
using Finding = FailureEvidence::Finding;
using RefusalKind = migration::LibvirtRefusal::Kind;

ReasonCode code_of_refusal(RefusalKind kind) {
    switch (kind) {
        case RefusalKind::model:
            return ReasonCode::model;
        case RefusalKind::vendor:
            return ReasonCode::vendor;
        case RefusalKind::tsc:
            return ReasonCode::tsc;
        case RefusalKind::machine_type:
        case RefusalKind::device:
            return ReasonCode::machine_type;
        default:
            return ReasonCode::feature;
    }
}

/// These usually come from the launcher image, which is the same on every node.
bool is_of_software(RefusalKind kind) {
    return kind == RefusalKind::extra_features || kind == RefusalKind::machine_type ||
           kind == RefusalKind::device;
}

migration::FeatureSet lacking_features(const migration::LibvirtRefusal& refusal) {
    return refusal.kind == RefusalKind::missing_features
               ? migration::make_feature_set(refusal.names)
               : migration::FeatureSet{};
}

std::string migration_title(const Attempt& move) {
    return move.object == nullptr ? "its last migration" : "migration " + move.object->meta.name;
}

Finding failure_doubt(std::string text, std::vector<std::string> keys) {
    return {Verdict::unknown,
            {ReasonCode::not_comparable, Layer::truth, std::move(text), std::move(keys)}};
}

/// A node keeps its first finding, unless a later one is more certain.
void add_finding(std::size_t node, Finding finding, FailureEvidence& out) {
    const auto found = out.by_node.find(node);
    if (found == out.by_node.end() ||
        (found->second.verdict != Verdict::cannot && finding.verdict == Verdict::cannot)) {
        out.by_node.insert_or_assign(node, std::move(finding));
    }
}

bool has_arrived(const Attempt& move) {
    return move.outcome == Attempt::Outcome::succeeded;
}

std::string quoted_line(std::string_view text) {
    constexpr std::size_t longest = 300;
    return std::string{text.substr(0, std::min(text.find('\n'), longest))};
}

std::string repeats_text(const RecentFailures& failures) {
    const auto cause =
        failures.last == nullptr ? "" : quoted_line(failures.last->state->failure.view());
    if (failures.count > 1) {
        return "the VM's last " + std::to_string(failures.count) + " migrations failed" +
               (cause.empty() ? "" : ", most recently with: " + cause);
    }
    // Cloned nodes share their system UUID, so the next attempt is likely to fail too.
    return !failures.by_the_vm && cause.find("migrate guest to the same host") == std::string::npos
               ? ""
               : "the VM's last migration failed with: " + cause;
}

}  // namespace

bool only_times_out(const migration::Comparison& answer) {
    return answer.verdict == Verdict::unknown && answer.reasons.size() == 1 &&
           answer.reasons.front().rule == timeout_rule;
}

void FailureEvidence::judge(std::size_t node, migration::Comparison& answer) const {
    const auto found = by_node.find(node);
    const auto* others = elsewhere ? &*elsewhere : nullptr;
    const bool others_decide = others != nullptr && others->verdict == Verdict::cannot;
    const auto* finding = found == by_node.end() || others_decide ? others : &found->second;
    if (finding == nullptr) {
        return;
    }
    const auto& [verdict, reason, missing] = *finding;
    const bool decides = verdict == Verdict::cannot || answer.verdict != Verdict::cannot;
    answer.reasons.insert(decides ? answer.reasons.begin() : answer.reasons.end(), reason);
    answer.truth = migration::combine(answer.truth, verdict);
    answer.verdict = migration::combine(answer.gate, answer.truth);
    answer.missing = migration::unite(answer.missing, missing);
}

FailedMigrations::FailedMigrations(const Objects& objects) : objects_(objects) {
    const auto& ended = forecasts_.history().all();
    for (std::size_t i = 0; !ended.empty() && i < objects.nodes.size(); ++i) {
        nodes_.emplace(objects.nodes[i].meta.name, i);
    }
    std::set<std::pair<const kube::Vmi*, std::string_view>> seen;
    for (auto move = ended.rbegin(); move != ended.rend(); ++move) {
        const auto& state = *move->state;
        auto what =
            state.failed ? migration::find_libvirt_refusal(state.failure.view()) : std::nullopt;
        if (what && nodes_.contains(state.target_node.view()) &&
            !has_succeeded(move->vmi, state.target_node.view(), move->ended) &&
            (move->vmi == nullptr || seen.emplace(move->vmi, state.target_node.view()).second)) {
            add_refusal(*move, std::move(*what));
        }
    }
}

void FailedMigrations::add_refusal(const Attempt& move, migration::LibvirtRefusal what) {
    const auto& state = *move.state;
    const auto node = nodes_.at(state.target_node.view());
    Refusal refusal{.move = move,
                    .what = std::move(what),
                    .node = node,
                    .change = change_since(objects_, move, objects_.nodes[node])};
    const auto kind = refusal.what.kind;
    refusal.likeness = likeness(move.vmi, state.source_node.view(), kind);
    // A guest that has moved before may have the CPU of another node, so its success says nothing.
    const auto is_like_success = [this, &refusal, &state, kind](const Attempt& other) {
        const auto& route = *other.state;
        return has_arrived(other) && !other.restarted && other.ended > refusal.move.ended &&
               other.vmi != nullptr && route.target_node == state.target_node &&
               route.source_node == state.source_node &&
               std::ranges::find_if(forecasts_.history().of(other.vmi->meta), has_arrived)->state ==
                   other.state &&
               likeness(other.vmi, route.source_node.view(), kind) == refusal.likeness;
    };
    const auto& change = refusal.change;
    if (!(change && change->certain) && !refusal.likeness.empty() &&
        std::ranges::any_of(forecasts_.history().all(), is_like_success)) {
        refusal.change = TargetChange{false, "a similar VM has migrated there from the same node"};
        refusal.likeness.clear();
    }
    refusals_.push_back(std::move(refusal));
}

/// Empty if the refusal concerns no other guest. A VMI that is gone had KubeVirt's default CPU.
std::string FailedMigrations::likeness(const kube::Vmi* vmi, std::string_view node,
                                       RefusalKind kind) const {
    static const kube::Vmi usual;
    const auto& guest = vmi == nullptr ? usual : *vmi;
    if (kind == RefusalKind::device || kind == RefusalKind::machine_type) {
        return kind == RefusalKind::device ? "" : guest.machine.str();
    }
    if (kind == RefusalKind::tsc) {
        return guest.tsc_hz ? std::to_string(*guest.tsc_hz) : "";
    }
    auto out = guest.cpu_model.empty() ? "host-model" : guest.cpu_model.str();
    const auto source = nodes_.find(node);
    if (out.starts_with("host-") && source != nodes_.end()) {
        const auto& labels = objects_.nodes[source->second].labels;
        for (const auto prefix :
             {migration::label::host_model, migration::label::required_feature}) {
            for (const auto& label : labels.with_prefix(prefix)) {
                out.append(" ").append(label.first.view().substr(prefix.size()));
            }
        }
    }
    for (const auto& feature : guest.cpu_features) {
        if (feature.policy == "disable" || feature.policy == "forbid") {
            out.append(" -").append(feature.name.view());
        }
    }
    return out;
}

/// Whether the VMI has since moved to the node, or anywhere if `node` is empty.
bool FailedMigrations::has_succeeded(const kube::Vmi* vmi, std::string_view node,
                                     WallTime since) const {
    return vmi != nullptr &&
           std::ranges::any_of(forecasts_.history().of(vmi->meta),
                               [node, since](const Attempt& move) {
                                   return has_arrived(move) && move.ended > since &&
                                          (node.empty() || move.state->target_node == node);
                               });
}

void FailedMigrations::add_own(const Refusal& refusal, FailureEvidence& out) const {
    const auto& [move, what, node, change, like] = refusal;
    const auto& name = objects_.nodes[node].meta.name;
    const auto cause = migration::describe(what);
    const auto title = migration_title(move);
    if (change && change->certain) {
        out.notes.push_back(title + " to " + name + " failed (" + cause +
                            "), which no longer counts: " + change->text);
        return;
    }
    auto text = title + " failed there: " + cause;
    add_finding(node,
                change ? failure_doubt(text + "; since then " + change->text, what.names)
                       : Finding{Verdict::cannot,
                                 {code_of_refusal(what.kind), Layer::truth, text, what.names},
                                 lacking_features(what)},
                out);
    if (!is_of_software(what.kind)) {
        out.notes.push_back(name +
                            " rejected the VM's CPU: labels may hide the same difference on nodes "
                            "that were not tried");
    } else if (!out.elsewhere && !has_succeeded(move.vmi, {}, move.ended)) {
        out.elsewhere = failure_doubt(
            title + " failed on " + name + ", and this node runs the same launcher image: " + cause,
            what.names);
    }
}

/// Texts do not name other VMIs, because the user may have no right to see them.
void FailedMigrations::add_others(const kube::Vmi& vmi, const migration::GuestCpu& cpu,
                                  FailureEvidence& out) const {
    std::map<RefusalKind, std::string> own_likeness;
    for (const auto& [move, what, node, change, like] : refusals_) {
        const bool is_own = move.vmi == &vmi && !move.restarted;
        const auto known = out.by_node.find(node);
        if (is_own || like.empty() || (change && change->certain) ||
            (known != out.by_node.end() && known->second.verdict == Verdict::cannot) ||
            has_succeeded(&vmi, objects_.nodes[node].meta.name, move.ended)) {
            continue;
        }
        auto [mine, is_new] = own_likeness.try_emplace(what.kind);
        if (is_new) {
            mine->second = likeness(&vmi, vmi.node.view(), what.kind);
        }
        auto needed = migration::intersect(cpu.require, lacking_features(what));
        if (!needed.empty()) {
            auto text =
                "a failed migration showed that " + migration::describe({what.kind, needed});
            add_finding(node,
                        change ? failure_doubt(text + "; since then " + change->text, needed)
                               : Finding{Verdict::cannot,
                                         {ReasonCode::feature, Layer::truth, text, needed},
                                         needed},
                        out);
        } else if (mine->second == like && known == out.by_node.end()) {
            add_finding(node,
                        failure_doubt("the migration of a similar VM failed there: " +
                                          migration::describe(what),
                                      what.names),
                        out);
        }
    }
}

/// A last failure that is no refusal by the target.
void FailedMigrations::add_last_failure(const kube::Vmi& vmi, FailureEvidence& out) const {
    const auto own = forecasts_.history().of(vmi.meta);
    if (own.empty()) {
        return;
    }
    // An unsafe migration stays unsafe, whatever ended the attempts after it.
    const auto decisive = std::find_if(own.rbegin(), own.rend(), [](const Attempt& each) {
        return has_arrived(each) ||
               each.state->failure.view().find(unsafe_migration) != std::string_view::npos;
    });
    const auto& move = decisive != own.rend() && !has_arrived(*decisive) ? *decisive : own.back();
    const auto text = move.state->failure.view();
    if (!move.state->failed || migration::find_libvirt_refusal(text)) {
        return;
    }
    const auto* kubevirt = kubevirt_in_force(objects_.kubevirts);
    const auto unsafe = text.find(unsafe_migration);
    if (unsafe != std::string_view::npos && (kubevirt == nullptr || !kubevirt->unsafe_migrations)) {
        const auto message = text.substr(unsafe, text.find_first_of("'\n", unsafe) - unsafe);
        out.elsewhere = Finding{Verdict::cannot,
                                {ReasonCode::not_migratable,
                                 Layer::truth,
                                 "libvirt on the source rejected " + migration_title(move) +
                                     ", regardless of the target: " + std::string{message},
                                 {"unsafeMigrationOverride"}}};
        return;
    }
    if (!out.repeated.empty() || !out.timeout.empty() || move.state->target_node.empty()) {
        return;
    }
    out.notes.push_back((move.object == nullptr ? "the last migration of " + vmi.meta.name
                                                : migration_title(move)) +
                        " to " + move.state->target_node.str() +
                        " failed, which does not count against the node" +
                        (text.empty() ? "" : ": " + quoted_line(text)));
}

FailureEvidence FailedMigrations::against(const kube::Vmi& subject,
                                          const migration::GuestCpu& cpu) const {
    FailureEvidence out;
    const auto& history = forecasts_.history();
    const auto own = history.of(subject.meta);
    const auto& vmi = own.empty() ? subject : *own.front().vmi;  // `subject` may be a copy
    for (const auto& refusal : refusals_) {
        if (refusal.move.vmi == &vmi && !refusal.move.restarted) {
            add_own(refusal, out);
        }
    }
    add_others(vmi, cpu, out);
    out.repeated = repeats_text(history.failures(vmi.meta));
    if (const auto* event = events_.latest(vmi, history)) {
        out.refused = "KubeVirt's last attempt to migrate the VM was refused: " +
                      quoted_line(event->message.view());
    }
    if (const auto evidence = forecasts_.certain_timeout(vmi); !evidence.empty()) {
        out.timeout = "the migration is expected to time out: " + evidence;
    }
    add_last_failure(vmi, out);
    return out;
}

}  // namespace scout::cluster
