// SPDX-License-Identifier: Apache-2.0
#include "simulation/interference/play_interference.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include <boost/describe/enum_to_string.hpp>

#include "kube/kubevirt/scout_config.h"
#include "simulation/interference/command_checks.h"
#include "simulation/interference/withdrawal_checks.h"
#include "simulation/model/fields.h"
#include "simulation/scenario/deployment.h"
#include "simulation/scenario/dice.h"
#include "simulation/scenario/log_capture.h"

namespace scout::simulation {

namespace {

using namespace std::chrono_literals;

const std::string stopping_node = "n1";
constexpr Duration check_interval{250};
/// For a takeover, a reconnection and the agent's back-off.
constexpr std::chrono::seconds outage_aftermath{35};

Scenario interference_cluster(Dice& dice, std::uint64_t seed, Install install) {
    Scenario scenario{.seed = seed, .cluster = {.slots_per_node = 5}, .install = install};
    dice.plugins = install != Install::current;
    scenario.cluster.accepts_stamp = dice.chance(0.2);
    scenario.escalation = dice.one_of({"none", "auto-converge", "pause", "post-copy"});
    scenario.watch_lag = dice.one_of({2ms, 200ms});
    return scenario;
}

VmSpec awkward_vm(Dice& dice, const std::string& name) {
    auto vm = dice.quick_vm(name);
    vm.grace = std::chrono::seconds{dice.between(15, 45)};
    vm.eviction_strategy = dice.chance(0.7)
                               ? "LiveMigrate"
                               : dice.one_of({"LiveMigrateIfPossible", "External", "None"});
    vm.migratable = dice.chance(0.9);
    vm.schedulable = dice.chance(0.9);
    vm.shutdown_time.reset();
    vm.copy_time = dice.chance(0.4) ? Duration{100s} : dice.between(1s, 20s);
    vm.abort_time = dice.between(100ms, dice.one_of({2s, 20s}));
    vm.failing_copies = dice.one_of({0U, 0U, 0U, 1U, 2U});
    vm.earlier_failures = dice.chance(0.15) ? dice.one_of({1U, 2U, 3U}) : 0;
    if (dice.chance(0.1)) {
        vm.prepare_time = dice.between(10s, 60s);
    }
    if (dice.chance(0.2)) {
        vm.memory_mib = 1024;
        vm.dirty_mib_s = 2000;
        vm.converged_copy_time = std::exchange(vm.copy_time, 10min);
    }
    return vm;
}

class Interference {
public:
    Interference(std::uint64_t seed, Install install, bool with_trace)
        : dice_(~seed),
          scheduler_(seed),
          trace_(scheduler_, with_trace),
          logs_(scheduler_, trace_),
          deployment_(scheduler_, trace_, interference_cluster(dice_, seed, install)) {
        for (const auto* name : {"a", "b", "c", "d", "e"}) {
            model_.add_vm(awkward_vm(dice_, name));
            const auto& vm = model_.vm(name);
            subjects_.emplace(name, Subject{.commands = {scheduler_, findings_, vm},
                                            .withdrawal = {scheduler_, findings_, vm}});
        }
        trace_.subscribe(std::bind_front(&Interference::on_event, this));
        deployment_.network().on_agent_message = std::bind_front(&Interference::on_sent, this);
        deployment_.network().on_leader_message = std::bind_front(&Interference::on_received, this);
        deployment_.api().on_reply = std::bind_front(&Interference::on_reply, this);
        auto& virt_api = deployment_.api().virt_api;
        virt_api = [this, serve = virt_api](ApiReview& review) {
            return delays_mark(review) ? ApiReply{.status = 500} : serve(review);
        };
    }

    Outcome run() {
        configure("patienceSeconds", dice_.between(20, 70));
        scheduler_.run_for(30s);  // until the Plugin exists
        for (auto& [name, subject] : subjects_) {
            subject.commands.stream_is_open();
            plan_vm(name);
        }
        plan_cluster();
        while (!findings_.outcome.violation && scheduler_.elapsed() < 150s) {
            scheduler_.run_for(check_interval);
            for (auto& [name, subject] : subjects_) {
                check(subject);
            }
        }
        for (const auto& [name, subject] : subjects_) {
            const auto* const found = evacuation(subject);
            findings_.require(
                found == nullptr || found->is_over() || scheduler_.now() < found->killed_at() + 15s,
                Property::settles, name, "has an evacuation that never ends");
        }
        findings_.outcome.digest = trace_.digest();
        findings_.outcome.trace = trace_.text();
        return findings_.outcome;
    }

private:
    struct Subject {
        CommandChecks commands;
        WithdrawalChecks withdrawal;
    };

    /// With this probability, does the action at some time during the stops.
    void sometimes(double probability, const std::string& name, const std::string& subject,
                   std::function<void()> action) {
        if (dice_.chance(probability)) {
            scheduler_.after(dice_.between(0s, dice_.one_of({8s, 50s, 50s})),
                             [this, name, subject, action = std::move(action)] {
                                 findings_.count(name);
                                 trace_.note("interference", name + " " + subject);
                                 action();
                             });
        }
    }

    void plan_vm(const std::string& vm) {
        scheduler_.after(dice_.between(0s, 5s), [this, vm] { model_.evict(vm, 10min); });
        sometimes(0.15, "delete_vmi", vm, [this, vm] { model_.delete_vmi(vm); });
        sometimes(0.3, "migrate", vm, [this, vm] { model_.migrate(vm); });
        sometimes(0.2, "cancel_migration", vm, [this, vm] { model_.cancel_migration(vm); });
        sometimes(0.2, "flip_migratable", vm,
                  [this, vm] { model_.set_migratable(vm, !model_.vm(vm).spec.migratable); });
        sometimes(0.2, "shorten_grace", vm, [this, vm] {
            model_.delete_pod(vm, std::chrono::seconds{dice_.between(5, 50)});
        });
        sometimes(0.2, "drain", vm, [this, vm] { drain(vm); });
        sometimes(0.3, "delete_policy", vm, [this, vm] {
            deployment_.api().store().remove(ApiKind::policies, {},
                                             "virt-scout-move-" + model_.vm(vm).uid);
        });
    }

    /// kubectl drain repeats the eviction every 5 s.
    void drain(const std::string& vm) {
        subjects_.at(vm).withdrawal.drained();
        if (model_.guest_node(vm) == stopping_node) {
            model_.drain(vm);
            scheduler_.after(5s, [this, vm] { drain(vm); });
        }
    }

    void plan_cluster() {
        sometimes(0.15, "drain_taint", {}, [this] {
            model_.add_drain_taint(stopping_node);
            for (auto& [name, subject] : subjects_) {
                subject.withdrawal.drained();
            }
        });
        sometimes(0.3, "change_mode", {}, [this] {
            configure("mode", dice_.one_of({"observe", "off"}));
            scheduler_.after(dice_.between(1s, 40s), [this] { configure("mode", "act"); });
        });
        sometimes(0.15, "node_shutdown", {}, [this] { shut_node_down(); });
        sometimes(0.4, "lose_replies", {}, [this] {
            deployment_.api().faults.lost_reply_percent = 30;
            disturb(10s + 8s);
            scheduler_.after(10s, [this] { deployment_.api().faults.lost_reply_percent = 0; });
        });
        plan_fault(0.25, Action::kill_agent, 2s);
        plan_fault(0.3,
                   dice_.one_of(
                       {Action::kill_leader, Action::cut_leader_from_api, Action::partition_agent}),
                   50s);
        plan_fault(0.4, dice_.one_of({Action::kill_api, Action::pause_api, Action::pause_virt_api}),
                   15s);
    }

    void plan_fault(double probability, Action action, Duration longest) {
        const Step step{.action = action, .lasts = dice_.between(100ms, longest)};
        sometimes(probability, boost::describe::enum_to_string(action, "?"), {}, [this, step] {
            scheduler_.after(step.lasts, deployment_.inject(step, stopping_node));
            disturb(step.lasts + (step.action == Action::pause_virt_api ? 4s : outage_aftermath));
            for (auto& [name, subject] : subjects_) {
                if (step.action == Action::kill_agent) {
                    subject.commands.restart();
                    subject.withdrawal.restart();
                }
            }
        });
    }

    /// A webhook whose call has failed may still set the mark, even after the agent has given up.
    bool delays_mark(const ApiReview& review) {
        const auto& request = review.request;
        if (request.verb != ApiVerb::evict || request.user != ApiUser::aggregator ||
            request.dry_run || !review.old || !dice_.chance(0.1)) {
            return false;
        }
        const std::string vm{
            string_at(review.old->json, {"metadata", "annotations", "kubevirt.io/domain"})};
        scheduler_.after(dice_.between(0s, 3s), [this, vm] { model_.cancel_migration(vm); });
        scheduler_.after(dice_.between(0s, 10s), [this, vm, pod = review.old] {
            trace_.note("interference", "late mark " + vm);
            deployment_.api().store().update(ApiKind::vmis, vm_namespace, vm, [&pod](auto& vmi) {
                object_at(vmi, {"status"})["evacuationNodeName"] = pod_node(*pod);
            });
        });
        return true;
    }

    /// virt-handler stops with the node.
    void shut_node_down() {
        if (auto* const all = agent_.evacuations()) {
            all->node_shuts_down(std::chrono::seconds{dice_.between(20, 60)}, true);
            model_.set_handler_running(stopping_node, false);
        }
    }

    void configure(std::string_view key, const boost::json::value& value) {
        deployment_.api().store().update(ApiKind::configs, {}, kube::ScoutConfig::name_in_force,
                                         [key, &value](auto& config) {
                                             object_at(config, {"spec", "evacuation"})[key] = value;
                                         });
    }

    void disturb(Duration time) { calm_since_ = std::max(calm_since_, scheduler_.now() + time); }

    /// Null unless the agent acts on the stop.
    [[nodiscard]] const migration::Evacuation* evacuation(const Subject& subject) {
        const auto* const all = agent_.evacuations();
        if (all == nullptr) {
            return nullptr;
        }
        const auto found = all->followed().find(subject.withdrawal.pod_uid());
        return found == all->followed().end() || found->second.is_observed()
                   ? nullptr
                   : &found->second.machine();
    }

    void check(Subject& subject) {
        if (scheduler_.now() >= calm_since_ || evacuation(subject) == nullptr) {
            subject.commands.stream_is_open();
        }
        if (const auto* const found = evacuation(subject)) {
            subject.withdrawal.check(*found, calm_since_);
        }
    }

    void on_event(const Event& event) {
        findings_.count(boost::describe::enum_to_string(event.what, "?"));
        if (const auto entry = subjects_.find(event.vm); entry != subjects_.end()) {
            auto& subject = entry->second;
            subject.withdrawal.on_event(event);
            const auto* const found = evacuation(subject);
            if (found != nullptr && event.what == Happened::veto &&
                event.object == subject.withdrawal.pod_uid()) {
                subject.commands.vetoed(*found);
            }
        }
    }

    void on_sent(const std::string& node, const agent::Message& message) {
        const auto* const command = std::get_if<agent::EvacuationOrderMessage>(&message);
        if (command == nullptr || node != stopping_node) {
            return;
        }
        for (auto& [name, subject] : subjects_) {
            const auto* const found = evacuation(subject);
            // The commands for a VM that has come back belong to another evacuation.
            if (found != nullptr && command->vmi_uid == model_.vm(name).uid &&
                found->state() != migration::EvacuationState::moved) {
                subject.commands.sent(*command, *found);
                check(subject);
            }
        }
    }

    void on_received(const std::string& node, const agent::Request& request) {
        for (auto& [name, subject] : subjects_) {
            if (node == stopping_node) {
                subject.commands.received(request);
            }
        }
    }

    void on_reply(const ApiRequest& request, const ApiReply& reply) {
        if (request.user == ApiUser::aggregator && request.verb == ApiVerb::evict) {
            findings_.require(request.dry_run || !reply.ok(), Property::commands, request.name,
                              "was really evicted");
        }
    }

    Dice dice_;
    Scheduler scheduler_;
    Trace trace_;
    LogCapture logs_;
    Findings findings_{.trace = trace_};
    std::map<std::string, Subject> subjects_;
    SteadyTime calm_since_{};

    Deployment deployment_;
    ClusterModel& model_ = deployment_.model();
    SimulatedAgent& agent_ = deployment_.agent(stopping_node);
};

}  // namespace

Outcome play_interference(std::uint64_t seed, Install install, bool with_trace) {
    return Interference{seed, install, with_trace}.run();
}

}  // namespace scout::simulation
