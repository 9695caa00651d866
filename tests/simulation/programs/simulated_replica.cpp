// SPDX-License-Identifier: Apache-2.0
#include "simulation/programs/simulated_replica.h"

#include <chrono>
#include <functional>
#include <utility>

#include "aggregator/cluster_core.h"
#include "aggregator/pressure/launcher_standings.h"
#include "aggregator/registry/registry.h"
#include "base/async/task_scope.h"
#include "base/async/timer.h"
#include "simulation/api/transport.h"
#include "simulation/programs/rpc_port.h"

namespace scout::simulation {

/// Starts, ticks and stops the parts as Aggregator and ClusterSide do.
class SimulatedReplica::Daemon final : public Program::Instance {
public:
    Daemon(Parts parts, Process& process, Random random)
        : network_(parts.network),
          process_(process),
          transport_(parts.api, process),
          core_(process.loop(),
                {.lease = transport_,
                 .general = transport_,
                 .reviews = transport_,
                 .acts = transport_},
                {.ns = "virt-scout",
                 .identity = process.name() + "_" + std::to_string(random.below(1'000'000'000)),
                 .next_seed = [&random] { return random.next(); }},
                parts.scheduler),
          mover_(process.loop(), core_, parts.scheduler),
          standings_(process.loop(), core_.objects.launchers),
          registry_({}, parts.scheduler),
          scope_(process.loop()) {
        core_.objects.follow_vms();
        core_.objects.start(scope_);
        scope_.spawn("leadership", [this] { return core_.elector.run(); });
        scope_.spawn("settings", [this] { return core_.live.run(); });
        scope_.spawn("events", [this] { return core_.events.run(); });
        scope_.spawn("evacuations", [this] { return mover_.desk.run(); });
        scope_.spawn("node hook", [this] { return mover_.hook.run(); });
        scope_.spawn("standings", [this] { return standings_.run(); });
        scope_.spawn("tick", [this] { return keep_ticking(); });
    }

    Task<> stop() override {
        stopping_ = true;
        network_.endpoints.erase(process_.name());
        co_await scope_.close();
        co_await mover_.hook.stop();
        co_await mover_.desk.stop();
        constexpr std::chrono::seconds release_timeout{1};
        co_await core_.elector.release(release_timeout);
        set_port_open(false);
    }

    [[nodiscard]] bool leads() const { return core_.elector.leads(); }

private:
    Task<> keep_ticking() {
        Timer timer(process_.loop());
        while (!stopping_) {
            tick();
            timer.expires_after(std::chrono::seconds{1});
            co_await timer.wait();
        }
    }

    void tick() {
        registry_.tick(process_.scheduler().now());
        if (port_) {
            port_->tick();
        }
        set_port_open(leads());
        if (!ready_ && core_.objects.nodes.synced() && core_.live.synced()) {
            ready_ = true;
            transport_.serve_webhooks(std::bind_front(&Daemon::accept_review, this));
        }
        if (ready_) {
            network_.endpoints[process_.name()] = port_;
        }
    }

    void set_port_open(bool open) {
        if (open && !port_) {
            port_ =
                std::make_shared<RpcPort>(process_, network_, registry_, mover_.desk, standings_);
        } else if (!open && port_) {
            std::exchange(port_, nullptr)->close();
        }
    }

    void accept_review(std::string path, std::string body, WebhookReply reply) {
        const daemon::HttpRequest request{
            .method = "POST", .path = std::move(path), .body = std::move(body)};
        if (stopping_) {
            reply(0, {});
        } else {
            scope_.spawn("webhook", [this, request, reply] { return review(request, reply); });
        }
    }

    Task<> review(daemon::HttpRequest request, WebhookReply reply) {
        daemon::HttpAnswer response{.status = 404};
        if (request.path == "/grace") {
            response = co_await core_.grace.serve(std::move(request));
        } else if (request.path == "/prestop") {
            response = co_await core_.stop_hooks.serve(std::move(request));
        } else if (request.path == "/source") {
            response = co_await core_.source_pods.serve(std::move(request));
        } else if (request.path == "/failure") {
            response = co_await core_.vmi_failures.serve(std::move(request));
        }
        reply(process_.alive() ? response.status : 0, std::move(response.body));
    }

    RpcNetwork& network_;
    Process& process_;
    ApiTransport transport_;
    aggregator::ClusterCore core_;
    aggregator::Mover mover_;
    aggregator::LauncherStandings standings_;
    aggregator::Registry registry_;
    std::shared_ptr<RpcPort> port_;
    bool ready_ = false;
    bool stopping_ = false;
    TaskScope scope_;
};

SimulatedReplica::SimulatedReplica(Parts parts, std::string name, std::uint64_t seed)
    : Program(parts.scheduler, std::move(name), seed), parts_(parts) {}

std::unique_ptr<Program::Instance> SimulatedReplica::launch(Process& process, Random random,
                                                            bool /*takes_over*/) {
    return std::make_unique<Daemon>(parts_, process, random);
}

bool SimulatedReplica::leads() const {
    return running() && static_cast<const Daemon*>(instance())->leads();
}

void install_scout(ApiServer& api, const std::string& escalation, const std::string& plugin,
                   const std::string& mode) {
    boost::json::object role;
    object_at(role, {"metadata"})["name"] = "virt-scout-aggregator";
    api.store().create(ApiKind::cluster_roles, std::move(role));

    boost::json::object webhooks;
    object_at(webhooks, {"metadata"})["name"] = "virt-scout-grace";
    webhooks["webhooks"].emplace_array().emplace_back(
        boost::json::object{{"name", "prestop.virt-scout.io"}});
    api.store().create(ApiKind::mutating_webhooks, std::move(webhooks));

    boost::json::object config;
    object_at(config, {"metadata"})["name"] = kube::ScoutConfig::name_in_force;
    object_at(config, {"spec", "evacuation"}) = {
        {"mode", mode}, {"escalation", escalation}, {"plugin", plugin}};
    api.store().create(ApiKind::configs, std::move(config));
}

}  // namespace scout::simulation
