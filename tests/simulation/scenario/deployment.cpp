// SPDX-License-Identifier: Apache-2.0
#include "simulation/scenario/deployment.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cluster/evacuation/hook_plugin.h"
#include "kube/kubevirt/scout_config.h"

namespace scout::simulation {
namespace {

ClusterSpec with_nodes(ClusterSpec cluster) {
    if (cluster.nodes.empty()) {
        cluster.nodes = {"n1", "n2"};
    }
    return cluster;
}

std::function<void()> kill_program(Program& program) {
    program.kill();
    return [&program] { program.start(); };
}

std::function<void()> pause_program(Program& program) {
    program.pause();
    return [&program] { program.resume(); };
}

}  // namespace

Deployment::Deployment(Scheduler& scheduler, Trace& trace, const Scenario& scenario)
    : trace_(trace),
      api_(scheduler, scheduler.random().next()),
      model_(scheduler, api_, trace, with_nodes(scenario.cluster)),
      network_(scheduler, trace, scheduler.random().next()),
      first_({.scheduler = scheduler, .network = network_, .api = api_}, "replica-1",
             scheduler.random().next()),
      second_({.scheduler = scheduler, .network = network_, .api = api_}, "replica-2",
              scheduler.random().next()) {
    api_.faults = {.latency = scenario.latency, .watch_lag = scenario.watch_lag};
    network_.max_delay = scenario.latency;
    api_.store().observe(std::bind_front(&Deployment::trace_change, this));
    api_.on_request = std::bind_front(&Deployment::trace_request, this);
    network_.on_agent_message = std::bind_front(&Deployment::trace_message, this);
    api_.on_reply = std::bind_front(&Deployment::trace_reply, this);
    if (scenario.install == Install::stock) {
        model_.add_hook = [](boost::json::object&) {};
        return;
    }
    install(scenario);
    first_.start();
    second_.start();
    const auto cluster = with_nodes(scenario.cluster);
    for (const auto& node : cluster.nodes) {
        const SimulatedAgent::Parts parts{
            .scheduler = scheduler, .trace = trace, .network = network_, .node = model_.node(node)};
        agents_.try_emplace(node, parts, agent::Evacuations::Options{.node = node},
                            scheduler.random().next());
        agents_.at(node).start();
    }
}

void Deployment::install(const Scenario& scenario) {
    const bool is_older = scenario.install < Install::current;
    install_scout(api_, scenario.escalation, is_older ? "always" : "auto",
                  scenario.install == Install::observing ? "observe" : "act");
    model_.add_hook = is_older ? add_older_hook : add_current_hook;
    if (scenario.install == Install::as_released) {
        api_.store().update(
            ApiKind::configs, {}, kube::ScoutConfig::name_in_force,
            [](auto& config) { object_at(config, {"spec", "evacuation"})["reserveSeconds"] = 10; });
    }
}

std::function<void()> Deployment::kill_all() {
    std::vector starts{kill_program(first_), kill_program(second_)};
    for (auto& [node, agent] : agents_) {
        starts.push_back(kill_program(agent));
    }
    return [starts] { std::ranges::for_each(starts, [](const auto& start) { start(); }); };
}

std::function<void()> Deployment::inject(const Step& step, const std::string& node) {
    switch (step.action) {
        case Action::kill_scout:
            return kill_all();
        case Action::kill_agent:
            return kill_program(agents_.at(node));
        case Action::pause_agent:
            return pause_program(agents_.at(node));
        case Action::partition_agent:
            return partition({}, {agents_.at(node).name()}, step.reset);
        case Action::kill_leader:
            return kill_program(replica(true));
        case Action::pause_leader:
            return pause_program(replica(true));
        case Action::partition_leader:
            return partition({replica(true).name()}, {replica(true).name()}, step.reset);
        case Action::cut_leader_from_api:
            return partition({replica(true).name()}, {}, step.reset);
        case Action::cut_standby_from_api:
            return partition({replica(false).name()}, {}, step.reset);
        case Action::partition_api:
            return partition({first_.name(), second_.name()}, {}, step.reset);
        case Action::kill_api:
        case Action::pause_api:
            api_.set_health(step.action == Action::kill_api ? ApiHealth::down : ApiHealth::paused);
            return [this] { api_.set_health(ApiHealth::up); };
        case Action::kill_handler:
            model_.set_handler_running(node, false);
            return [this, node] { model_.set_handler_running(node, true); };
        case Action::pause_virt_api:
            api_.set_virt_api_health(ApiHealth::paused);
            return [this] { api_.set_virt_api_health(ApiHealth::up); };
        default:
            stall_watches(step);
            return [] {};
    }
}

SimulatedReplica& Deployment::replica(bool leader) {
    return lease_holder_.starts_with(first_.name()) == leader ? first_ : second_;
}

std::function<void()> Deployment::partition(const std::vector<std::string>& from_api,
                                            const std::vector<std::string>& from_rpc, bool reset) {
    for (const auto& name : from_api) {
        ++api_partitions_[name];
        api_.set_partitioned(name, true);
    }
    for (const auto& name : from_rpc) {
        network_.set_partitioned(name, true);
    }
    return [this, from_api, from_rpc, reset] {
        for (const auto& name : from_api) {
            if (reset) {
                api_.reset_connections(name);
            }
            api_.set_partitioned(name, --api_partitions_[name] > 0);
        }
        for (const auto& name : from_rpc) {
            if (reset) {
                network_.reset(name);
            }
            network_.set_partitioned(name, false);
        }
    };
}

void Deployment::stall_watches(const Step& step) {
    if (step.action == Action::stall_pod_watches) {
        api_.stall_watches(first_.name(), ApiKind::pods, step.lasts);
        api_.stall_watches(second_.name(), ApiKind::pods, step.lasts);
    } else {
        api_.stall_watches(replica(true).name(), ApiKind::vmis, step.lasts);
        api_.stall_watches(replica(true).name(), ApiKind::migrations, step.lasts);
    }
}

std::vector<std::string> Deployment::leftovers() const {
    auto found = model_.leftovers();
    for (const auto& node : excluded_) {
        found.push_back("the exclusion of " + node);
    }
    return found;
}

void Deployment::trace_change(const ApiChange& change) {
    if (change.kind == ApiKind::plugins) {
        trace_exclusions(change);
    } else if (change.kind == ApiKind::leases) {
        const auto holder = string_at(change.object->json, {"spec", "holderIdentity"});
        if (!holder.empty()) {
            lease_holder_ = holder;
            trace_.record({.what = Happened::lease_renewed, .object = lease_holder_});
        }
    }
}

void Deployment::trace_exclusions(const ApiChange& plugin) {
    const auto& hook = plugin.object->json.at("spec").at("nodeHooks").at(0).as_object();
    const auto before =
        std::exchange(excluded_, cluster::left_out_by(string_at(hook, {"condition"})));
    for (const auto& [node, agent] : agents_) {
        if (plugin.removed) {
            excluded_.insert(node);
        }
        if (before.contains(node) != excluded_.contains(node)) {
            trace_.record(
                {.what = before.contains(node) ? Happened::node_included : Happened::node_excluded,
                 .node = node});
        }
    }
}

void Deployment::trace_request(const std::string& client, const kube::HttpRequest& request) {
    const auto& target = request.target;
    if (target.find("/leases") != std::string::npos) {
        return;
    }
    trace_.note(client, request.method + " " + target + " " + request.body);
    static const std::string selector = "VirtualMachineInstance%2Cregarding.name%3D";
    if (const auto found = target.find(selector); found != std::string::npos) {
        const auto rest = target.substr(found + selector.size());
        trace_.record({.what = Happened::events_read, .vm = rest.substr(0, rest.find('&'))});
    }
}

void Deployment::trace_reply(const ApiRequest& request, const ApiReply& reply) {
    const bool is_race = reply.status == 404 || reply.status == 409;
    if (request.user != ApiUser::aggregator && reply.status >= 400 && !is_race) {
        trace_.record(
            {.what = Happened::request_refused, .object = request.name, .detail = reply.message});
    }
}

void Deployment::trace_message(const std::string& node, const agent::Message& message) {
    if (const auto* const report = std::get_if<agent::EvacuationsMessage>(&message)) {
        for (const auto& line : report->lines) {
            trace_.record({.what = Happened::reported,
                           .vm = line.vmi,
                           .node = node,
                           .object = line.pod_uid,
                           .detail = std::string{migration::to_string(line.state)},
                           .span = line.cancel_in});
        }
    }
}

}  // namespace scout::simulation
