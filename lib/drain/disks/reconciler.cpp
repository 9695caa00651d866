// SPDX-License-Identifier: Apache-2.0
#include "drain/disks/reconciler.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>
#include <variant>

#include <fmt/format.h>

#include "drain/disks/phases.h"
#include "drain/disks/summaries.h"
#include "drain/disks/view_reader.h"
#include "drain/disks/writes.h"
#include "kube/json/timestamps.h"

namespace scout::drain::disks {
namespace {

constexpr std::chrono::seconds round_interval{1};
constexpr std::chrono::seconds heartbeat_interval{10};
constexpr std::chrono::seconds takeover_delay{30};
constexpr std::chrono::minutes outage_limit{5};
constexpr std::chrono::minutes verification_limit{3};
/// A single refusal may be a lost race, or a token that has just expired.
constexpr int max_refusals = 5;

}  // namespace

/// Reads, holds the record against other processes, and handles failed operations.
class Reconciler::Rounds {
public:
    Rounds(Request request, Host host) : request_(std::move(request)), host_(std::move(host)) {}

    Operation step(SteadyTime now, WallTime wall);
    void report(const Outcome& outcome);

    bool is_cancelled = false;
    std::optional<Summary> summary;
    std::optional<Record> record;  ///< it stays after the annotation is removed
    std::string migration;

private:
    [[nodiscard]] const View& view() const { return reader_.view(); }
    [[nodiscard]] const Record* known() const { return record ? &*record : nullptr; }
    void end(const Stop& stop) { summary = open_summary(request_.vm, view(), known(), stop); }
    void give_up(std::string reason, std::string why);
    void next_round(std::chrono::seconds pause);
    void read_record();
    void emit(const Record& of, std::string line) const;
    void note_migration(const Record& of);
    void note_failure(const Outcome& outcome);
    void note_reason(Record& next) const;
    void renew(Record& next) const;
    [[nodiscard]] Operation decide();
    [[nodiscard]] Operation begin();
    [[nodiscard]] Operation drive(const Record& current);
    [[nodiscard]] bool has_ended(const stored::Holder& other);
    [[nodiscard]] Operation yield(Record next, const stored::Holder& other);
    [[nodiscard]] Operation verify(Record last);

    Request request_;
    Host host_;
    ViewReader reader_{request_.vm};
    Memory memory_;
    WallTime wall_ = {};
    Operation last_;
    bool is_unreported_ = false;
    std::optional<Stop> stop_;  ///< takes effect after the write that gives the record up
    SteadyTime next_round_ = {};
    SteadyTime read_at_ = {};
    std::optional<SteadyTime> began_;
    std::optional<SteadyTime> closed_;
    std::optional<SteadyTime> failing_since_;
    std::size_t failing_kind_ = 0;  ///< of operation
    int refusals_ = 0;
    std::string refusal_;
    bool may_have_begun_ = false;
    bool has_renewed_ = false;  ///< in the last round
    bool has_powered_off_ = false;
    stored::Holder rival_;
    SteadyTime rival_since_ = {};
    bool is_rival_alive_ = false;
};

Operation Reconciler::Rounds::step(SteadyTime now, WallTime wall) {
    if (summary || now < next_round_) {
        return op::Wait{};
    }
    memory_.now = now;
    wall_ = wall;
    began_ = began_.value_or(now);
    stop_.reset();
    if (std::exchange(is_unreported_, true) && now - read_at_ > round_interval) {
        reader_.restart();
    }
    if (auto read = reader_.next(known())) {
        read_at_ = now;
        last_ = std::move(*read);
    } else {
        last_ = decide();
    }
    if (std::holds_alternative<op::Wait>(last_)) {
        failing_since_.reset();
        refusals_ = 0;
        next_round(round_interval);
    }
    return last_;
}

void Reconciler::Rounds::next_round(std::chrono::seconds pause) {
    reader_.restart();
    is_unreported_ = false;
    next_round_ = memory_.now + pause;
}

void Reconciler::Rounds::report(const Outcome& outcome) {
    using Code = Outcome::Code;
    if (!std::exchange(is_unreported_, false)) {
        return;
    }
    const auto* read = std::get_if<op::ReadObjects>(&last_);
    if (read != nullptr &&
        (outcome.is_ok() || (outcome.code == Code::not_found && !read->name.empty()) ||
         (read->kind == "Event" && outcome.code != Code::unavailable))) {
        reader_.take(*read, outcome.objects, known());
        if (read->kind == "VirtualMachine") {
            read_record();
        }
        return;
    }
    const bool may_have_worked = outcome.is_ok() || outcome.code == Code::unavailable;
    may_have_begun_ = may_have_begun_ || (read == nullptr && may_have_worked);
    if (const auto* gone = std::get_if<op::DeleteMigration>(&last_); gone && may_have_worked) {
        memory_.deleted.insert(gone->migration.name);
    }
    if (const auto* made = std::get_if<op::CreateMigration>(&last_); made && outcome.is_ok()) {
        memory_.attempts.insert(made->name);
    }
    if (!outcome.is_ok()) {
        note_failure(outcome);
    } else if (stop_) {
        end(*stop_);
    } else if (last_.index() == failing_kind_) {
        failing_since_.reset();
        refusals_ = 0;
    }
    next_round(outcome.is_ok() ? std::chrono::seconds{0} : round_interval);
}

/// The next round shows whether the operation took effect. One that keeps failing makes the move
/// go back, and ends the run if that does not help.
void Reconciler::Rounds::note_failure(const Outcome& outcome) {
    const bool is_read = std::holds_alternative<op::ReadObjects>(last_);
    const bool is_refusal =
        outcome.code == Outcome::Code::rejected || outcome.code == Outcome::Code::unauthorized;
    const auto since = failing_since_.value_or(memory_.now);
    failing_since_ = since;
    failing_kind_ = last_.index();
    refusals_ += is_refusal ? 1 : 0;
    if (refusals_ < max_refusals && memory_.now - since < outage_limit) {
        return;
    }
    refusal_ = fmt::format("the API server {} a request: {}", is_refusal ? "refused" : "failed",
                           outcome.message);
    failing_since_.reset();
    refusals_ = 0;
    if (is_read || !record || std::exchange(memory_.is_refused, true)) {
        reader_.restart();
        give_up(is_refusal ? "refused" : "unavailable", refusal_);
    }
}

void Reconciler::Rounds::give_up(std::string reason, std::string why) {
    end({.end = record || may_have_begun_ ? End::unfinished : End::not_begun,
         .reason = std::move(reason),
         .text = std::move(why)});
}

void Reconciler::Rounds::read_record() {
    const auto uid = text(view().vm, "/metadata/uid");
    if (view().vm.is_null() || (record && record->vm_uid != uid)) {
        give_up("no-vm", "the VirtualMachine does not exist");
        return;
    }
    const auto value = annotation(view().vm, stored::record_annotation);
    if (value.empty()) {
        return;
    }
    auto parsed = stored::parse_record(value);
    if (!parsed || parsed->vm_uid != uid) {
        reader_.restart();
        give_up("bad-record",
                fmt::format("the annotation {} cannot be used: {}", stored::record_annotation,
                            parsed ? "it was copied from another VM; check the claims and the run "
                                     "strategy, and remove it"
                                   : parsed.error().message));
    } else if (record && record->id != parsed->id) {
        reader_.restart();
        end({.end = End::busy, .reason = "busy", .text = "another disk move has begun"});
    } else {
        if (!record || record->phase != parsed->phase) {
            memory_.is_refused = false;
            emit(*parsed, phase_text(request_.vm, *parsed));
        }
        record = std::move(*parsed);
    }
}

void Reconciler::Rounds::emit(const Record& of, std::string line) const {
    if (host_.emit) {
        Event event{.event = "disk-move",
                    .node = of.source,
                    .vmi = request_.vm,
                    .target = of.target,
                    .text = std::move(line)};
        event.more["phase"] = to_string(of.phase);
        host_.emit(event);
    }
}

void Reconciler::Rounds::note_migration(const Record& of) {
    const auto earlier = std::exchange(migration, {});
    for (const auto& each : view().migrations) {
        if (!is_fence(each)) {
            migration = text(each, "/metadata/name");
        }
    }
    const auto& state = at(view().vmi, "/status/migrationState");
    if (!earlier.empty() && earlier != migration && of.phase == Phase::copying &&
        is_true(state, "/failed")) {
        const auto why = text(state, "/failureReason");
        emit(of, fmt::format("the migration {} of {} failed{}{}", earlier, request_.vm,
                             why.empty() ? "" : ": ", why));
    }
}

Operation Reconciler::Rounds::decide() {
    if (!record) {
        return begin();
    }
    const auto current = *record;
    note_migration(current);
    has_powered_off_ = has_powered_off_ || text(view().vmi, "/status/phase") == "Succeeded";
    if (annotation(view().vm, stored::record_annotation).empty()) {
        return verify(current);
    }
    if (const auto& other = current.holder; other && !has_ended(*other)) {
        return yield(current, *other);
    }
    return drive(current);
}

Operation Reconciler::Rounds::begin() {
    if (request_.disks.empty() || is_cancelled) {
        end({.end = End::not_begun,
             .reason = request_.disks.empty() ? "no-move" : "cancelled",
             .text = "no disk move is open"});
        return op::Wait{};
    }
    auto decision = begin_move(view(), request_);
    if (const auto& stop = decision.stop) {
        end(*stop);
        return op::Wait{};
    }
    renew(decision.record);
    return patch_vm(view().vm, &decision.record, std::move(decision.spec));
}

void Reconciler::Rounds::renew(Record& next) const {
    const auto& self = host_.holder;
    const auto& holder = next.holder;
    const auto renewed =
        holder && holder->id == self.id ? kube::parse_time(holder->renewed) : std::nullopt;
    if (!renewed || std::chrono::abs(wall_ - *renewed) >= heartbeat_interval) {
        next.holder = stored::Holder{.id = self.id,
                                     .host = self.host,
                                     .machine = self.machine,
                                     .pid = self.pid,
                                     .renewed = kube::micro_time(wall_)};
    }
}

void Reconciler::Rounds::note_reason(Record& next) const {
    if (!next.reason.empty() || next.phase > Phase::copying) {
        return;
    }
    if (is_cancelled) {
        next.reason = "cancelled";
        next.detail = "the move was cancelled";
    } else if (memory_.is_refused) {
        next.reason = "refused";
        next.detail = refusal_;
    } else if (request_.timeout.count() > 0 &&
               memory_.now - began_.value_or(memory_.now) >= request_.timeout) {
        next.reason = "timeout";
        next.detail = "the time for the move ran out";
    }
}

Operation Reconciler::Rounds::drive(const Record& current) {
    auto next = current;
    note_reason(next);
    renew(next);
    auto decision = continue_move(view(), std::move(next), request_, memory_);
    stop_ = std::move(decision.stop);
    if (stop_) {
        decision.record.holder.reset();
    }
    // A slow API server must not turn every round into a heartbeat.
    auto unrenewed = decision.record;
    unrenewed.holder = current.holder;
    const bool may_defer = has_renewed_ && unrenewed == current && current.holder &&
                           current.holder->id == host_.holder.id;
    has_renewed_ = decision.closes || stop_ || !decision.spec.empty() ||
                   (decision.record != current && !may_defer);
    if (has_renewed_) {
        return patch_vm(view().vm, decision.closes ? nullptr : &decision.record,
                        std::move(decision.spec));
    }
    return std::move(decision.operation);
}

/// Also true of this process. Clocks of different machines are never compared.
bool Reconciler::Rounds::has_ended(const stored::Holder& other) {
    const bool is_local = !other.machine.empty() && other.machine == host_.holder.machine;
    if (other.id == host_.holder.id || (is_local && !host_.is_alive(other.pid))) {
        return true;
    }
    if (rival_ != other) {
        is_rival_alive_ = !rival_.id.empty();
        if (!is_rival_alive_ && record) {
            emit(*record, fmt::format("process {} on {} holds the disk move of {}; checking "
                                      "whether it is alive",
                                      other.pid, other.host, request_.vm));
        }
        rival_ = other;
        rival_since_ = memory_.now;
    }
    return memory_.now - rival_since_ >= takeover_delay;
}

/// A cancellation is left to the holder, which finds it in the record.
Operation Reconciler::Rounds::yield(Record next, const stored::Holder& other) {
    if (is_cancelled && next.reason.empty() && next.phase <= Phase::copying) {
        note_reason(next);
        return patch_vm(view().vm, &next, {});
    }
    if (!is_cancelled && is_rival_alive_) {
        end({.end = End::busy,
             .reason = "busy",
             .text = fmt::format("process {} on {} drives its disk move", other.pid, other.host)});
    }
    return op::Wait{};
}

/// Checks the result once the record is gone.
Operation Reconciler::Rounds::verify(Record last) {
    const auto guest = view().guest_side(last);
    const auto named = view().vm_side(last);
    if (last.phase != Phase::finishing) {
        // Either another process has closed the move, or the whole VM was replaced.
        if (std::ranges::count(view().claims, stored::role_new, role_of) > 0 ||
            (run_strategy_of(view().vm) == "Manual" && last.run_strategy != "Manual")) {
            return patch_vm(view().vm, &last, {});
        }
        last.good = named;
    }
    const auto since = closed_.value_or(memory_.now);
    closed_ = since;
    const auto strategy = run_strategy_of(view().vm);
    const bool is_starting =
        guest == Side::unknown &&
        (view().is_alive() || view().has_request("Start") || strategy == "Always" ||
         (strategy == "RerunOnFailure" && !has_powered_off_));
    // The old claims tie the VM to a cordoned node.
    const bool cannot_start = !last.drained.empty() && last.good == Side::old_claims;
    if (last.good == Side::unknown || (named != Side::unknown && named != last.good) ||
        (guest != Side::unknown && guest != last.good)) {
        give_up("edited", "the VM's claims were changed as the move ended; see `scoutctl check`");
    } else if (!is_starting || cannot_start || memory_.now - since >= verification_limit) {
        if (is_starting) {
            last.reason = "not-started";
            last.detail = "the guest ended, and KubeVirt has not started it again yet";
        }
        summary = closed_summary(request_.vm, view(), last);
    }
    return op::Wait{};
}

Reconciler::Reconciler(Request request, Host host)
    : rounds_(std::make_unique<Rounds>(std::move(request), std::move(host))) {}
Reconciler::Reconciler(Reconciler&&) noexcept = default;
Reconciler& Reconciler::operator=(Reconciler&&) noexcept = default;
Reconciler::~Reconciler() = default;

Operation Reconciler::step(SteadyTime now, WallTime wall) {
    return rounds_->step(now, wall);
}

void Reconciler::report(const Outcome& outcome) {
    rounds_->report(outcome);
}

void Reconciler::cancel() {
    rounds_->is_cancelled = true;
}

const std::optional<Summary>& Reconciler::summary() const {
    return rounds_->summary;
}

const Record* Reconciler::record() const {
    const auto& last = rounds_->record;
    return last ? &*last : nullptr;
}

const std::string& Reconciler::migration() const {
    return rounds_->migration;
}

}  // namespace scout::drain::disks
