// SPDX-License-Identifier: Apache-2.0
#include "drain/disks/phases.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "drain/disks/evidence.h"
#include "drain/disks/writes.h"

namespace scout::drain::disks {
namespace {

constexpr std::chrono::minutes reaction_limit{1};  ///< for what KubeVirt does within seconds
constexpr std::chrono::minutes scheduling_limit{2};
constexpr std::chrono::minutes stall_limit{10};
/// Migrations that one run deletes before it lets KubeVirt's next one run.
constexpr std::size_t max_deletions = 8;
constexpr std::string_view fence_hostname = "virt-scout-fence.invalid";

/// Why the VM must not be given the new claims now. Empty if it may.
std::string_view obstacle(const View& view, const Record& record) {
    if (!view.is_alive() || is_deleted(view.vm) || is_deleted(view.launcher()) ||
        view.has_request("Stop") || run_strategy_of(view.vm) == "Halted") {
        return "the VM is stopped or stopping";
    }
    if (view.vm_side(record) != Side::old_claims || view.vmi_side(record) != Side::old_claims ||
        view.guest_side(record) != Side::old_claims) {
        return "the VM, its VMI and a running launcher do not all have the planned claims";
    }
    if (has_condition(view.vm, "RestartRequired")) {
        return "the VM has the condition RestartRequired";
    }
    return view.has_pending_copy() || view.is_handed_off() || !view.migrations.empty()
               ? "the VM has an unfinished migration"
               : "";
}

void note_source(const View& view, Record& record) {
    record.source = text(view.vmi, "/status/nodeName");
    record.arrived = text(view.vmi, "/status/migrationState/endTimestamp");
}

/// One round's decision for an open move.
class Decider {
public:
    Decider(const View& view, Record record, const Request& request, Memory& memory)
        : view_(view),
          request_(request),
          memory_(memory),
          earlier_waits_(std::exchange(memory.waits, {})),
          out_{.record = std::move(record)} {}

    Decision decide() && {
        hold_run_strategy();
        if (view_.is_alive() && view_.has_vmi_of(record_)) {
            with_guest();
        } else {
            without_guest();
        }
        return std::move(out_);
    }

private:
    /// Whether every round has come here for that long.
    bool has_waited(std::string_view what, std::chrono::seconds limit) {
        const auto since = earlier_waits_.try_emplace(what, memory_.now).first->second;
        memory_.waits[what] = since;
        return memory_.now - since >= limit;
    }

    void wait_for(std::string_view what) {
        if (has_waited(what, stall_limit)) {
            stop(End::unfinished, "stalled",
                 fmt::format("it waited {} minutes for {}", stall_limit.count(), what));
        }
    }

    void stop(End end, std::string reason, std::string why) {
        out_.stop = Stop{.end = end, .reason = std::move(reason), .text = std::move(why)};
    }

    void go_back(std::string_view reason, std::string_view detail) {
        if (record_.reason.empty()) {
            record_.reason = reason;
            record_.detail = detail;
        }
    }

    void change(const json::object& spec) {
        for (const auto& each : spec) {
            out_.spec[each.key()] = each.value();
        }
    }

    void set_update_strategy(std::string_view value) {
        if (text(view_.vm, "/spec/updateVolumesStrategy") != value) {
            out_.spec["updateVolumesStrategy"] = value.empty() ? json::value() : json::value(value);
        }
    }

    /// Whether the phase or the VM's claims change.
    bool enter(Phase phase, Side named) {
        const auto spec = claims_spec(view_.vm, record_, named);
        change(spec);
        return std::exchange(record_.phase, phase) != phase || !spec.empty();
    }

    void create_migration(std::string_view prefix, std::string_view hostname) {
        out_.operation = op::CreateMigration{
            .vmi = meta_of(view_.vmi),
            .name = fmt::format("{}{}-{}-{}", prefix, record_.id, meta_of(view_.vm).version,
                                memory_.attempts.size() + 1),
            .hostname = std::string{hostname},
            .drained = record_.drained};
    }

    /// Deletes the fences, or the other migrations. Returns whether any is unfinished.
    bool end_migrations(bool fences) {
        bool found = false;
        for (const auto& each : view_.migrations) {
            found = found || is_fence(each) == fences;
            if (is_fence(each) == fences && !is_deleted(each)) {
                out_.operation = op::DeleteMigration{.migration = meta_of(each)};
            }
        }
        return found;
    }

    /// Whether a migration would be admitted and copy the disks. An earlier revert would not count
    /// as a cancellation, and would leave migratedVolumes on the VMI.
    [[nodiscard]] bool is_accepted() const {
        return view_.vmi_side(record_) == Side::new_claims &&
               has_condition(view_.vmi, "VolumesChange") &&
               text(condition(view_.vmi, "LiveMigratable"), "/status") != "False";
    }

    [[nodiscard]] bool is_rejected() const {
        return view_.vmi_side(record_) == Side::old_claims &&
               has_condition(view_.vm, "RestartRequired");
    }

    void hold_run_strategy();
    void with_guest();
    void hold();
    bool prepare_claims();
    void create_planned_claim(Disk disk);
    void copy();
    void watch_migration(const json::value& migration);
    void start_attempt();
    void cancel();
    void revert();
    bool is_revert_ignored();
    void finish_with_guest(Side side);
    void without_guest();
    bool is_wrong_start(Side good);
    void leave_undecided(std::string_view reason, std::string_view why);
    void finish_without_guest(Side good);
    bool has_other_claims();
    bool label_claims();
    void close();

    const View& view_;
    const Request& request_;
    Memory& memory_;
    std::map<std::string_view, SteadyTime> earlier_waits_;
    Decision out_;
    Record& record_ = out_.record;
};

/// A strategy that the owner sets meanwhile takes effect after the move. Halted does so at once.
void Decider::hold_run_strategy() {
    const auto strategy = run_strategy_of(view_.vm);
    if (strategy == "Manual" || strategy == "Halted") {
        return;
    }
    if (!view_.is_alive() || !view_.has_vmi_of(record_)) {
        record_.start = true;
        record_.accepted = false;  // A new VMI no longer proves that the copy finished.
    } else if (strategy == record_.run_strategy && record_.phase != Phase::finishing) {
        go_back("edited", "something set the run strategy back");
    }
    record_.halted = false;
    record_.run_strategy = strategy;
    record_.uses_running = has(view_.vm, "/spec/running");
    change(run_strategy_spec("Manual", false));
}

void Decider::with_guest() {
    const auto side = view_.guest_side(record_);
    if (record_.phase == Phase::holding && side != Side::new_claims) {
        hold();
    } else if (side == Side::unknown) {
        wait_for("a running launcher with the old or the new claims");
    } else if (side == Side::new_claims || record_.phase == Phase::finishing) {
        finish_with_guest(side);
    } else if (text(view_.vmi, "/status/nodeName") != record_.source) {
        note_source(view_, record_);  // It migrated on shared claims.
    } else if (is_switching(view_, record_)) {
        record_.good = good_claims(view_, record_);  // The VMI may be gone by the next round.
        wait_for("the guest to arrive on the target");
    } else if (record_.phase == Phase::reverting) {
        revert();
    } else if (view_.vm_side(record_) != Side::new_claims) {
        go_back("edited", "something changed the VM's volumes");
        enter(Phase::reverting, Side::old_claims);
    } else {
        // Without it, KubeVirt would start the VM on a partial copy.
        set_update_strategy("Migration");
        record_.accepted = record_.accepted || has_condition(view_.vm, "VolumesChange");
        record_.reason.empty() ? copy() : cancel();
    }
}

void Decider::hold() {
    if (const auto why = obstacle(view_, record_); !why.empty()) {
        go_back("changed", why);
    }
    if (!record_.reason.empty()) {
        record_.good = Side::old_claims;
        enter(Phase::finishing, Side::old_claims);
    } else if (!out_.spec.empty() || text(view_.vm, "/status/runStrategy") != "Manual" ||
               !view_.is_observed() || has_condition(view_.vm, "VolumesChange")) {
        if (has_waited("Manual", reaction_limit)) {
            go_back("not-accepted", "virt-controller did not confirm the run strategy Manual");
        }
    } else if (prepare_claims()) {
        for (auto& disk : record_.disks) {
            disk.manifest.clear();
        }
        note_source(view_, record_);
        set_update_strategy("Migration");
        enter(Phase::copying, Side::new_claims);
    }
}

/// Whether all new claims are this move's. The copy overwrites them.
bool Decider::prepare_claims() {
    for (const auto& disk : record_.disks) {
        const auto& claim = view_.claim(disk.new_claim);
        if (view_.has_made(record_, disk) && role_of(claim) == stored::role_new &&
            !is_deleted(claim)) {
            continue;
        }
        if (claim.is_null() && !disk.manifest.empty()) {
            create_planned_claim(disk);
        } else if (disk.manifest.empty() && role_of(claim) == stored::role_unused &&
                   !is_deleted(claim) &&
                   annotation(claim, stored::vm_annotation) == text(view_.vm, "/metadata/name")) {
            out_.operation = label_claim(view_.vm, record_, disk, stored::role_new, claim);
        } else {
            go_back("changed",
                    fmt::format("the claim {} is not free for the copy", disk.new_claim));
        }
        return false;
    }
    return true;
}

void Decider::create_planned_claim(Disk disk) {
    const bool is_own = !request_.disks.empty() && request_.target == record_.target;
    for (const auto& planned : is_own ? request_.disks : request_.replanned) {
        if (planned.new_claim == disk.new_claim && !planned.manifest.empty()) {
            disk.manifest = planned.manifest;
            out_.operation = create_claim(view_.vm, record_, disk);
            return;
        }
    }
    go_back("changed", "a new claim no longer fits its node, or --storage-class was not repeated");
}

void Decider::copy() {
    if (end_migrations(true)) {
        wait_for("the fence migration to end");
    } else if (is_rejected()) {
        go_back("rejected", fmt::format("KubeVirt rejected the change: {}",
                                        text(condition(view_.vm, "RestartRequired"), "/message")));
    } else if (!view_.migrations.empty()) {
        watch_migration(view_.migrations.front());
    } else if (view_.is_handed_off()) {
        wait_for("the migration to end");
    } else if (is_accepted() && record_.accepted) {
        start_attempt();
    } else if (has_waited("acceptance", reaction_limit)) {
        go_back("not-accepted", "KubeVirt did not make the VMI migratable with the new claims");
    }
}

void Decider::watch_migration(const json::value& migration) {
    const auto meta = meta_of(migration);
    memory_.attempts.insert(meta.name);
    if (std::cmp_greater(memory_.attempts.size(), request_.attempts)) {
        go_back("failed", "the copy failed in each attempt");
    } else if (is_deleted(migration) && !memory_.deleted.contains(meta.name)) {
        go_back("cancelled", fmt::format("the migration {} was deleted", meta.name));
    }
    const auto& target =
        find_by(view_.pods, "/metadata/labels/kubevirt.io~1migrationJobUID", meta.uid);
    const auto& scheduled = condition(target, "PodScheduled");
    if (is_deleted(target)) {
        end_migrations(false);  // The copy would go on, and the guest end with that pod.
    } else if (text(scheduled, "/reason") == "Unschedulable" &&
               has_waited("scheduling", scheduling_limit)) {
        go_back("unschedulable",
                fmt::format("the target pod fits no node: {}", text(scheduled, "/message")));
    }
}

void Decider::start_attempt() {
    // An earlier target may still lock the image.
    const bool is_in_use = std::ranges::any_of(view_.pods, [this](const json::value& pod) {
        return !is_final(pod) && pod_side(pod, record_) == Side::new_claims;
    });
    if (std::cmp_greater_equal(memory_.attempts.size(), request_.attempts)) {
        const auto why = text(view_.vmi, "/status/migrationState/failureReason");
        go_back("failed",
                fmt::format("the copy failed in each attempt{}{}", why.empty() ? "" : ": ", why));
    } else if (!view_.has_request("Stop") && run_strategy_of(view_.vm) != "Halted" &&
               (!is_in_use || has_waited("the last target", reaction_limit))) {
        create_migration("scoutctl-disks-", record_.hostname);
    }
}

/// Under RestartRequired, the VMI keeps the new claims whatever the VM names.
bool Decider::is_revert_ignored() {
    if (view_.vmi_side(record_) != Side::new_claims || !view_.is_observed() ||
        !has_condition(view_.vm, "RestartRequired")) {
        return false;
    }
    record_.good = Side::unknown;
    if (!enter(Phase::cancelling, Side::new_claims) && out_.spec.empty()) {
        stop(End::unfinished, "restart-required",
             fmt::format("{}, but KubeVirt cannot go back while the VM has RestartRequired; undo "
                         "the edit that raised it, or finish the move",
                         record_.detail));
        record_.phase = Phase::copying;
        record_.reason.clear();
        record_.detail.clear();
    }
    return true;
}

void Decider::cancel() {
    if (is_revert_ignored()) {
        return;
    }
    record_.phase = Phase::cancelling;
    const bool is_fenced = !view_.migrations.empty() && !is_deleted(view_.migrations.front());
    if (end_migrations(false)) {
        if (memory_.deleted.size() < max_deletions) {
            wait_for("the migration to end");
            return;
        }
        out_.operation = op::Wait{};
        wait_for("KubeVirt to stop creating migrations, as it does for an evicted VM");
    } else if (view_.migrations.empty() && is_accepted() && !memory_.is_refused) {
        create_migration(stored::fence_prefix, fence_hostname);
        wait_for("the fence migration to be admitted");
    } else if (view_.is_handed_off() || (is_accepted() && !view_.is_observed())) {
        wait_for("KubeVirt to end the copy");
    } else if (is_fenced || is_rejected() || memory_.is_refused ||
               record_.reason == "not-accepted" || has_waited("acceptance", reaction_limit)) {
        record_.good = has_stayed(view_, record_) ? Side::old_claims : Side::unknown;
        enter(Phase::reverting, Side::old_claims);
    }
}

void Decider::revert() {
    if (is_revert_ignored() || enter(Phase::reverting, Side::old_claims)) {
        return;
    }
    if (end_migrations(false) || view_.is_handed_off()) {
        record_.good = Side::unknown;
        wait_for("the migration to end");
    } else if (has_other_claims()) {
        return;
    } else if (view_.vmi_side(record_) != Side::old_claims || !view_.is_observed()) {
        wait_for("KubeVirt to give the VMI its old claims");
    } else if (!view_.has_pending_copy() || has_waited("the cancellation", reaction_limit)) {
        if (view_.has_pending_copy()) {
            record_.detail +=
                "; the VMI still lists the copy, so restart the VM before it migrates";
        }
        record_.good = Side::old_claims;
        record_.phase = Phase::finishing;
    }
}

void Decider::finish_with_guest(Side side) {
    const bool differs = view_.vmi_side(record_) != side;
    const bool is_news = std::exchange(record_.good, side) != side;
    if (differs && view_.has_pending_copy() && (end_migrations(false) || view_.is_handed_off())) {
        wait_for("the migration to end");  // An edit has begun a move in the other direction.
        return;
    }
    const bool is_split = differs && !view_.has_pending_copy();
    if (is_split) {
        // KubeVirt would take the right names for another move.
        set_update_strategy("");
        record_.reason = "split";
        record_.detail =
            "the VMI names other claims than its guest uses; restart the VM before "
            "it migrates again";
    }
    if (enter(Phase::finishing, side) || is_news || (record_.accepted && has_other_claims())) {
        return;
    }
    const bool is_pending = view_.has_pending_copy() || has_condition(view_.vm, "VolumesChange");
    if (end_migrations(true) && !memory_.is_refused) {
        wait_for("the fence migration to end");
    } else if ((side == Side::new_claims || differs) && (is_pending || !view_.is_observed())) {
        wait_for("KubeVirt to finish the migration");
    } else if (label_claims()) {
        // After a move, its removal would raise RestartRequired.
        if (side == Side::old_claims && !is_split) {
            set_update_strategy(record_.update_strategy);
        }
        close();
    }
}

void Decider::without_guest() {
    if (record_.halted) {
        if (!view_.vmi.is_null()) {
            wait_for("the VMI to be removed");
            return;
        }
        record_.halted = false;
        change(run_strategy_spec("Manual", false));
        return;
    }
    // From now on, only the owner's stop removes such a VMI.
    const bool stays = is_final(view_.vmi) && !is_deleted(view_.vmi) &&
                       text(view_.vm, "/status/runStrategy") == "Manual";
    if (record_.phase == Phase::holding && !stays && !view_.has_request("Stop") &&
        find_by(view_.events, "/reason", "ShuttingDown").is_null() &&
        (is_final(view_.vmi) || !find_by(view_.events, "/reason", "Stopped").is_null())) {
        record_.start = true;  // KubeVirt may have removed a dead VMI before it saw Manual.
    }
    const bool is_chosen = record_.phase == Phase::undecided && request_.keep != Side::unknown;
    const auto good = is_chosen ? request_.keep : good_claims(view_, record_);
    if (is_chosen && (!view_.is_alive() || view_.vmi_side(record_) == good)) {
        record_.chosen = true;
        record_.reason = "guest-ended";
        record_.detail = "the claims were chosen by the user";
        finish_without_guest(good);
    } else if (is_wrong_start(is_chosen ? record_.good : good)) {
        return;
    } else if (good != Side::unknown) {
        finish_without_guest(good);
    } else if (view_.has_vmi_of(record_) && !is_final(view_.vmi)) {
        wait_for("the guest to stop");
    } else if (record_.phase == Phase::undecided || has_waited("evidence", reaction_limit)) {
        leave_undecided("guest-ended",
                        "the guest ended, and nothing shows whether it had switched "
                        "to the new claims; the VM stays stopped");
    }
}

/// Deals with a later VMI whose claims are not known to be good.
bool Decider::is_wrong_start(Side good) {
    const bool is_later = !view_.vmi.is_null() && !view_.has_vmi_of(record_);
    const auto side = view_.vmi_side(record_);
    const bool is_wrong = is_later && (view_.is_alive() || !record_.chosen) &&
                          (good == Side::unknown || (side != Side::unknown && side != good));
    if (!is_wrong && record_.reason != "wrong-start") {
        return false;
    }
    record_.good = good;
    record_.accepted = false;
    const auto phase = text(view_.vmi, "/status/phase");
    if (is_wrong && (phase.empty() || phase == "Pending" || phase == "Scheduling")) {
        record_.halted = run_strategy_of(view_.vm) != "Halted";
        record_.start = true;
        if (record_.halted) {
            change(run_strategy_spec("Halted", false));
        }
        wait_for("the VMI to be removed");
    } else {
        leave_undecided(
            "wrong-start",
            good == Side::unknown
                ? "the VM was started again, and its claims may not have the guest's "
                  "data; to choose the others, stop it first"
                : fmt::format("the VM was started on the wrong claims; stop it, because "
                              "the {} ones have the guest's data",
                              to_string(good)));
    }
    return true;
}

void Decider::leave_undecided(std::string_view reason, std::string_view why) {
    record_.phase = Phase::undecided;
    record_.reason = reason;
    record_.detail = why;
    stop(End::undecided, record_.reason, record_.detail);
}

void Decider::finish_without_guest(Side good) {
    if (record_.phase == Phase::undecided && !record_.chosen) {
        record_.reason.clear();
    }
    go_back("guest-ended", is_stopped(view_, record_) ? "the VM was stopped" : "the guest ended");
    const bool is_news = std::exchange(record_.good, good) != good;
    const bool is_changed = enter(Phase::finishing, good) || is_news;
    if (!is_changed && record_.accepted && has_other_claims()) {
        return;
    }
    // Without the strategy KubeVirt forgets the copy, and lets the VM start.
    const bool is_blocked = !view_.is_alive() && has(view_.vm, vm_copy_state);
    if (is_blocked) {
        set_update_strategy("");
        wait_for("KubeVirt to clear the VM's volumeUpdateState");
    } else if (!is_changed && label_claims()) {
        set_update_strategy(record_.update_strategy);
        close();
    }
}

/// A third claim is the owner's edit, which is neither undone nor safe to start from.
bool Decider::has_other_claims() {
    for (const auto& disk : record_.disks) {
        const auto claim = claim_of(find_by(items(view_.vm, vm_volumes), "/name", disk.volume));
        if (!claim.empty() && claim != disk.old_claim && claim != disk.new_claim) {
            stop(End::unfinished, "edited",
                 fmt::format("the volume {} was changed to the claim {}; name {} again",
                             disk.volume, claim,
                             record_.good == Side::new_claims ? disk.new_claim : disk.old_claim));
            return true;
        }
    }
    return false;
}

/// Whether nothing is left to label. A refused label must not cost the VM its run strategy.
bool Decider::label_claims() {
    const bool moved = record_.good == Side::new_claims;
    const auto spare = record_.chosen ? stored::role_old : stored::role_unused;
    const auto role = moved ? std::string_view{} : spare;
    for (const auto& disk : record_.disks) {
        if (!view_.has_made(record_, disk)) {
            continue;
        }
        const auto& old = view_.claim(disk.old_claim);
        const auto& made = view_.claim(disk.new_claim);
        if (moved && !old.is_null() && role_of(old) != stored::role_old) {
            out_.operation = label_claim(view_.vm, record_, disk, stored::role_old, old);
            return memory_.is_refused;
        }
        if (role_of(made) != role) {
            out_.operation = label_claim(view_.vm, record_, disk, role, made);
            return memory_.is_refused;
        }
    }
    return true;
}

void Decider::close() {
    out_.closes = true;
    if (run_strategy_of(view_.vm) != "Halted" && record_.run_strategy != "Manual") {
        // A change to any other strategy, even RerunOnFailure, starts a stopped VM.
        change(run_strategy_spec(is_stopped(view_, record_) ? "Halted" : record_.run_strategy,
                                 record_.uses_running));
    }
}

}  // namespace

Decision begin_move(const View& view, const Request& request) {
    Decision out{.record = first_record(request, view.vm),
                 .spec = run_strategy_spec("Manual", false)};
    out.record.vmi_uid = text(view.vmi, "/metadata/uid");
    note_source(view, out.record);
    if (const auto why = obstacle(view, out.record); !why.empty()) {
        out.stop = Stop{.end = End::not_begun, .reason = "changed", .text = std::string{why}};
    }
    return out;
}

Decision continue_move(const View& view, Record record, const Request& request, Memory& memory) {
    return Decider(view, std::move(record), request, memory).decide();
}

bool is_stopped(const View& view, const Record& record) {
    const auto strategy = run_strategy_of(view.vm);
    const bool is_removed = view.vmi.is_null() || is_deleted(view.vmi);
    return strategy == "Halted" || (strategy == "Manual" && !view.has_request("Start") &&
                                    (is_removed ? !record.start : view.has_request("Stop")));
}

}  // namespace scout::drain::disks
