// SPDX-License-Identifier: Apache-2.0
// The object itself. What is held in vain meanwhile is in hook_keeper_releases.cpp.
#include "aggregator/evacuation/hook_keeper.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include <spdlog/spdlog.h>

#include "aggregator/runtime/leader_call.h"
#include "base/logging.h"
#include "kube/client/decode_text.h"
#include "kube/client/resource.h"
#include "kube/watch/bare_object.h"
#include "migration/labels/labels.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;

constexpr std::chrono::milliseconds hook_poll_interval = 1s;
constexpr std::chrono::milliseconds write_limit = 10s;
constexpr std::chrono::milliseconds dry_run_limit = 3s;
constexpr auto between_form_checks = 60s;
constexpr auto between_writes = 5s;
/// A node without an agent must be left out before its guests' time is over: some 45 s.
constexpr auto try_again_after = 3s;
constexpr auto try_refused_again_after = 30s;
constexpr std::size_t touched_at_once = 16;
/// daemonset/base/roles.yaml
constexpr const char* owner_name = "virt-scout-aggregator";

kube::Target plugin_target() {
    return {.resource = kube::resources::plugins(),
            .object = {.space = {}, .name = cluster::hook_plugin_name}};
}

/// All of them, or that there is no such kind.
template <class T>
bool is_known(const kube::Informer<T>& informer) {
    return informer.synced() || informer.reflector().state() == kube::ReflectorState::absent;
}

/// KubeVirt's CRD or admission policy rejects a hook point with 422. Its webhook rejects a
/// condition with 400, but also every new Plugin while the feature gate is off.
bool rejects_form(const kube::ApiResult<void>& answer, const cluster::HookForm& form) {
    const bool is_first = &form == &cluster::hook_forms.front();
    return !answer && (answer.error().status == 422 || (answer.error().status == 400 && !is_first));
}

cluster::Protection no(std::string reason, std::string message) {
    return {.state = cluster::Protection::State::no,
            .reason = std::move(reason),
            .message = std::move(message)};
}

void list_nodes(const cluster::HookCover& cover, cluster::Protection& protection) {
    protection.nodes_without_agent.assign(cover.silent().begin(), cover.silent().end());
    protection.old_agents = static_cast<std::int64_t>(cover.old().size());
    std::copy_n(cover.old().begin(), std::min(cover.old().size(), cluster::most_left_out),
                std::back_inserter(protection.nodes_with_old_agent));
}

Result<cluster::HookOwner> read_owner(kube::ApiResult<std::string> answer) {
    if (!answer) {
        return fail(std::move(answer.error().error).within("owner of the node hook's Plugin"));
    }
    const auto role = kube::decode_text(*answer, &kube::decode_bare);
    if (!role) {
        return fail(role.error());
    }
    const auto& resource = kube::resources::cluster_roles();
    return cluster::HookOwner{.api_version = resource.group + "/" + resource.version,
                              .kind = resource.kind,
                              .name = owner_name,
                              .uid = role->meta.uid};
}

}  // namespace

HookKeeper::HookKeeper(const asio::any_io_executor& loop, Sources sources, kube::Client& client,
                       const Clock& clock)
    : sources_(sources),
      client_(client),
      clock_(clock),
      acts_(client, clock, [this] { return sources_.elector.may_write_for(); }),
      alarm_(loop),
      scope_(loop),
      places_(std::make_shared<Places>(loop, touched_at_once)) {
    sources_.plugins.on_change([this](const auto& change) {
        if (!change.now) {
            owner_.reset();  // it went, perhaps with an owner that is another one now
        }
        changed_at_ = clock_.steady();  // by whomever, and whatever became of the answer
        alarm_.ring();
    });
    sources_.settings.on_change([this] {
        not_before_.reset();
        alarm_.ring();
    });
    sources_.elector.on_change([this](bool /*leads*/) { alarm_.ring(); });
    sources_.desk.on_agent([this](const std::string& node, bool answers_prestop) {
        cover_.heard(node, clock_.steady(), answers_prestop);
    });
    sources_.desk.on_overdue([this](const std::string& node) { leave_out(node); });
}

void HookKeeper::leave_out(const std::string& node) {
    if (!cover_.left_out().contains(node)) {
        cover_.leave_out(node);
        not_before_.reset();
        alarm_.ring();
    }
}

kube::Informer<kube::Plugin>::Pointer HookKeeper::plugin() const {
    return sources_.plugins.find({}, cluster::hook_plugin_name);
}

Task<> HookKeeper::run() {
    for (;;) {
        try {
            co_await turn();
        } catch (const std::exception& error) {
            spdlog::error("failed to reconcile the node hook; retrying reason={}",
                          log_value(error.what()));
        }
        const bool goes_on = co_await alarm_.wait(hook_poll_interval);
        if (!goes_on) {
            co_return;
        }
    }
}

Task<> HookKeeper::stop() {
    return scope_.close();
}

Task<> HookKeeper::turn() {
    const bool leads = sources_.elector.leads() && sources_.nodes.synced() &&
                       is_known(sources_.vmis) && is_known(sources_.plugins) &&
                       sources_.settings.synced();
    if (!std::exchange(led_, leads) && leads) {
        cover_.begin(cluster::left_out_by(plugin().get()), clock_.steady());
        led_since_ = clock_.steady();
        form_checked_at_ = led_since_;
        let_go_.clear();
        not_before_.reset();
        changed_at_ = clock_.steady();  // by whoever led before
    }
    if (!leads) {
        co_return;
    }
    look_at_nodes();
    leave_out_overdue_nodes();
    const auto wanted = wish();
    sources_.settings.tell_protection(wanted.protection);
    if (!not_before_ || clock_.steady() >= *not_before_) {
        co_await keep(wanted.there);
    }
    let_go();
}

/// virt-handler has been on a node that has this label, whatever it says now.
void HookKeeper::look_at_nodes() {
    std::vector<kube::Informer<kube::Node>::Pointer> with_vms;
    sources_.nodes.each([&with_vms](const auto& node) {
        if (node->labels.contains(migration::label::schedulable)) {
            with_vms.push_back(node);
        }
    });
    std::vector<std::string_view> names;
    names.reserve(with_vms.size());
    for (const auto& node : with_vms) {
        names.push_back(node->meta.name);
    }
    cover_.look(names, clock_.steady());
}

/// Why the Plugin must not exist although KubeVirt may support it.
std::optional<cluster::Protection> HookKeeper::obstacle() const {
    const auto mode = sources_.settings.current().evacuation.mode;
    if (mode != cluster::EvacuationMode::act) {
        return no("NotActing", "evacuation.mode is " + std::string{cluster::to_string(mode)} +
                                   ": VM stops are not delayed, and no VMs are migrated");
    }
    const auto now = clock_.steady();
    if (cover_.agents(now) == 0 && (!plugin() || cover_.has_listened(now))) {
        return no("NoAgent", "no agent is watching launcher pods: VM stops are not delayed");
    }
    if (const auto left_out = cover_.left_out().size(); left_out > cluster::most_left_out) {
        return no("TooFewAgents", "on " + std::to_string(left_out) +
                                      " nodes no agent is watching launcher pods: above " +
                                      std::to_string(cluster::most_left_out) +
                                      " nodes the node hook is removed");
    }
    return std::nullopt;
}

HookKeeper::Wish HookKeeper::wish() const {
    using State = cluster::Protection::State;
    if (auto why_not = obstacle()) {
        return {.there = false, .protection = *std::move(why_not)};
    }
    // One answer that there is no such kind may be a mistake; after two the object is not there.
    const bool absent = sources_.plugins.reflector().state() == kube::ReflectorState::absent;
    const bool listened = cover_.has_listened(clock_.steady());
    const auto& rules = sources_.settings.current().evacuation;
    const bool listed = rules.uses_plugin();
    // While it is unknown whether the webhook exists, the Plugin is neither created nor deleted.
    const bool decided =
        rules.plugin != cluster::PluginUse::automatic || rules.hook_webhook.has_value();
    const bool may_create = decided && !absent && listened;
    const auto& silent = cover_.silent();
    Wish wish{.there = rules.wants_plugin() && (plugin() != nullptr || may_create),
              .protection = {}};
    if (silent.size() > cluster::most_left_out || (!listened && !silent.empty())) {
        wish.protection = {.state = State::unknown,
                           .reason = "Beginning",
                           .message = "checking which nodes have an agent"};
        return wish;
    }
    auto message = "new launchers get a preStop hook; " + std::to_string(silent.size()) +
                   " nodes have no agent; ";
    const auto& old = cover_.old();
    if (!old.empty()) {
        message +=
            std::to_string(old.size()) + " nodes have an agent that is too old for the hook; ";
    }
    if (wish.there && listed && !trouble_.empty()) {
        wish.protection = no("NotWritten", message + "failed to write the Plugin: " + trouble_);
    } else if (listed && plugin()) {
        wish.protection = {.state = State::yes,
                           .reason = "NodeHook",
                           .message = message + "the Plugin protects older launchers"};
    } else if (!old.empty() && old.size() == cover_.agents(clock_.steady())) {
        wish.protection = no("OldAgents", message + "upgrade the agents");
    } else {
        wish.protection = {
            .state = State::yes,
            .reason = "PreStopHook",
            .message = message + "'scoutctl protection --live' lists the VMs without the hook"};
    }
    list_nodes(cover_, wish.protection);
    return wish;
}

Task<> HookKeeper::keep(bool there) {
    const auto known = plugin();
    if (!there) {
        trouble_.clear();
        // One that is being deleted waits for a finalizer of somebody else.
        if (known && !known->deletion) {
            auto uid = known->meta.uid;
            const auto done = co_await remove(std::move(uid));
            count(done);
        }
        co_return;
    }
    const auto owner = co_await find_owner();
    if (!owner) {
        count(fail(owner.error()));
        co_return;
    }
    if (known && cluster::is_hook_plugin(*known, owner->uid, cover_.left_out())) {
        trouble_.clear();
    } else {
        const auto done = co_await apply(*owner);
        count(done);
        if (done) {
            co_return;
        }
    }
    // The next turn creates it in the form that KubeVirt accepts now, if there is one.
    const bool outdated = co_await is_outdated(*owner);
    if (outdated && known && !known->deletion) {
        auto uid = known->meta.uid;
        const auto done = co_await remove(std::move(uid));
        count(done);
    }
}

void HookKeeper::count(const Status& done) {
    const auto now = clock_.steady();
    if (done) {
        ++counters_.written;
        trouble_.clear();
        changed_at_ = now;
        not_before_ = now + between_writes;
        return;
    }
    if (done.error().code == Errc::cancelled) {
        return;
    }
    ++counters_.failed;
    const auto code = done.error().code;
    const bool may_pass = code == Errc::unavailable || code == Errc::timed_out;
    not_before_ = now + (may_pass ? try_again_after : try_refused_again_after);
    if (trouble_ != done.error().message) {
        trouble_ = done.error().message;
        // KubeVirt refuses Plugins while their gate is off.
        const bool listed = sources_.settings.current().evacuation.hooks;
        spdlog::log(listed ? spdlog::level::warn : spdlog::level::debug,
                    "failed to write the node hook's Plugin; retrying reason={}",
                    log_value(trouble_));
    }
}

/// When virt-scout is uninstalled nobody may be asked any more who would answer: every stop of a VM
/// would wait for nobody. So the object belongs to our role, with which the garbage collector of
/// the cluster takes it, whatever became of us.
Task<Result<cluster::HookOwner>> HookKeeper::find_owner() {
    if (owner_) {
        co_return *owner_;
    }
    const auto options = leader_call(sources_.elector.may_write_for(), write_limit);
    if (!options) {
        co_return fail(options.error());
    }
    kube::Target target{.resource = kube::resources::cluster_roles(),
                        .object = {.space = {}, .name = owner_name}};
    auto answer = co_await client_.get(std::move(target), *options);
    auto found = read_owner(std::move(answer));
    if (found) {
        owner_ = *found;
    }
    co_return found;
}

Task<kube::ApiResult<void>> HookKeeper::send(std::string body, bool dry_run) {
    auto options =
        leader_call(sources_.elector.may_write_for(), dry_run ? dry_run_limit : write_limit);
    if (!options) {
        kube::ApiError refused;
        refused.error = options.error();
        co_return tl::make_unexpected(std::move(refused));
    }
    options->dry_run = dry_run;
    kube::ApplyOptions apply;
    apply.force = true;
    auto answer =
        co_await client_.apply(plugin_target(), std::move(body), std::move(apply), *options);
    co_return kube::without_body(std::move(answer));
}

Task<Status> HookKeeper::apply(cluster::HookOwner owner) {
    kube::ApiResult<void> answer;
    for (const auto& form : cluster::hook_forms) {
        auto body = cluster::hook_plugin_body(
            owner, cluster::hook_condition(cover_.left_out(), form), form);
        answer = co_await send(std::move(body), false);
        if (answer) {
            spdlog::info(
                "node hook enabled: virt-handler calls the agent before it stops a VM left_out={} "
                "hook={}",
                cover_.left_out().size(), form.point);
        }
        // An older agent would allow every stop, while its VMs counted as protected.
        if (!rejects_form(answer, form) || !sources_.desk.all_answer_on_vm_stop()) {
            break;
        }
    }
    co_return kube::plain(std::move(answer));
}

/// A stored Plugin survives a KubeVirt upgrade that renames its hook, and is then never called.
Task<bool> HookKeeper::is_outdated(cluster::HookOwner owner) {
    const auto* const form = cluster::hook_form_of(plugin().get());
    if (form == nullptr) {
        co_return false;
    }
    if (form != &cluster::hook_forms.front() && !sources_.desk.all_answer_on_vm_stop()) {
        co_return true;
    }
    if (clock_.steady() - form_checked_at_ < between_form_checks) {
        co_return false;
    }
    form_checked_at_ = clock_.steady();
    // The API server does not validate a field that stays the same, so the condition must differ.
    auto body = cluster::hook_plugin_body(
        owner, cluster::hook_condition({"dry-run.virt-scout.io"}, *form), *form);
    const auto answer = co_await send(std::move(body), true);
    co_return rejects_form(answer, *form);
}

Task<Status> HookKeeper::remove(std::string uid) {
    const auto options = leader_call(sources_.elector.may_write_for(), write_limit);
    if (!options) {
        co_return fail(options.error());
    }
    kube::Preconditions same{.uid = std::move(uid), .resource_version = {}};
    auto removed = co_await client_.remove(plugin_target(), std::move(same), *options);
    if (!removed && removed.error().status == 404) {
        co_return Status{};
    }
    if (removed) {
        spdlog::info(
            "node hook disabled: virt-handler no longer calls the agent before it stops a VM");
    }
    co_return kube::plain(std::move(removed));
}

HookCounters HookKeeper::counters() const {
    auto counters = counters_;
    counters.in_place = plugin() != nullptr;
    counters.left_out = cover_.left_out().size();
    if (led_ && cover_.has_listened(clock_.steady())) {
        counters.without_agent = cover_.silent();
    }
    return counters;
}

}  // namespace scout::aggregator
