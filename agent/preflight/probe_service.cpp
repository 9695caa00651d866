// SPDX-License-Identifier: Apache-2.0
#include "agent/preflight/probe_service.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <functional>
#include <future>
#include <optional>
#include <string>
#include <utility>

#include <spdlog/spdlog.h>

#include "base/logging.h"
#include "base/os/files.h"
#include "probe/address.h"
#include "probe/facts_json.h"
#include "virt_scout/v1/preflight.grpc.pb.h"
#include "wire/grpc/status.h"
#include "wire/grpc/unary_channel.h"

namespace scout::agent {
namespace {

using namespace std::chrono_literals;
namespace v1 = virt_scout::v1;

struct GuestLoad {
    std::optional<std::uint64_t> dirty_bytes_per_second;
    std::optional<std::uint64_t> resident_bytes;
};

bool migrates(const launcher::LauncherTable& table) {
    return std::ranges::any_of(table.launchers(), [](const auto& each) {
        return each.second.domain && launcher::migration_in_progress(*each.second.domain);
    });
}

/// Not while a VM migrates: libvirt holds that up while it measures.
Task<> weigh(launcher::Launchers* launchers, std::string pod_uid,
             std::shared_ptr<std::promise<GuestLoad>> answer) {
    GuestLoad load;
    const auto& all = launchers->launchers().launchers();
    const auto found = all.find(pod_uid);
    const auto domain = found == all.end() ? std::nullopt : found->second.domain;
    if (domain && !migrates(launchers->launchers())) {
        const auto stats = co_await launchers->stats(pod_uid);
        const auto kib = stats.value_or(std::nullopt).value_or(launcher::DomainStats{}).rss_kib;
        if (kib && !domain->huge_pages) {
            load.resident_bytes = *kib << 10U;
        }
        const auto mib = co_await measure_dirty_rate(launchers, pod_uid);
        if (mib) {
            load.dirty_bytes_per_second = *mib << 20U;
        }
    }
    answer->set_value(load);
}

template <class T>
grpc::Status told(const Result<T>& answer, v1::Document& into) {
    if (!answer) {
        return wire::to_grpc(answer.error());
    }
    into.set_json(boost::json::serialize(described::write(*answer)));
    return grpc::Status::OK;
}

}  // namespace

Task<Result<std::uint64_t>> measure_dirty_rate(launcher::Launchers* launchers,
                                               std::string pod_uid) {
    const auto previous = co_await launchers->dirty_rate(pod_uid);
    if (previous) {
        // The launcher repeats a successful reply for three seconds.
        Alarm pause(co_await asio::this_coro::executor);
        static_cast<void>(co_await pause.wait(3100ms));
    }
    auto current = co_await launchers->dirty_rate(std::move(pod_uid));
    co_return current;
}

Task<> heed_migrations(launcher::Launchers* launchers, probe::Station* station) {
    Alarm pause(co_await asio::this_coro::executor);
    for (bool again = true; again;) {
        launchers->ask_all();
        const bool wanted = co_await pause.wait(500ms);
        again = wanted && station->fills_path();
    }
}

class ProbeService::Calls final : public v1::Probe::Service {
public:
    Calls(const asio::any_io_executor& loop, probe::Allowance allowance, const Clock& clock)
        : station(allowance, clock), door(loop), clock_(clock) {}

    grpc::Status Admit(grpc::ServerContext* call, const v1::AdmitRequest* request,
                       v1::Document* answer) override {
        return told(daemon::aggregator_of(*call).and_then([this,
                                                           request](const auto& /*certificate*/) {
            if (request->throughput()) {
                door.post(on_throughput);
            }
            return station.admit(request->pod_address(), request->throughput(), request->asker());
        }),
                    *answer);
    }

    grpc::Status Measure(grpc::ServerContext* call, const v1::MeasureRequest* request,
                         v1::Document* answer) override {
        const auto caller = daemon::aggregator_of(*call);
        auto ticket = caller ? described::parse<probe::Ticket>(request->ticket().json())
                             : fail(caller.error());
        if (!ticket) {
            return wire::to_grpc(ticket.error());
        }
        if (ticket->run_bytes > 0) {
            door.post(on_throughput);
        }
        const Budget budget(clock_, 45s, [call] { return call->IsCancelled(); });
        auto path = station.probe(*std::move(ticket), request->asker(), budget);
        if (const auto own = probe::parse_address(request->pod_address()); own && path) {
            path->source_pod_mtu_bytes = probe::mtu_of(*own);
        }
        if (!path || request->pod_uid().empty()) {
            return told(path, *answer);
        }
        const auto load = std::make_shared<std::promise<GuestLoad>>();
        auto weighed = load->get_future();
        door.post([start = start_weighing, pod = request->pod_uid(), load] { start(pod, load); });
        const auto weighing = budget.part(8s);

        while (weighed.wait_for(Budget::glance) != std::future_status::ready) {
            if (weighing.over()) {
                return told(path, *answer);
            }
        }
        const auto guest = weighed.get();
        path->dirty_bytes_per_second = guest.dirty_bytes_per_second;
        path->resident_bytes = guest.resident_bytes;
        return told(path, *answer);
    }

    probe::Station station;
    wire::LoopDoor door;
    /// Set before the first call; for the loop.
    std::function<void(const std::string&, const std::shared_ptr<std::promise<GuestLoad>>&)>
        start_weighing;
    std::function<void()> on_throughput;  ///< likewise

private:
    const Clock& clock_;
};

ProbeService::ProbeService(const asio::any_io_executor& loop, BlockingPool& pool,
                           const Clock& clock, launcher::Launchers* launchers, ProbeOptions options)
    : pool_(pool),
      launchers_(launchers),
      options_(std::move(options)),
      calls_(std::make_shared<Calls>(loop, options_.allowance, clock)),
      port_(loop, pool, options_.listen, calls_, "probes", 64 << 10),
      alarm_(loop),
      throughput_asked_(loop) {}

void ProbeService::use(const CertifiedKey& certificate) {
    certificate_ = certificate;
    alarm_.ring();
}

void ProbeService::spawn(TaskScope& scope) {
    calls_->start_weighing = [&scope, launchers = launchers_](const auto& pod, const auto& load) {
        if (launchers == nullptr) {
            load->set_value({});
        } else {
            scope.spawn("load of a guest",
                        [launchers, pod, load] { return weigh(launchers, pod, load); });
        }
    };
    calls_->on_throughput = [this] { throughput_asked_.ring(); };
    if (launchers_ != nullptr) {
        scope.spawn("probes beside migrations", [this] { return give_way(); });
        news_ = launchers_->watch_launchers(
            [this](const auto& table) { calls_->station.set_migrating(migrates(table)); });
    }
    scope.spawn("port of probes", [this] { return port_.run(); });
    scope.spawn("trust of probes", [this] { return keep_trust(); });
}

Task<> ProbeService::give_way() {
    bool wanted = co_await throughput_asked_.wait(24h);
    while (wanted) {
        co_await heed_migrations(launchers_, &calls_->station);
        wanted = co_await throughput_asked_.wait(24h);
    }
}

Task<> ProbeService::keep_trust() {
    const std::unique_ptr<wire::LoopDoor, void (*)(wire::LoopDoor*)> closing{
        &calls_->door, [](wire::LoopDoor* door) { door->close(); }};
    while (co_await alarm_.wait(1min)) {
        auto read = [file = options_.authorities] { return read_file(file); };
        auto authorities = co_await offload(pool_, 10s, std::move(read));
        if (authorities) {
            port_.use(certificate_, *std::move(authorities));
        } else {
            spdlog::warn("failed to read tls-ca for network probes reason={}",
                         log_value(authorities.error().message));
        }
    }
}

}  // namespace scout::agent
