// SPDX-License-Identifier: Apache-2.0
// What agents name and what they are told. Their orders are in evacuation_desk_orders.cpp.
#include "aggregator/evacuation/evacuation_desk.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "cluster/model/object_references.h"
#include "kube/json/timestamps.h"

namespace scout::aggregator {
namespace {

using migration::EvacuationState;
using namespace std::chrono_literals;

/// An agent counts on one of these being lost.
constexpr auto tell_every = 10s;
constexpr auto look_every = 1s;
/// Near a deadline, an agent is probed after a short silence. After both times it counts as hung.
constexpr auto probe_interval = 500ms;
constexpr auto probe_timeout = 1500ms;
/// A cancellation is due anyway, so it waits less than an exclusion, which ends other VMs' holds.
constexpr auto probe_cancel_timeout = 500ms;
constexpr auto probe_lead = probe_interval + probe_timeout;
constexpr auto probe_poll_interval = 250ms;
/// An agent that outlives a release by this time has seen to the power button.
constexpr auto power_button_time = 3s;
/// The webhook for failures matches a VMI for at least this long after its hold.
constexpr auto annotation_margin = 5min;
constexpr auto annotation_retry = 2s;
/// Of all nodes; more names are left out until others are gone.
constexpr std::size_t most_entries = 20'000;

kube::EventNote note_of(const NamedEvacuation& named, bool warning, std::string text) {
    return {.regarding = cluster::vmi_reference(named.space, named.vmi, named.vmi_uid),
            .related = {},
            .warning = warning,
            .reason = warning ? "EvacuationGivenUp" : "EvacuationBegan",
            .action = warning ? "LetStop" : "Move",
            .note = std::move(text)};
}

/// KubeVirt's reason, if a migration has just failed without being cancelled.
std::optional<std::string> fresh_failure(const std::optional<kube::MigrationState>& state,
                                         WallTime now) {
    constexpr auto max_age = 30s;
    if (!state || !state->failed || state->abort_requested || state->end < now - max_age) {
        return std::nullopt;
    }
    return state->failure.str();
}

/// By what was proven of it: with other names it would be another VM.
bool is_same(const NamedEvacuation& left, const NamedEvacuation& right) {
    return left.space == right.space && left.vmi == right.vmi && left.vmi_uid == right.vmi_uid &&
           left.pod_uid == right.pod_uid;
}

bool is_held(const std::optional<EvacuationState>& state) {
    return state == EvacuationState::suspected || state == EvacuationState::held ||
           state == EvacuationState::moving;
}

}  // namespace

EvacuationDesk::EvacuationDesk(const asio::any_io_executor& loop, Sources sources,
                               kube::Client& client, const Clock& clock,
                               EvacuationOrders::Limits limits)
    : sources_(sources),
      clock_(clock),
      view_(sources.objects),
      acts_(client, clock, [this] { return sources_.elector.may_write_for(); }),
      orders_(
          loop, acts_, [this](const auto& ticket) { return check(ticket); },
          [this](const auto& ticket, auto outcome, auto result) {
              finished(ticket, outcome, std::move(result));
          },
          limits),
      abandoned_(
          loop,
          {.view = view_,
           .acts = acts_,
           .events = sources_.events,
           .clock = clock_,
           .has_agent = [this](std::string_view vmi_uid) { return is_watched_by_agent(vmi_uid); },
           .on_overdue =
               [this](const std::string& node) {
                   if (on_overdue_) {
                       on_overdue_(node);
                   }
               }}),
      inherited_(loop, {.objects = sources.objects, .abandoned = abandoned_, .clock = clock},
                 client),
      alarm_(loop),
      scope_(loop) {
    view_.on_change([this](std::string_view vmi_uid) { take_change(vmi_uid); });
    // What was held before is the business of whoever leads meanwhile.
    sources_.elector.on_change([this](bool leads) {
        left_.clear();
        abandoned_.clear();
        inherited_.set_leading(leads);
    });
    sources_.settings.on_change([this] { take_rules(); });
    sources_.objects.kubevirts.on_change([this](const auto& /*change*/) { take_rules(); });
}

void EvacuationDesk::open(SessionId session, const std::string& node, SessionSink& sink,
                          bool answers_prestop) {
    auto& opened = sessions_[session];
    opened.node = node;
    opened.sink = &sink;
    opened.answers_prestop = answers_prestop;
    left_.erase(node);
    flush(session, opened);
}

void EvacuationDesk::heard(SessionId session) {
    const auto found = sessions_.find(session);
    if (found == sessions_.end()) {
        return;
    }
    found->second.heard_at = clock_.steady();
    found->second.probed_at.reset();
    for (auto& [uid, entry] : found->second.entries) {
        entry.missed_deadline = false;
    }
    if (found->second.hook_served && on_agent_) {
        on_agent_(found->second.node, found->second.answers_prestop);
    }
}

void EvacuationDesk::close(SessionId session) {
    const auto found = sessions_.find(session);
    if (found == sessions_.end()) {
        return;
    }
    auto held = held_on(found->second.node);
    if (!held.empty()) {
        left_[found->second.node] = std::move(held);
    }
    for (const auto& [uid, entry] : found->second.entries) {
        const auto& named = entry.named;
        if (const auto deadline = deadline_of(found->second, entry)) {
            const auto left =
                named.state == EvacuationState::given_up ? 0ms : named.cancel_after_loss;
            abandoned_.add(named, found->second.node, std::min(*deadline, clock_.steady() + left));
        }
    }
    orders_.forget(session);
    naming_.erase(session);
    sessions_.erase(found);
    follow();
}

template <class Predicate>
bool EvacuationDesk::any_proven(std::string_view vmi_uid, Predicate matches) const {
    return std::ranges::any_of(naming_, [this, vmi_uid, &matches](SessionId id) {
        const auto& entries = sessions_.at(id).entries;
        const auto found = entries.find(vmi_uid);
        return found != entries.end() && found->second.proven && matches(found->second);
    });
}

bool EvacuationDesk::names(std::string_view vmi_uid) const {
    return any_proven(vmi_uid, [](const Entry& /*entry*/) { return true; });
}

bool EvacuationDesk::is_watched_by_agent(std::string_view vmi_uid) const {
    return any_proven(vmi_uid, [](const Entry& entry) { return !entry.missed_deadline; });
}

/// When the leader must act for a lost agent. A released stop needs the agent until the first
/// press of the power button, because virt-handler calls it before that.
std::optional<SteadyTime> EvacuationDesk::deadline_of(const Session& session,
                                                      const Entry& entry) const {
    const auto& named = entry.named;
    const bool needs_agent = is_held(named.state) || named.state == EvacuationState::given_up ||
                             (named.state == EvacuationState::released &&
                              session.heard_at < entry.state_since + power_button_time &&
                              is_shutting_down(view_, named));
    if (!needs_agent || !entry.proven || !named.cancel_in || !sources_.elector.leads()) {
        return std::nullopt;
    }
    return entry.named_at + *named.cancel_in;
}

/// Agents of every version respond to a request for a full report.
bool EvacuationDesk::probe(SessionId id, Session& session) {
    const auto now = clock_.steady();
    if (!session.probed_at && now - session.heard_at >= probe_interval) {
        session.probed_at = now;
        v1::AggregatorMessage message;
        message.mutable_want_full();
        session.sink->send(id, message);
    }
    return session.probed_at && now - *session.probed_at >= probe_cancel_timeout;
}

bool EvacuationDesk::has_near_deadline() const {
    const auto soon = clock_.steady() + probe_lead + look_every;
    return std::ranges::any_of(naming_, [this, soon](SessionId id) {
        return std::ranges::any_of(sessions_.at(id).entries, [this, id, soon](const auto& each) {
            return deadline_of(sessions_.at(id), each.second).value_or(SteadyTime::max()) <= soon;
        });
    });
}

/// An agent that hangs keeps its stream open for longer than a guest's reserve lasts.
void EvacuationDesk::take_over_missed_deadlines() {
    const auto now = clock_.steady();
    for (const auto id : naming_) {
        auto& session = sessions_.at(id);
        for (auto& [uid, entry] : session.entries) {
            const auto deadline = deadline_of(session, entry);
            if (!deadline || entry.missed_deadline || now + probe_lead < *deadline) {
                continue;
            }
            if (probe(id, session) && now >= *deadline) {
                entry.missed_deadline = true;
                abandoned_.add(entry.named, session.node, *deadline,
                               session.probed_at.value_or(now) + probe_timeout);
            }
        }
    }
}

bool EvacuationDesk::has_given_up(std::string_view vmi_uid) const {
    return any_proven(vmi_uid, [](const Entry& entry) {
        return !entry.given_up_for.empty() || (entry.missed_deadline && is_held(entry.named.state));
    });
}

std::vector<cluster::EvacuationSubject> EvacuationDesk::held_on(std::string_view node) const {
    std::vector<cluster::EvacuationSubject> held;
    if (const auto left = left_.find(node); left != left_.end()) {
        held = left->second;
    }
    for (const auto id : naming_) {
        const auto& session = sessions_.at(id);
        if (session.node != node) {
            continue;
        }
        for (const auto& [uid, entry] : session.entries) {
            if (entry.proven && is_held(entry.named.state)) {
                held.push_back({.space = entry.named.space,
                                .vmi = entry.named.vmi,
                                .vmi_uid = uid,
                                .pod = {},
                                .pod_uid = entry.named.pod_uid,
                                .node = session.node,
                                .strategy = {}});
            }
        }
    }
    return held;
}

bool EvacuationDesk::all_answer_on_vm_stop() const {
    return std::ranges::all_of(sessions_, [](const auto& entry) {
        return !entry.second.hook_served || entry.second.answers_on_vm_stop;
    });
}

Status EvacuationDesk::take(SessionId session, const v1::Evacuations& message) {
    const auto found = sessions_.find(session);
    if (found == sessions_.end()) {
        return {};  // it did not say that it follows launchers
    }
    auto all = evacuations_from_wire(message);
    if (!all) {
        return fail(std::move(all.error()));
    }
    found->second.answers_on_vm_stop = message.answers_on_vm_stop();
    Named named{.all = *std::move(all), .hook_served = message.hook_served()};
    if (found->second.messages.take(clock_.steady())) {
        accept(session, found->second, std::move(named));
    } else {
        found->second.kept = std::move(named);
        heard(session);
    }
    return {};
}

void EvacuationDesk::accept(SessionId id, Session& session, Named named) {
    session.kept.reset();
    session.hook_served = named.hook_served;
    heard(id);
    if (replace(id, session, std::move(named.all))) {
        follow();
    }
    flush(id, session);
}

/// True if others are proven than before.
bool EvacuationDesk::replace(SessionId id, Session& session, std::vector<NamedEvacuation> all) {
    std::size_t places = most_entries;
    for (const auto other : naming_) {
        places -= std::min(places, other == id ? 0 : sessions_.at(other).entries.size());
    }
    all.resize(std::min(all.size(), places));
    auto before = std::exchange(session.entries, {});
    std::size_t proven_before = 0;
    for (const auto& [uid, entry] : before) {
        proven_before += entry.proven ? 1 : 0;
    }
    std::size_t proven_still = 0;
    std::size_t proven_now = 0;
    for (auto& named : all) {
        const auto uid = named.vmi_uid;
        Entry entry;
        std::optional<NamedEvacuation> named_before;
        const auto known = before.find(uid);
        if (known != before.end() && is_same(known->second.named, named)) {
            entry = std::move(known->second);
            named_before = entry.named;
        }
        if (!named_before || named_before->state != named.state) {
            entry.state_since = clock_.steady();
        }
        entry.named = std::move(named);
        entry.named_at = clock_.steady();
        proven_still += entry.proven ? 1 : 0;
        prove(entry, session.node);
        proven_now += entry.proven ? 1 : 0;
        tell_people(session, entry, named_before);
        annotate_if_migrating(session, entry);
        session.entries.emplace(uid, std::move(entry));
    }
    if (session.entries.empty()) {
        naming_.erase(id);
    } else {
        naming_.insert(id);
    }
    return proven_still != proven_before || proven_still != proven_now;
}

/// Once it was it remains so: the pod goes before its launcher's end is heard of.
void EvacuationDesk::prove(Entry& entry, const std::string& node) const {
    entry.proven = entry.proven || view_.is_on(entry.named, node);
}

void EvacuationDesk::follow() {
    std::vector<const NamedEvacuation*> all;
    for (const auto id : naming_) {
        for (const auto& [uid, entry] : sessions_.at(id).entries) {
            if (entry.proven) {
                all.push_back(&entry.named);
            }
        }
    }
    view_.follow(all);
}

/// An agent's word is only told of VMs that are on its node.
void EvacuationDesk::tell_people(const Session& session, Entry& entry,
                                 const std::optional<NamedEvacuation>& before) {
    const auto& named = entry.named;
    // A migration can succeed despite its cancellation, so the warning waits for the release.
    if (named.state == EvacuationState::given_up) {
        entry.given_up_for = named.reason;
    }
    if (!entry.proven || (before && named.state == before->state) || !sources_.elector.leads()) {
        return;
    }
    // The next attempt overwrites the reason in the VMI.
    if (const auto vmi = view_.vmi(named);
        vmi && before && before->state == EvacuationState::moving) {
        entry.failure = fresh_failure(vmi->migration, clock_.wall()).value_or(entry.failure);
    }
    const auto stopped = "the launcher pod on " + session.node + " was asked to stop, ";
    if (named.state == EvacuationState::moving) {
        auto text = stopped + "so the VM is being migrated: " + named.reason;
        if (const auto pod = view_.pod(named.pod_uid); pod && named.cancel_in) {
            // The next leader cannot know when the agent was lost, so assume that it is lost now.
            const auto left = std::min(*named.cancel_in, named.cancel_after_loss);
            const auto now = clock_.wall();
            text += deadline_note(pod->meta.name, {.with_agent = now + *named.cancel_in,
                                                   .without_agent = now + left});
        }
        sources_.events.record(note_of(named, false, std::move(text)));
        return;
    }
    const auto& earlier = entry.given_up_for;
    if (named.state == EvacuationState::released && before &&
        (!earlier.empty() || (is_held(before->state) && is_wanted(named)))) {
        const auto first = earlier.empty() || earlier == named.reason ? "" : earlier + "; ";
        const auto failure = entry.failure.empty() ? "" : "; KubeVirt reported: " + entry.failure;
        ++given_up_;
        sources_.events.record(note_of(
            named, true,
            stopped + "and the VM is not being migrated: " + first + named.reason + failure));
    }
}

/// Its owner wants it to run on: what is released otherwise stops as it should.
bool EvacuationDesk::is_wanted(const NamedEvacuation& named) const {
    const auto vmi = view_.vmi(named);
    return vmi && !vmi->deletion &&
           sources_.settings.current().evacuation.mode == cluster::EvacuationMode::act &&
           migration::effective_strategy(vmi->eviction_strategy.view(), view_.strategy()) !=
               migration::EvictionStrategy::none;
}

void EvacuationDesk::take_change(std::string_view vmi_uid) {
    bool newly = false;
    for (const auto id : naming_) {
        auto& session = sessions_.at(id);
        auto from = vmi_uid.empty() ? session.entries.begin() : session.entries.find(vmi_uid);
        const auto end = vmi_uid.empty() || from == session.entries.end() ? session.entries.end()
                                                                          : std::next(from);
        for (; from != end; ++from) {
            auto& entry = from->second;
            const bool before = entry.proven;
            prove(entry, session.node);
            newly = newly || entry.proven != before;
            entry.due = true;
            alarm_.ring();
        }
    }
    if (newly) {
        follow();
    }
}

void EvacuationDesk::take_rules() {
    const auto version = view_.kubevirt_version();
    if (!stamp_works_ && version != version_) {
        stamp_works_ = true;  // another KubeVirt may leave it
    }
    for (auto& [id, session] : sessions_) {
        session.rules_due = true;
    }
    alarm_.ring();
}

Task<> EvacuationDesk::run() {
    for (;;) {
        look_again();
        const bool urgent = has_near_deadline() || inherited_.awaits_agents();
        const auto delay = urgent ? probe_poll_interval : look_every;
        const bool goes_on = co_await alarm_.wait(delay);
        if (!goes_on) {
            co_return;
        }
    }
}

Task<> EvacuationDesk::stop() {
    co_await orders_.end();
    co_await inherited_.stop();
    co_await abandoned_.stop();
    co_await scope_.close();
}

std::optional<WallTime> EvacuationDesk::due_annotation(const NamedEvacuation& named) const {
    const auto vmi = view_.vmi(named);
    const WallTime needed = clock_.wall() + named.cancel_in.value_or(0ms) + annotation_margin;
    if (!vmi || kube::parse_time(vmi->evacuating_until.view()).value_or(WallTime{}) >= needed) {
        return std::nullopt;
    }
    return needed + annotation_margin;
}

/// A hold may rely on a migration that others requested, so no command has annotated its VMI.
void EvacuationDesk::annotate_if_migrating(const Session& session, Entry& entry) {
    const auto& named = entry.named;
    const auto vmi = entry.proven && is_held(named.state) ? view_.vmi(named) : nullptr;
    if (!vmi || vmi->node != session.node || clock_.steady() < entry.annotate_at) {
        return;
    }
    const bool migrates = named.state == EvacuationState::moving || !vmi->evacuation_node.empty();
    const auto until = due_annotation(named);
    if (until && migrates && is_wanted(named) && sources_.elector.leads()) {
        entry.annotate_at = clock_.steady() + annotation_retry;
        scope_.spawn("annotation of a VMI",
                     [this, named, time = *until] { return annotate(named, time); });
    }
}

Task<> EvacuationDesk::annotate(NamedEvacuation named, WallTime until) {
    cluster::EvacuationSubject subject;
    subject.space = std::move(named.space);
    subject.vmi = std::move(named.vmi);
    subject.vmi_uid = std::move(named.vmi_uid);
    static_cast<void>(co_await acts_.annotate(std::move(subject), kube::evacuating_key, until));
}

void EvacuationDesk::look_again() {
    const auto now = clock_.steady();
    for (auto& [id, session] : sessions_) {
        if (session.kept && session.messages.take(now)) {
            const auto kept = std::move(*session.kept);
            session.kept.reset();
            accept(id, session, kept);
        }
        for (auto& [uid, entry] : session.entries) {
            annotate_if_migrating(session, entry);
        }
        flush(id, session);
    }
    sweep_policies();
    take_over_missed_deadlines();
    // After a pause, the lease can have expired before the elector reports it.
    if (sources_.elector.leads()) {
        inherited_.poll();
    }
    abandoned_.poll();
}

void EvacuationDesk::drained(SessionId session) {
    if (const auto found = sessions_.find(session); found != sessions_.end()) {
        flush(session, found->second);
    }
}

/// What waits for longest first; facts can wait, for they are made when they are sent.
void EvacuationDesk::flush(SessionId id, Session& session) {
    while (!session.results.empty() && session.sink->has_room(id)) {
        v1::AggregatorMessage message;
        *message.mutable_evacuation_result() = std::move(session.results.front());
        session.results.pop_front();
        session.sink->send(id, message);
    }
    if (session.rules_due && sources_.settings.synced() && session.sink->has_room(id)) {
        send_rules(id, session);
    }
    const auto now = clock_.steady();
    for (auto& [uid, entry] : session.entries) {
        if (!entry.due && now - entry.told_at < tell_every) {
            continue;
        }
        if (!session.sink->has_room(id)) {
            return;
        }
        send_facts(id, session, entry);
    }
}

void EvacuationDesk::send_rules(SessionId id, Session& session) {
    session.rules_due = false;
    auto rules = to_wire(sources_.settings.current().evacuation, stamp_works_, view_.strategy());
    rules.set_no_cancel(!view_.serves_evacuate_cancel());
    auto text = rules.SerializeAsString();
    if (text == session.rules_told) {
        return;
    }
    session.rules_told = std::move(text);
    v1::AggregatorMessage message;
    *message.mutable_evacuation_rules() = rules;
    session.sink->send(id, message);
}

void EvacuationDesk::send_facts(SessionId id, Session& session, Entry& entry) {
    const auto now = clock_.steady();
    const auto facts =
        view_.facts(entry.named, session.node, entry.proven, session.answers_prestop);
    auto text = facts.SerializeAsString();
    entry.due = false;
    if (text == entry.told && now - entry.told_at < tell_every) {
        return;
    }
    entry.told = std::move(text);
    entry.told_at = now;
    ++facts_;
    v1::AggregatorMessage message;
    *message.mutable_evacuation_facts() = facts;
    session.sink->send(id, message);
}

EvacuationCounters EvacuationDesk::counters() const {
    EvacuationCounters counters;
    counters.agents = sessions_.size();
    for (const auto& [id, session] : sessions_) {
        for (const auto& [uid, entry] : session.entries) {
            if (entry.proven && entry.named.state) {
                ++counters.states.at(static_cast<std::size_t>(*entry.named.state));
            }
        }
    }
    counters.orders = orders_.counters();
    counters.facts = facts_;
    counters.foreign = foreign_;
    counters.given_up = given_up_ + abandoned_.given_up();
    return counters;
}

}  // namespace scout::aggregator
