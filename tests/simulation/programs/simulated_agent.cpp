// SPDX-License-Identifier: Apache-2.0
#include "simulation/programs/simulated_agent.h"

#include <functional>
#include <utility>

#include <prometheus/registry.h>

#include "agent/evacuation/protection.h"
#include "agent/report/reporter.h"
#include "simulation/model/node_model.h"
#include "simulation/model/simulated_fifos.h"
#include "simulation/model/simulated_launchers.h"
#include "simulation/programs/plugin_socket.h"
#include "simulation/programs/rpc_link.h"

namespace scout::simulation {

/// Starts and stops the parts as Agent does.
class SimulatedAgent::Daemon final : public Program::Instance {
public:
    Daemon(SimulatedAgent& owner, Process& process, std::uint64_t seed, bool takes_over)
        : launchers_(process, owner.parts_.node),
          link_(process, owner.parts_.network, owner.options_.node),
          pacer_(process.loop(), process.scheduler()),
          protection_(owner.options_,
                      {.loop = process.loop(),
                       .clock = process.scheduler(),
                       .pool = pool_,
                       .launchers = launchers_,
                       .registry = registry_,
                       .has_leader = true,
                       .tell = [this] { pacer_.wake(); }},
                      ports(owner, process)),
          reporter_({.node = owner.options_.node,
                     .host_identity = owner.options_.node,
                     .instance = std::to_string(seed),
                     .follows_launchers = true,
                     .ranks_launchers = true},
                    {}, reporter_parts(), seed),
          scope_(process.loop()) {
        snapshot_.set_complete();
        scope_.spawn("start", [this, takes_over] { return begin_work(takes_over); });
    }

    Task<> stop() override {
        co_await scope_.close();
        co_await protection_.stop();
    }

    [[nodiscard]] agent::Evacuations& evacuations() const { return evacuations_; }

private:
    static agent::Protection::Ports ports(SimulatedAgent& owner, Process& process) {
        const auto make_socket = [&owner, &process](agent::HookService& service) {
            const PluginSocket::Parts parts{.process = process,
                                            .trace = owner.parts_.trace,
                                            .node = owner.parts_.node,
                                            .service = service};
            return std::make_unique<PluginSocket>(parts, owner.options_.node);
        };
        return {.state = std::make_shared<MemoryStateFiles>(process, owner.disk_),
                .fifos = std::make_shared<SimulatedFifos>(process, owner.parts_.node),
                .make_socket = make_socket};
    }

    agent::Reporter::Parts reporter_parts() {
        return {.snapshot = snapshot_,
                .link = link_,
                .pacer = pacer_,
                .metrics = metrics_,
                .certificate = nullptr,
                .evacuations = &evacuations_,
                .take_standings = [this](migration::PodStandings pods) {
                    evacuations_.take(std::move(pods));
                }};
    }

    Task<> begin_work(bool takes_over) {
        if (takes_over) {
            co_await protection_.take_over();
        }
        protection_.spawn(scope_);
        scope_.spawn("reporter", [this] { return reporter_.run(); });
    }

    BlockingPool pool_{BlockingPool::Inline{}};
    prometheus::Registry registry_;
    agent::AgentMetrics metrics_{registry_};
    agent::Snapshot snapshot_;
    SimulatedLaunchers launchers_;
    RpcLink link_;
    agent::LoopPacer pacer_;
    agent::Protection protection_;
    agent::Evacuations& evacuations_ = protection_.evacuations();
    agent::Reporter reporter_;
    TaskScope scope_;
};

SimulatedAgent::SimulatedAgent(Parts parts, agent::Evacuations::Options options, std::uint64_t seed)
    : Program(parts.scheduler, "agent-" + options.node, seed),
      parts_(parts),
      options_(std::move(options)) {
    options_.kubelet_grace = std::bind_front(&NodeModel::kubelet_grace, &parts.node);
    options_.soft_grace = std::bind_front(&NodeModel::soft_grace, &parts.node);
}

std::unique_ptr<Program::Instance> SimulatedAgent::launch(Process& process, Random random,
                                                          bool takes_over) {
    return std::make_unique<Daemon>(*this, process, random.next(), takes_over);
}

agent::Evacuations* SimulatedAgent::evacuations() const {
    return running() ? &static_cast<const Daemon*>(instance())->evacuations() : nullptr;
}

}  // namespace scout::simulation
