// SPDX-License-Identifier: Apache-2.0
#include "aggregator/preflight/preflight_side.h"

#include <chrono>
#include <cstddef>
#include <random>
#include <span>
#include <utility>

#include "aggregator/preflight/preflight_service.h"
#include "base/async/lasting_task.h"
#include "base/crypto/certificate_facts.h"
#include "preflight/judge.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t at_once = 2;
/// Together less than the minute that the API server waits for an answer.
constexpr auto queue_limit = 8s;
constexpr auto check_limit = 45s;

prometheus::Gauge& gauge(prometheus::Registry& registry, const char* name, const char* help) {
    return prometheus::BuildGauge().Name(name).Help(help).Register(registry).Add({});
}

preflight::Wish wish_of(const Question& question) {
    preflight::Wish wish{.space = question.space};
    if (!question.name.empty()) {
        wish.names = {question.name};
    }
    for (const auto& [key, value] : question.options) {
        if (key == "to") {
            wish.url = value;
        } else if (key == "labelSelector") {
            wish.selector = value;
        } else if (key == "targetNamespace") {
            wish.target_space = value;
        } else if (key == "throughput") {
            wish.throughput = value == "true";
        }
    }
    return wish;
}

}  // namespace

PreflightSide::PreflightSide(const asio::any_io_executor& loop, Sources sources,
                             std::shared_ptr<PreflightChecker> checker, wire::Endpoint listen)
    : sources_(sources),
      checker_(std::move(checker)),
      places_(std::make_shared<Places>(loop, at_once)),
      threads_(at_once),
      checks_(prometheus::BuildCounter()
                  .Name("virt_scout_preflight_checks_total")
                  .Help("Pre-flight results for outgoing VMs, by category.")
                  .Register(sources.metrics)),
      may_run_twice_(gauge(
          sources.metrics, "virt_scout_vms_may_run_twice",
          "VMs that may be running both here and in another cluster. Reported by the leader.")),
      stuck_(gauge(sources.metrics, "virt_scout_cross_cluster_migrations_stuck",
                   "Cross-cluster migrations that are stuck waiting. Reported by the leader.")),
      peer_trust_(sources.metrics),
      client_(sources.transport, sources.clock, {.seed = std::random_device{}()}),
      certificate_({daemon::aggregator_name}, {}, CertificatePurpose::both),
      settings_changed_(loop),
      port_(loop, sources.pool, std::move(listen), make_preflight_service(checker_, sources.clock),
            "peers", daemon::peer_message_bytes),
      preflights_(sources.transport, sources.clock, {.resource = migration_preflights()},
                  &kube::decode_bare, {.seed = std::random_device{}()}),
      objects_(loop, {preflights_, sources.elector, sources.events, client_,
                      std::bind_front(&PreflightSide::check, this, true)}),
      crossings_(loop,
                 {sources.objects.migrations, sources.elector, sources.events, client_,
                  std::bind_front(&PreflightSide::sending, this),
                  [this](std::size_t twice, std::size_t stuck) {
                      may_run_twice_.Set(static_cast<double>(twice));
                      stuck_.Set(static_cast<double>(stuck));
                  }},
                 sources.clock) {
    sources_.objects.configs.on_change(
        [this](const auto& /*change*/) { settings_changed_.ring(); });
}

void PreflightSide::use(const StoredAuthority& authority) {
    const auto now = sources_.clock.wall();
    if (certificate_.follow(authority, now).value_or(false)) {
        settings_changed_.ring();
    }
    checker_->use(certificate_.pair(), bundle(authority, now, {}));
}

void PreflightSide::spawn(TaskScope& scope) {
    const auto keep = [&scope](const char* name, std::function<Task<>()> body) {
        scope.spawn(name, [name, body = std::move(body)] { return keep_running(name, body); });
    };
    keep("port of peers", [this] { return port_.run(); });
    keep("peers", [this] { return follow_settings(); });
    keep("migrationpreflights", [this] { return preflights_.run(); });
    keep("pre-flights", [this] { return objects_.run(); });
    keep("moves between clusters", [this] { return crossings_.run(); });
}

void PreflightSide::stop() {
    *stopping_ = true;
    static_cast<void>(threads_.stop(300ms));
}

Task<> PreflightSide::follow_settings() {
    while (co_await settings_changed_.wait(1min)) {
        auto text =
            co_await client_.get_path(kube::collection_path(kube::resources::scout_configs(), ""));
        preflight::SnapshotReader reader;
        reader.read_json("ScoutConfig", text.value_or(""));
        if (auto settings = preflight::settings_of(reader.so_far()); text && settings) {
            settings_ = *std::move(settings);
        }
        peer_trust_.update(settings_.peers, sources_.clock.wall());
        // One that is damaged shuts nobody else out.
        std::string authorities;
        for (const auto& peer : settings_.peers) {
            for (const auto& each :
                 certificate_facts(peer.namespaces.empty() ? "" : peer.ca_bundle)) {
                authorities += each.pem;
            }
        }
        port_.use(certificate_.pair(), std::move(authorities));
    }
}

/// Of one that is stuck the other side knows the reason, as a rule.
Task<> PreflightSide::sending(kube::MoveRecord move, bool stuck) {
    if (settings_.preflight.automatic || (stuck && !settings_.peers.empty())) {
        co_await objects_.order(move.meta, move.vmi_name.str(), stuck);
    }
}

template <class T>
Task<Result<T>> PreflightSide::in_turn(
    std::function<Result<T>(const PreflightChecker&, const Budget&)> work) {
    const auto place = co_await places_->enter(queue_limit);
    if (!place) {
        co_return fail(Errc::unavailable, "too many checks at once: try again");
    }
    const Budget budget(sources_.clock, check_limit,
                        [stopping = stopping_] { return stopping->load(); });
    auto bound = [checker = checker_, budget, work = std::move(work)] {
        return work(*checker, budget);
    };
    co_return co_await offload(threads_, check_limit + 5s, std::move(bound));
}

Task<Result<WrittenReport>> PreflightSide::check(bool for_status, preflight::Wish wish) {
    std::function work = [wish = std::move(wish), for_status](const PreflightChecker& checker,
                                                              const Budget& budget) {
        return checker.check(wish, budget).map([for_status](preflight::Report&& report) {
            return write_report(std::move(report), for_status);
        });
    };
    auto checked = co_await in_turn(std::move(work));
    for (const auto& vm :
         checked ? std::span{checked->report.vms} : std::span<preflight::VmReport>{}) {
        for (const auto& each : vm.pre_flight_check_result.checks) {
            checks_
                .Add({{"category", each.category}, {"result", std::string{to_string(each.result)}}})
                .Increment();
        }
    }
    co_return checked;
}

Task<Result<std::string>> PreflightSide::answer_check(Question question) {
    auto wish = wish_of(question);
    auto checked = co_await check(false, std::move(wish));
    co_return checked ? Result<std::string>{std::move(checked->json)} : fail(checked.error());
}

Task<Result<std::string>> PreflightSide::answer_probe(Question question) {
    const auto wish = wish_of(question);
    std::function work = [from = question.name, to = wish.url, throughput = wish.throughput](
                             const PreflightChecker& checker, const Budget& budget) {
        return checker.probe(from, to, throughput, budget);
    };
    const auto observed = co_await in_turn(std::move(work));
    co_return observed.map(&preflight::to_json<preflight::Observed>);
}

}  // namespace scout::aggregator
