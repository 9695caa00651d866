// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <boost/asio/any_io_executor.hpp>
#include <prometheus/registry.h>

#include "agent/evacuation/protection.h"
#include "agent/events/listener_server.h"
#include "agent/host/prober.h"
#include "agent/preflight/probe_service.h"
#include "agent/pressure/pressure_watch.h"
#include "agent/pressure/shutdown_watch.h"
#include "agent/report/aggregator_link.h"
#include "agent/report/dirty_rate_reader.h"
#include "agent/report/domain_event_log.h"
#include "agent/report/move_watch.h"
#include "agent/report/node_certificate.h"
#include "agent/report/report_state.h"
#include "agent/report/reporter.h"
#include "agent/state/metrics.h"
#include "agent/state/pacer.h"
#include "agent/state/snapshot.h"
#include "base/async/offload.h"
#include "base/async/task_scope.h"
#include "base/clock.h"
#include "base/crypto/certificates.h"
#include "base/result.h"
#include "daemon/run.h"
#include "daemon/server/health.h"
#include "daemon/server/http_server.h"
#include "libvirt_glue/hypervisor.h"

namespace scout::agent {

/// What the agent is made of; the adapters are chosen by main.
struct AgentParts {
    asio::any_io_executor loop;
    const Clock& clock;
    BlockingPool& pool;
    hypervisor::Hypervisor& probed;            ///< says what the host can run
    hypervisor::Hypervisor& watched;           ///< whose guests are watched; may be the same object
    AggregatorLink* link;                      ///< null: reports to nobody
    launcher::Launchers* launchers = nullptr;  ///< of the watched guests; null: they have none
};

struct AgentOptions {
    std::string node_name;
    std::string listen_http;   ///< empty: none
    std::string listen_https;  ///< empty: none; needs a link to an aggregator that signs
    ProberConfig prober;
    std::string guests_from = "libvirt";  ///< what is asked for guests, in errors about them
    ReportPolicy report;
    std::string hook_socket;                      ///< empty: none; needs launchers
    migration::MoveAssumptions assumed{};         ///< of moves, where nothing better is known
    std::optional<PressureConfig> pressure = {};  ///< none: the node's pressure is not looked at
    std::filesystem::path system_bus;             ///< that tells of shutdowns, if pressure is set
    std::optional<ProbeOptions> probes =
        {};  ///< of the network; needs a link to an aggregator that signs
    std::uint64_t seed = 0;
    std::filesystem::path pods_dir = {};  ///< the kubelet's; empty: there are no launchers
    std::string events_socket = {};       ///< for the listener; empty: none
};

/// The node's agent: probes, follows the guests, reports, and tells how it is. Loop thread.
class Agent final : public daemon::Service {
public:
    Agent(AgentOptions options, AgentParts parts);

    [[nodiscard]] Task<Status> start() override;
    [[nodiscard]] Task<> stop() override;

    /// Bound port of health and metrics; 0 without.
    [[nodiscard]] std::uint16_t http_port() const noexcept { return http_ ? http_->port() : 0; }
    /// The same with TLS.
    [[nodiscard]] std::uint16_t https_port() const noexcept { return https_ ? https_->port() : 0; }
    [[nodiscard]] const daemon::Health& health() const noexcept { return health_; }
    [[nodiscard]] const Snapshot& snapshot() const noexcept { return snapshot_; }
    /// Null: it is not looked at.
    [[nodiscard]] const PressureWatch* pressure() const noexcept { return pressure_.get(); }

private:
    [[nodiscard]] Status listen();
    [[nodiscard]] Result<std::unique_ptr<daemon::HttpServer>> serve(std::string_view address,
                                                                    daemon::HttpSecurity security);
    [[nodiscard]] Status use(const CertifiedKey& certificate, WallTime until);
    void spawn_all(std::string host_identity);
    [[nodiscard]] Task<> take_over(std::string host_identity);
    void protect();
    void begin_work(std::string host_identity);
    void report(std::string host_identity);
    void look_at_kubelet(const PressureConfig& config);
    void turned(bool shuts_down, std::optional<std::chrono::seconds> pods_get);
    /// The node's pressure if the kubelet's configuration is known, or else null. Thresholds that
    /// are only assumed must not shorten a hold.
    [[nodiscard]] const migration::NodePressure* known_pressure() const;
    void subscribe();
    void watch_migrations();
    void serve_listener();
    [[nodiscard]] Task<> follow_changes();
    [[nodiscard]] Task<> watch_pool();
    void count_hypervisor();
    void refresh();
    [[nodiscard]] std::string guests_error() const;

    AgentOptions options_;
    AgentParts parts_;
    std::shared_ptr<prometheus::Registry> registry_;
    AgentMetrics metrics_;
    daemon::Health health_;
    Snapshot snapshot_;
    LoopPacer changes_;
    LoopPacer report_pacer_;
    LoopPacer move_pacer_;
    Prober prober_;
    NodeCertificate certificate_;
    DomainEventLog domain_events_;
    std::unique_ptr<ListenerServer> listener_;
    std::unique_ptr<Protection> protection_;
    std::unique_ptr<ProbeService> probes_;
    std::unique_ptr<MoveWatch> moves_;
    std::unique_ptr<DirtyRateReader> dirty_rates_;
    std::unique_ptr<PressureWatch> pressure_;
    std::unique_ptr<ShutdownWatch> shutdown_;  ///< where the pressure is looked at
    std::unique_ptr<Reporter> reporter_;
    std::unique_ptr<daemon::HttpServer> http_;
    std::unique_ptr<daemon::HttpServer> https_;
    hypervisor::Subscription guest_events_;
    hypervisor::Subscription connection_events_;
    TaskScope scope_;
};

}  // namespace scout::agent
