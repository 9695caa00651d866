// SPDX-License-Identifier: Apache-2.0
#include "cluster/migrate/move_forecast.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>
#include <utility>

#include "base/text/edit_distance.h"
#include "cluster/history/forecasts.h"
#include "cluster/levels/same_cpu.h"
#include "cluster/model/find_vmi.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/model/name_list.h"
#include "cluster/placement/failed_migrations.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/scheduler/target_quota.h"
#include "migration/core/label_syntax.h"

namespace scout::cluster {
namespace {

using migration::AskedVm;
using migration::MoveReason;
using migration::MoveRequest;
using migration::MoveWish;
using migration::Verdict;

/// Null, with the reason, if there is none.
Result<const kube::Vmi*> vmi_of(const Objects& objects, const MoveRequest& request,
                                std::vector<MoveReason>& refusals) {
    if (request.vmi.empty()) {
        return nullptr;
    }
    const auto name = (request.space.empty() ? "" : request.space + "/") + request.vmi;
    auto found = migration::is_dns_subdomain(request.vmi)
                     ? find_vmi(objects, name)
                     : fail(Errc::not_found, "spec.vmiName does not match any VMI");
    if (found || found.error().code != Errc::not_found) {
        return found;
    }
    refusals.push_back({.code = "vmi-missing", .text = std::move(found.error().message)});
    return nullptr;
}

AskedVm subject_of(const Objects& objects, const kube::Vmi& vmi, const kube::Node* node,
                   const MoveRequest& request) {
    AskedVm subject;
    subject.phase = vmi.phase.str();
    subject.node = vmi.node.str();
    if (node != nullptr) {
        subject.hostname = node->labels.find(migration::hostname_label).value_or("");
    }
    const auto* movable = kube::find_condition(vmi.conditions, "LiveMigratable");
    if (movable != nullptr && movable->status == "False") {
        subject.not_movable = movable->reason.empty() ? "no reason given" : movable->reason.str();
        subject.why = movable->message.str();
    }
    for (const auto& other : objects.migrations) {
        if (other.meta.space != vmi.meta.space) {
            continue;
        }
        if (other.vmi_name == vmi.meta.name && !other.is_final() && subject.under_way.empty()) {
            subject.under_way = other.meta.name;
        }
        subject.name_taken =
            subject.name_taken || (!request.name.empty() && other.meta.name == request.name);
    }
    if (objects.migrations.empty() && vmi.migration && vmi.migration->is_under_way()) {
        subject.under_way = vmi.migration->uid;  // A dump without VMIMs shows only its UID.
    }
    if (const auto* kubevirt = kubevirt_in_force(objects.kubevirts)) {
        subject.crossing_gate = gate_enabled(kubevirt, "DecentralizedLiveMigration");
    }
    subject.own = own_selectors(objects, vmi);
    return subject;
}

/// Nodes of which the same is to be said, as reasons.
class NodeGroups {
public:
    void add(const std::string& node, std::string_view code, std::string text) {
        const auto same = std::find_if(
            groups_.begin(), groups_.end(),
            [code, &text](const Group& group) { return group.code == code && group.text == text; });
        if (same != groups_.end()) {
            same->nodes.push_back(node);
        } else if (groups_.size() < most) {
            groups_.push_back({.code = code, .text = std::move(text), .nodes = {node}});
        } else {
            more_.push_back(node);
        }
    }
    [[nodiscard]] bool empty() const noexcept { return groups_.empty(); }
    void tell(MoveForecast& out) const {
        for (const auto& group : groups_) {
            out.reasons.push_back(
                {.code = group.code, .text = first_names(group.nodes) + ": " + group.text});
        }
        if (!more_.empty()) {
            add_note(out, migration::NoteKind::warning, "more-reasons",
                     "run 'scoutctl where VM' to see the reasons for " + first_names(more_));
        }
    }

private:
    struct Group {
        std::string_view code;
        std::string text;
        std::vector<std::string> nodes;
    };
    static constexpr std::size_t most = 10;

    std::vector<Group> groups_;
    std::vector<std::string> more_;
};

/// The first things that stand against it, in one sentence.
std::string why_of(const migration::Comparison& answer) {
    constexpr std::size_t most = 3;
    std::string out;
    for (std::size_t i = 0; i < std::min(most, answer.reasons.size()); ++i) {
        out += (i == 0 ? "" : "; ") + answer.reasons[i].text;
    }
    return out + (answer.reasons.size() > most ? "; …" : "");
}

/// Whether only an earlier failure refuses the node. Its cause may have been repaired since.
bool is_refused_by_history(const migration::Comparison& answer) {
    return answer.gate != Verdict::cannot &&
           std::ranges::all_of(answer.reasons, [](const auto& reason) {
               return reason.layer == migration::Layer::stock || reason.rule == past_failure_rule;
           });
}

/// The entries of those lists that name nothing in `present`.
std::vector<std::string> absent_names(const std::vector<std::vector<std::string>>& lists,
                                      const std::set<std::string_view>& present) {
    std::vector<std::string> out;
    for (const auto& list : lists) {
        if (std::ranges::none_of(list,
                                 [&present](const auto& name) { return present.contains(name); })) {
            out.insert(out.end(), list.begin(), list.end());
        }
    }
    return out;
}

/// Says which node names and hostname labels of the request match no node. Empty if all match. A
/// node's name and its label can differ, so a node that has the value as the other one is named.
std::string absent_text(const Objects& objects, const MoveWish& wish) {
    constexpr std::size_t most_hints = 5;
    const auto hostname_of = [](const kube::Node& node) {
        return node.labels.find(migration::hostname_label).value_or(std::string_view{});
    };
    std::set<std::string_view> names;
    std::set<std::string_view> hostnames;
    for (const auto& node : objects.nodes) {
        names.insert(node.meta.name);
        hostnames.insert(hostname_of(node));
    }
    const auto named = migration::named_nodes(wish);
    const auto no_names = absent_names(named.names, names);
    const auto no_labels = absent_names(named.hostnames, hostnames);
    const std::string label{migration::hostname_label};
    std::string text = no_names.empty() ? "" : "there is no node " + first_names(no_names);
    if (no_names.size() == 1) {
        const auto near =
            nearest(no_names.front(), std::vector<std::string>(names.begin(), names.end()));
        text += near.empty() ? "" : "; did you mean '" + near + "'?";
    }
    if (!no_labels.empty()) {
        text += (text.empty() ? "" : "; ") + ("no node has the label " + label) + "=" +
                first_names(no_labels);
    }
    std::size_t hints = 0;
    for (const auto& node : objects.nodes) {
        const std::string own{hostname_of(node)};
        if ((std::ranges::count(no_labels, node.meta.name) > 0 ||
             std::ranges::count(no_names, own) > 0) &&
            ++hints <= most_hints) {
            text += "; node " + node.meta.name + " has ";
            text += own.empty() ? "no such label" : migration::pair_text(label, own);
        }
    }
    return text;
}

/// Judges one request for one VMI.
class Forecaster {
public:
    Forecaster(const Objects& objects, const kube::Vmi& vmi, const MoveRequest& request,
               MoveForecast& out)
        : objects_(objects), vmi_(vmi), request_(request), out_(out), source_(nullptr) {
        if (const auto node = find_node(objects, vmi.node.view())) {
            source_ = *node;
        }
        subject_ = subject_of(objects, vmi, source_, request);
        wish_.term = request.wish.term;
        wish_.added = migration::effective(request.wish.added, subject_.own);
        if (wish_.term) {
            wish_.added.erase(std::string{migration::sentinel_key});
        }
    }

    void judge(const migration::CpuMap* map) {
        out_.vmi = full_name(vmi_.meta);
        out_.source = vmi_.node.str();
        out_.ignored_keys = migration::ignored_keys(request_.wish.added, subject_.own);
        const bool well_formed = out_.reasons.empty();
        auto refused = migration::admission_faults(request_, subject_);
        std::move(refused.begin(), refused.end(), std::back_inserter(out_.reasons));
        std::optional<ObjectIndex> index;
        auto obstacles =
            Obstacles(objects_, objects_.scheduling ? &index.emplace(objects_) : nullptr)
                .of(vmi_, launcher_of(objects_, vmi_));
        for (auto& each : obstacles) {
            if (request_.awaits_launchers && each.code == "other-launcher") {
                each.effect = Obstacle::Effect::note;
            }
        }
        tell_not_migratable(obstacles);
        if (out_.reasons.empty()) {
            out_.verdict = MoveVerdict::pending;
            tell_state();
        }
        // A migration in flight changes pods, quota and node before another one can start.
        if (well_formed && subject_.under_way.empty() && !why_not_running(vmi_) &&
            !request_.crosses()) {
            judge_running(map, obstacles);
        }
        if (out_.verdict != MoveVerdict::refused) {
            note_unseen();
        }
        const bool host_model = vmi_.cpu_model.empty() || vmi_.cpu_model == "host-model";
        auto remarks = migration::wish_remarks(request_.wish, subject_.own, host_model);
        std::move(remarks.begin(), remarks.end(), std::back_inserter(out_.reasons));
    }

private:
    void tell(std::string_view code, std::string text) {
        out_.reasons.push_back({.code = code, .text = std::move(text)});
    }

    [[nodiscard]] bool has_reason(std::string_view code) const {
        return std::ranges::count(out_.reasons, code, &MoveReason::code) > 0;
    }

    /// Adds the reasons after the first, which admission reports. Between clusters KubeVirt copies
    /// the disks.
    void tell_not_migratable(const std::vector<Obstacle>& obstacles) {
        bool reported = !subject_.not_movable.empty();
        const bool copies = request_.send_to || request_.receive;
        for (const auto& each : obstacles) {
            if (each.code == "not-migratable" && !std::exchange(reported, false) &&
                !(copies && each.key == "DisksNotLiveMigratable")) {
                tell(each.code, each.text);
            }
        }
    }

    /// States in which KubeVirt admits the migration and chooses no target here (dossier §16).
    void tell_state() {
        if (vmi_.deletion) {
            tell("being-deleted",
                 "the VMI is being deleted: KubeVirt accepts the migration but does not start it");
        } else if (request_.crosses()) {
            out_.uncertain = out_.may_be_forced = true;
            tell("other-cluster",
                 std::string{"the target pod is created in the receiving cluster"} +
                     (request_.receive
                          ? "; if that is this cluster, the sending cluster determines when"
                          : ": its nodes cannot be checked from here"));
        } else if (subject_.phase != "Running") {
            tell("not-running",
                 "the VMI is not running yet, its phase is " +
                     (subject_.phase.empty() ? std::string{"not set"} : subject_.phase) +
                     ": KubeVirt accepts the migration and starts it when the VMI is running");
        }
    }

    void judge_running(const migration::CpuMap* map, const std::vector<Obstacle>& obstacles) {
        tell_waits(obstacles);
        if (source_ == nullptr) {
            out_.uncertain = out_.may_be_forced = out_.reasons.empty();
            tell("source-absent",
                 "node " + vmi_.node.str() + ", where the VMI runs, is missing from the input");
        } else if (out_.reasons.empty()) {
            place(map, obstacles);
        } else {
            tell_missing_targets(map);
        }
    }

    /// Everything that keeps the migration of a running VM Pending.
    void tell_waits(const std::vector<Obstacle>& obstacles) {
        for (const auto& each : obstacles) {
            if (each.effect == Obstacle::Effect::blocks && each.code != "not-migratable") {
                tell(each.code, each.text);
            }
        }
        // It would not wait, it would fail. The guest keeps running, so the user may try.
        if (out_.verdict == MoveVerdict::pending && has_reason("launcher-upgrade")) {
            out_.verdict = MoveVerdict::refused;
            out_.may_be_forced = out_.reasons.size() == 1;
        }
        // virt-controller checks this timeout only when no backup runs.
        if (out_.verdict == MoveVerdict::pending && has_reason("utility-volumes") &&
            !has_reason("backup")) {
            const auto of_cluster = utility_volumes_timeout(kubevirt_in_force(objects_.kubevirts));
            out_.give_up_seconds =
                std::max<std::int64_t>(request_.utility_volumes_seconds.value_or(of_cluster), 0);
        }
    }

    /// What else may keep a migration that is made from its end (dossier §6.5).
    void note_unseen() {
        const bool known = knows_quotas(objects_, vmi_);
        if (!known || launcher_of(objects_, vmi_) == nullptr) {
            const auto quotas = "ResourceQuotas of namespace " + vmi_.meta.space.str();
            add_note(out_, migration::NoteKind::assumption,
                     known ? "quotas-not-checked" : "no-quotas",
                     (known ? quotas + " are not checked, because the launcher pod was not read"
                            : "no " + quotas + " were found") +
                         "; if the source and target pods together exceed a quota, the migration "
                         "waits without a timeout (migrationRejectedByResourceQuota)");
        }
    }

    /// Sorts the nodes that meet the request by their results, and returns how many there are.
    std::size_t sort_nodes(const migration::Placement& placement) {
        std::size_t met = 0;
        auto node = objects_.nodes.begin();  // the answers are in the same order
        for (const auto& answer : placement.nodes) {
            node = std::find_if(node, objects_.nodes.end(), [&answer](const auto& each) {
                return each.meta.name == answer.node;
            });
            if (migration::meets(wish_, node->labels, answer.node)) {
                ++met;
                sort_in(answer);
            }
        }
        return met;
    }

    void place(const migration::CpuMap* map, const std::vector<Obstacle>& obstacles) {
        auto placement = place_without_obstacles(objects_, vmi_, map, wish_, nullptr);
        apply_obstacles(obstacles, placement);
        std::move(placement.notes.begin(), placement.notes.end(), std::back_inserter(out_.notes));
        out_.note_kinds.merge(placement.note_kinds);
        const auto met = sort_nodes(placement);
        if (!dangerous_.empty()) {
            tell_danger();
            return;
        }
        if (!out_.candidates.empty()) {
            out_.verdict = times_out_ ? MoveVerdict::pending : MoveVerdict::ok;
            out_.uncertain = out_.may_be_forced = times_out_;
            gaps_.tell(out_);
            unknown_.tell(out_);
            tell_timeout();
            return;
        }
        out_.may_be_forced = unknown_nodes_ > 0 || may_be_repaired_;
        if (unknown_nodes_ > 0) {
            out_.uncertain = true;
        } else if (!gaps_.empty()) {
            out_.verdict = MoveVerdict::refused;  // it would not wait, it would fail
        } else {
            out_.give_up_seconds = request_.give_up_seconds;
        }
        tell_no_candidate(met);
    }

    /// Also names a timeout that rests on assumptions, which does not change the verdict.
    void tell_timeout() {
        if (const auto next = Forecasts(objects_).of(vmi_); !next.converges) {
            tell(timeout_rule,
                 std::string{"the migration "} + (times_out_ ? "is expected to" : "may") +
                     " time out: " + next.evidence + "; 'scoutctl check' shows the fix");
        } else if (next.last) {
            add_note(out_, migration::NoteKind::assumption, "last-migration",
                     "its last migration had " + stats_text(*next.last));
        }
    }

    /// The scheduler may choose any matching node, so one dangerous node is enough.
    void tell_danger() {
        out_.uncertain = true;
        tell("guest-at-risk",
             "KubeVirt may choose " + first_names(dangerous_) + ", where the guest may crash" +
                 (out_.candidates.empty() ? ""
                                          : "; use --to with a node that has the same CPU: " +
                                                first_names(out_.candidates)));
        out_.candidates.clear();
        unknown_.tell(out_);
    }

    /// For a VM with an obstacle: says whether it would also lack a target without that obstacle.
    void tell_missing_targets(const migration::CpuMap* map) {
        const auto met = sort_nodes(place_without_obstacles(objects_, vmi_, map, wish_, nullptr));
        if (out_.candidates.empty() && unknown_nodes_ == 0 && !has_reason("already-there")) {
            tell_no_candidate(met);
        }
        out_.candidates.clear();
    }

    /// `met`: how many nodes have all that the request asks for.
    void tell_no_candidate(std::size_t met) {
        if (met == 0) {
            tell_unmet();
            return;
        }
        const std::string which = wish_.empty() ? "" : " matching the selector";
        const auto all = std::to_string(met) + " nodes" + which;
        if (unknown_nodes_ > 0) {
            tell("no-candidate", "it is not known whether " +
                                     (met == 1 ? "the only node" + which : "any of " + all) +
                                     " can accept the VM now");
        } else {
            tell("no-candidate",
                 (met == 1 ? "the only node" + which + " cannot" : "none of " + all + " can") +
                     " accept the VM now");
        }
        gaps_.tell(out_);
        cannot_.tell(out_);
        unknown_.tell(out_);
    }

    void sort_in(const migration::NodeAnswer& answer) {
        const auto& found = answer.comparison;
        if (found.gate != Verdict::cannot && endangers_guest(found)) {
            dangerous_.push_back(answer.node);
        }
        may_be_repaired_ =
            may_be_repaired_ || (found.verdict == Verdict::cannot && is_refused_by_history(found));
        if (found.verdict == Verdict::can || only_times_out(found)) {
            times_out_ = found.verdict != Verdict::can;
            out_.candidates.push_back(answer.node);
        } else if (found.verdict == Verdict::unknown) {
            ++unknown_nodes_;
            unknown_.add(answer.node, "not-certain", "unknown: " + why_of(found));
        } else if (fails_there(found)) {
            gaps_.add(answer.node, "gap",
                      "KubeVirt would allow the migration, but it would fail: " + why_of(found));
        } else {
            cannot_.add(
                answer.node,
                found.reasons.empty() ? "no-candidate" : to_string(found.reasons.front().code),
                why_of(found));
        }
    }

    /// Why no other node has all that is asked for.
    void tell_unmet() {
        if (migration::meets(wish_, source_->labels, source_->meta.name)) {
            tell("already-there", "the VM runs on " + source_->meta.name +
                                      ", the only node that matches the selector, and cannot "
                                      "migrate to its current node");
            return;
        }
        if (auto absent = absent_text(objects_, wish_); !absent.empty()) {
            tell("node-absent", std::move(absent));
            return;
        }
        tell("no-node-matches", "no node matches the selector: " + to_text(wish_));
    }

    const Objects& objects_;
    const kube::Vmi& vmi_;
    const MoveRequest& request_;
    MoveForecast& out_;
    const kube::Node* source_;
    AskedVm subject_;
    MoveWish wish_;  ///< what of it has an effect
    NodeGroups cannot_;
    NodeGroups gaps_;
    NodeGroups unknown_;
    std::size_t unknown_nodes_ = 0;
    std::vector<std::string> dangerous_;
    bool may_be_repaired_ = false;
    bool times_out_ = false;
};

}  // namespace

std::string_view to_string(MoveVerdict verdict) noexcept {
    switch (verdict) {
        case MoveVerdict::ok:
            return "ok";
        case MoveVerdict::refused:
            return "refused";
        case MoveVerdict::pending:
            break;
    }
    return "pending";
}

Result<MoveForecast> forecast_move(const Objects& objects, const MoveRequest& request,
                                   const migration::CpuMap* map) {
    MoveForecast out;
    if (migration::is_dns_subdomain(request.vmi)) {
        out.vmi = (request.space.empty() ? "" : request.space + "/") + request.vmi;
    }
    out.wish = to_text(request.wish);
    out.notes = request.notes;
    out.reasons = migration::request_faults(request);
    const auto vmi = vmi_of(objects, request, out.reasons);
    if (!vmi) {
        return fail(vmi.error());
    }
    if (*vmi != nullptr) {
        Forecaster(objects, **vmi, request, out).judge(map);
    }
    return out;
}

}  // namespace scout::cluster
