// SPDX-License-Identifier: Apache-2.0
#include "cluster/migrate/disk_forecast.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <utility>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "cluster/disks/disk_planner.h"
#include "cluster/guard/by_name.h"
#include "cluster/migrate/move_object.h"
#include "cluster/model/name_list.h"
#include "cluster/policy/migration_numbers.h"
#include "kube/json/json_pointer.h"

namespace scout::cluster {
namespace disk_forecasting {
namespace {

using migration::MoveRequest;
using migration::Verdict;

/// Each explained node costs a pass over the cluster, or a line of output.
constexpr std::size_t max_explained = 10;

bool is_requested(const Objects& objects, const MoveRequest& request, const std::string& name) {
    const auto* node = guarding::named(objects.nodes, "", name);
    return node == nullptr || migration::meets(request.wish, node->labels, name);
}

std::string new_class(const Objects& objects, std::string_view ns, const disk_move::Disk& disk) {
    const auto* claim = objects.scheduling == nullptr
                            ? nullptr
                            : guarding::named(objects.scheduling->claims, ns, disk.new_claim);
    boost::system::error_code ignored;
    return claim != nullptr
               ? claim->storage_class
               : std::string{kube::pointer::text(boost::json::parse(disk.manifest, ignored),
                                                 "/spec/storageClassName")};
}

void describe_open_move(const Objects& objects, const Excerpt& vm, const MoveRequest& request,
                        std::string_view storage_class, DiskForecast& out) {
    const auto record =
        disk_move::parse_record(vm.annotations.find(disk_move::record_annotation).value_or(""));
    if (!record || record->vm_uid != vm.meta.uid) {
        out.plan.refuse(
            "bad-record",
            fmt::format("the annotation {} cannot be used: {}", disk_move::record_annotation,
                        record ? "it was copied from another VM" : record.error().message),
            record ? "check the VM's claims and run strategy, and remove the annotation"
                   : "use the version of scoutctl that began the move");
        return;
    }
    out.open = record->phase;
    out.disks = replan_disks(objects, out.move.vmi, *record, storage_class);
    out.target = record->target;
    out.move.source = record->source;
    const auto* way_out = "continue it with --move-disks alone, or go back with --cancel";
    if (!is_requested(objects, request, out.target)) {
        out.plan.refuse("other-move", "the VM has an open disk move to node " + out.target,
                        way_out);
    }
    for (const auto& disk : record->disks) {
        const auto actual = new_class(objects, request.space, disk);
        if (!storage_class.empty() && !actual.empty() && actual != storage_class) {
            out.plan.refuse("other-move", "the VM has an open disk move to class " + actual,
                            way_out);
            break;
        }
    }
}

/// Lower is better.
int rank_of(const MoveForecast& move) {
    if (move.verdict == MoveVerdict::ok) {
        return 0;
    }
    return (move.may_be_forced ? 1 : 3) + (move.uncertain ? 0 : 1);
}

/// Adds the first issue of each node. A node that may fit outranks those that do not.
void add_node_issues(const std::vector<DiskFit>& fits, DiskIssues& out) {
    const auto worst = std::ranges::count(fits, Verdict::unknown, &DiskFit::verdict) > 0
                           ? Verdict::unknown
                           : Verdict::cannot;
    std::vector<std::string> others;
    for (const auto& fit : fits) {
        if (fit.verdict() != worst ||
            std::ranges::count(out.issues, fit.issues.front().text, &DiskIssue::text) > 0) {
            continue;
        }
        if (static_cast<std::size_t>(std::ranges::count(out.issues, worst, &DiskIssue::verdict)) <
            max_explained) {
            out.add(fit.issues.front());
        } else {
            others.push_back(fit.node);
        }
    }
    if (!others.empty()) {
        out.note("more-reasons", "use --to NODE to see the reasons for " + first_names(others));
    }
}

/// Finds the target of a plan that is possible in itself.
class TargetSearch {
public:
    TargetSearch(const Objects& objects, const MoveRequest& request, const migration::CpuMap* map,
                 DiskForecast& out)
        : assumed_(assume_disks_move(objects, std::span{&out.plan, 1})),
          request_(request),
          map_(map),
          out_(out) {}

    Status run(const DiskPlanner& planner) {
        auto fits = planner.targets(out_.plan);
        std::erase_if(
            fits, [this](const auto& fit) { return !is_requested(assumed_, request_, fit.node); });
        if (fits.empty()) {
            return forecast_move(assumed_, request_, map_).map([this](MoveForecast move) {
                out_.move = std::move(move);
            });
        }
        std::vector<std::string> candidates;
        for (auto& fit : fits) {
            const auto storage = planner.ledger().check(out_.plan, fit.node);
            if (storage.verdict() == Verdict::can) {
                try_node(storage, fit);
            }
            if (fit.verdict() == Verdict::can) {
                candidates.push_back(fit.node);
            }
        }
        if (!best_.node.empty() && (rank_of(out_.move) == 0 || out_.move.may_be_forced)) {
            accept(std::move(candidates));
        } else {
            explain(std::move(fits));
        }
        return {};
    }

private:
    /// Keeps the best forecast. `fit` gains the reason why the node cannot be named.
    void try_node(const DiskFit& storage, DiskFit& fit) {
        const migration::MoveWish wish{
            .term = migration::NodeSelectorTerm{
                .expressions = {},
                .fields = {{.key = "metadata.name", .op = "In", .values = {fit.node}}}}};
        auto labels = as_added_selector(wish, assumed_.nodes);
        if (!labels) {
            fit.refuse("hostname", labels.error().message);
            return;
        }
        if (!best_.node.empty() && (rank_of(out_.move) == 0 || ++tried_ >= max_explained)) {
            return;
        }
        auto pinned = request_;
        pinned.wish = {.added = *labels};
        auto move = forecast_move(assumed_, pinned, map_);
        if (move && (best_.node.empty() || rank_of(*move) < rank_of(out_.move))) {
            out_.move = *std::move(move);
            out_.hostname = labels->begin()->second;
            best_ = storage;
            // It would speak of a selector that the user has not given.
            if (out_.move.reasons.size() > 1 && out_.move.reasons.front().code == "no-candidate") {
                out_.move.reasons.erase(out_.move.reasons.begin());
            }
        }
    }

    void accept(std::vector<std::string> candidates) {
        out_.target = best_.node;
        out_.disks = record_disks(out_.plan, best_);
        for (const auto& note : best_.issues) {
            out_.plan.add(note);
        }
        candidates.push_back(best_.node);
        std::ranges::sort(candidates);
        candidates.erase(std::ranges::unique(candidates).begin(), candidates.end());
        out_.move.candidates = std::move(candidates);
    }

    void explain(std::vector<DiskFit> fits) {
        std::erase_if(fits, [this](const auto& fit) { return fit.node == best_.node; });
        if (!out_.move.uncertain) {
            add_node_issues(fits, out_.plan);
        }
    }

    Objects assumed_;
    const MoveRequest& request_;
    const migration::CpuMap* map_;
    DiskForecast& out_;
    DiskFit best_;
    std::size_t tried_ = 0;
};

/// An unknown that --force overrides.
void add_doubt(DiskForecast& out, std::string code, std::string text, std::string way_out) {
    out.plan.add({.verdict = Verdict::unknown,
                  .code = std::move(code),
                  .text = std::move(text),
                  .way_out = std::move(way_out)});
    out.move.may_be_forced = true;
}

void check_completion_timeout(const Objects& objects, const kube::Vmi& vmi, DiskForecast& out) {
    const auto* ns = guarding::named(objects.namespaces, "", vmi.meta.space.view());
    const auto settings =
        migration_numbers(vmi, ns == nullptr ? kube::Labels{} : ns->labels,
                          plain_policies(objects.policies), kubevirt_in_force(objects.kubevirts))
            .settings;
    const auto time = out.time.value_or(Forecast{});
    const auto limit = migration::completion_limit(settings, memory_of(vmi) + time.disk_bytes);
    const bool disrupts = settings.allow_workload_disruption;
    if (time.converges && !(disrupts && limit.count() > 0 && time.seconds > limit.count())) {
        return;
    }
    std::erase_if(out.move.reasons,
                  [](const auto& each) { return each.code == "will-not-converge"; });
    const auto* disruption = settings.allow_post_copy ? "tries post-copy" : "pauses the guest";
    add_doubt(
        out, "will-not-converge",
        fmt::format("the copy is expected to reach the completion timeout, at which KubeVirt {}{}",
                    disrupts ? disruption : "aborts it", time.certain ? ": " + time.evidence : ""),
        "raise the limits with 'scoutctl policy tune', using --bandwidth or --completion-timeout");
}

/// What may go wrong with a move that has a target.
void add_risks(const Objects& objects, const kube::Vmi& vmi, DiskForecast& out) {
    auto& issues = out.plan.issues;
    if (const auto found = std::ranges::find(issues, "capacity-not-published", &DiskIssue::code);
        found != issues.end()) {
        const auto unseen = std::move(*found);
        issues.erase(found);
        add_doubt(out, unseen.code, unseen.text, "check the free space for " + out.target);
    }
    check_completion_timeout(objects, vmi, out);
    const auto* kubevirt = kubevirt_in_force(objects.kubevirts);
    if (!out.requested.empty() && kubevirt != nullptr &&
        !kubevirt->workload_updates.methods.empty()) {
        out.plan.note("target-not-binding",
                      "with workloadUpdateMethods, KubeVirt may begin the migration first, and "
                      "choose any node that reaches the new claims");
    }
}

/// A move that would wait is not begun.
void settle_verdict(DiskForecast& out) {
    auto& move = out.move;
    if (out.plan.verdict() != Verdict::can) {
        move.verdict = MoveVerdict::refused;
        move.uncertain = out.plan.verdict() == Verdict::unknown;
    }
    if (move.verdict != MoveVerdict::ok) {
        move.verdict = move.uncertain ? MoveVerdict::pending : MoveVerdict::refused;
        move.candidates.clear();
    }
    move.may_be_forced = move.may_be_forced && !out.disks.empty();
    move.give_up_seconds.reset();
    // The plan lists the disks.
    std::erase_if(move.notes, [&move](const std::string& note) {
        return code_of_note(move.note_kinds, note) == "disks-copied";
    });
    for (const auto& issue : out.plan.issues) {
        if (issue.verdict == Verdict::can &&
            (!out.target.empty() || issue.code == "more-reasons")) {
            add_note(move, migration::NoteKind::warning, issue.code, issue.text);
        }
    }
    std::erase_if(out.plan.issues, [](const auto& each) { return each.verdict == Verdict::can; });
}

}  // namespace
}  // namespace disk_forecasting

const Excerpt* vm_with_disk_move(const Objects& objects, std::string_view vm) {
    const auto slash = vm.find('/');
    const auto* found =
        objects.guard == nullptr
            ? nullptr
            : guarding::named(objects.guard->vms, vm.substr(0, slash), vm.substr(slash + 1));
    return found != nullptr && found->annotations.contains(disk_move::record_annotation) ? found
                                                                                         : nullptr;
}

Result<DiskForecast> forecast_disk_move(const Objects& objects,
                                        const migration::MoveRequest& request,
                                        std::string_view storage_class,
                                        const migration::CpuMap* map) {
    const auto name = request.space + "/" + request.vmi;
    DiskForecast out{.move = {.verdict = MoveVerdict::ok, .vmi = name}};
    for (const auto& node : objects.nodes) {
        if (!request.wish.empty() && migration::meets(request.wish, node.labels, node.meta.name)) {
            out.requested.push_back(node.meta.name);
        }
    }
    if (const auto* vm = vm_with_disk_move(objects, name)) {
        disk_forecasting::describe_open_move(objects, *vm, request, storage_class, out);
    } else {
        const DiskPlanner planner(objects, map);
        out.plan = planner.plan(name, storage_class);
        const auto* vmi = guarding::named(objects.vmis, request.space, request.vmi);
        if (vmi != nullptr) {
            out.move.source = vmi->node.str();
            if (!out.plan.disks.empty()) {
                out.time =
                    Forecasts(objects).of(*vmi, static_cast<std::uint64_t>(out.plan.bytes()));
            }
        }
        auto searched =
            out.plan.verdict() == migration::Verdict::can
                ? disk_forecasting::TargetSearch(objects, request, map, out).run(planner)
                : Status{};
        if (!searched) {
            return fail(std::move(searched.error()));
        }
        if (vmi != nullptr && !out.target.empty()) {
            disk_forecasting::add_risks(objects, *vmi, out);
        }
    }
    out.move.wish = to_text(request.wish);
    disk_forecasting::settle_verdict(out);
    return out;
}

}  // namespace scout::cluster
