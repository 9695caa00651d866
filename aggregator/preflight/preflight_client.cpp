// SPDX-License-Identifier: Apache-2.0
#include "aggregator/preflight/preflight_client.h"

#include <future>
#include <memory>
#include <string_view>
#include <utility>

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <spdlog/spdlog.h>

#include "base/logging.h"
#include "daemon/server/mutual_port.h"
#include "virt_scout/v1/preflight.grpc.pb.h"
#include "wire/grpc/status.h"

namespace scout::aggregator {
namespace {

namespace v1 = virt_scout::v1;

constexpr int connect_ms = 4000;

/// To that very address: nothing is resolved again, and no proxy is asked.
std::shared_ptr<grpc::Channel> channel_to(const Callee& callee) {
    grpc::ChannelArguments arguments;
    arguments.SetSslTargetNameOverride(callee.name);
    arguments.SetMaxReceiveMessageSize(daemon::peer_message_bytes);
    arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, connect_ms);
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    return grpc::CreateCustomChannel(
        fmt::format("ipv{}:{}", callee.address.address().is_v6() ? 6 : 4,
                    probe::to_text(callee.address)),
        grpc::SslCredentials({callee.authorities, callee.own.key, callee.own.chain}), arguments);
}

/// `make(context, answer)` is cancelled when the budget is over.
template <class Answer, class Make>
Result<Answer> call(std::string_view whom, const Budget& budget, Make make) {
    grpc::ClientContext context;
    context.set_deadline(gpr_time_from_millis(budget.left().count(), GPR_TIMESPAN));
    v1::Document answer;
    auto made = std::async([&make, &context, &answer] { return make(&context, &answer); });
    while (made.wait_for(Budget::glance) == std::future_status::timeout) {
        if (budget.over() && budget.left().count() > 0) {
            context.TryCancel();
        }
    }
    if (const auto status = made.get(); !status.ok()) {
        return fail(wire::from_grpc(status, whom));
    }
    return preflight::from_json<Answer>(answer.json()).map_error([whom](Error&& error) {
        return std::move(error).within(whom);
    });
}

}  // namespace

Result<preflight::Answer> ask_peer(const Callee& peer, const preflight::Offer& offer, bool bulk,
                                   const Budget& budget) {
    v1::Document request;
    request.set_json(preflight::to_json(offer));
    return call<preflight::Answer>(
        "the target's aggregator at " + probe::to_text(peer.address), budget,
        [&peer, &request, bulk](auto* context, auto* answer) {
            v1::Preflight::Stub stub(channel_to(peer));
            const auto updates =
                bulk ? stub.CheckBulk(context, request) : stub.Check(context, request);
            for (v1::CheckUpdate update; updates->Read(&update);) {
                if (update.has_answer()) {
                    answer->Swap(update.mutable_answer());
                } else {
                    spdlog::debug("pre-flight in the target step={}", log_value(update.progress()));
                }
            }
            return updates->Finish();
        });
}

Result<probe::Ticket> ask_to_admit(const Callee& agent, bool throughput, const std::string& asker,
                                   const Budget& budget) {
    v1::AdmitRequest request;
    request.set_asker(asker);
    request.set_pod_address(agent.address.address().to_string());
    request.set_throughput(throughput);
    return call<probe::Ticket>(
        "the target's agent", budget, [&agent, &request](auto* context, auto* answer) {
            return v1::Probe::Stub(channel_to(agent)).Admit(context, request, answer);
        });
}

Result<probe::Path> ask_to_measure(const Callee& agent, const probe::Ticket& ticket,
                                   const std::string& pod_uid, const std::string& asker,
                                   const Budget& budget) {
    v1::MeasureRequest request;
    request.set_asker(asker);
    request.mutable_ticket()->set_json(preflight::to_json(ticket));
    request.set_pod_uid(pod_uid);
    request.set_pod_address(agent.address.address().to_string());
    return call<probe::Path>(
        "the source's agent", budget, [&agent, &request](auto* context, auto* answer) {
            return v1::Probe::Stub(channel_to(agent)).Measure(context, request, answer);
        });
}

}  // namespace scout::aggregator
