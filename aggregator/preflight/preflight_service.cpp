// SPDX-License-Identifier: Apache-2.0
#include "aggregator/preflight/preflight_service.h"

#include <chrono>
#include <functional>
#include <semaphore>
#include <string_view>
#include <utility>

#include "aggregator/preflight/preflight_checker.h"
#include "daemon/server/mutual_port.h"
#include "virt_scout/v1/preflight.grpc.pb.h"
#include "wire/grpc/status.h"

namespace scout::aggregator {
namespace {

using namespace std::chrono_literals;
namespace v1 = virt_scout::v1;
using Updates = grpc::ServerWriter<v1::CheckUpdate>;

struct Release {
    void operator()(std::counting_semaphore<>* places) const { places->release(); }
};
using Place = std::unique_ptr<std::counting_semaphore<>, Release>;

/// Null: there was none in time.
Place enter(std::counting_semaphore<>& places, const Budget& budget) {
    bool entered = places.try_acquire();
    while (!entered && !budget.over()) {
        entered = places.try_acquire_for(Budget::glance);
    }
    return Place{entered ? &places : nullptr};
}

class Service final : public v1::Preflight::Service {
public:
    Service(std::shared_ptr<const PreflightChecker> checker, const Clock& clock)
        : checker_(std::move(checker)), clock_(clock) {}

    grpc::Status Check(grpc::ServerContext* call, const v1::Document* offer,
                       Updates* updates) override {
        return CheckBulk(call, offer, updates);
    }

    grpc::Status CheckBulk(grpc::ServerContext* call, const v1::Document* offer,
                           Updates* updates) override {
        v1::CheckUpdate update;
        const auto answer = judge(*call, offer->json(), [&update, updates](const char* step) {
            update.set_progress(step);
            updates->Write(update);
        });
        if (!answer) {
            return wire::to_grpc(answer.error());
        }
        update.mutable_answer()->set_json(preflight::to_json(*answer));
        updates->Write(update);
        return grpc::Status::OK;
    }

private:
    Result<preflight::Answer> judge(const grpc::ServerContext& call, std::string_view text,
                                    const std::function<void(const char*)>& progress) {
        const auto certificate = daemon::aggregator_of(call);
        if (!certificate) {
            return fail(certificate.error());
        }
        // gRPC ends a write that nobody reads at the caller's deadline, and at no other.
        if (call.deadline() > clock_.wall() + 1min) {
            return fail(Errc::invalid, "expected a deadline of at most one minute");
        }
        const Budget budget(clock_, 1min, [&call] { return call.IsCancelled(); });
        const auto queued = enter(calls_, budget.part(0s));
        const auto running = queued ? enter(checks_, budget.part(10s)) : nullptr;
        if (!running) {
            return fail(Errc::refused, "too many checks at once: try again");
        }
        auto offer = preflight::from_json<preflight::Offer>(text);
        return offer ? checker_->answer(*std::move(offer), *certificate, progress, budget)
                     : fail(offer.error());
    }

    std::shared_ptr<const PreflightChecker> checker_;
    const Clock& clock_;
    std::counting_semaphore<> calls_{10};
    std::counting_semaphore<> checks_{2};
};

}  // namespace

std::shared_ptr<grpc::Service> make_preflight_service(
    std::shared_ptr<const PreflightChecker> checker, const Clock& clock) {
    return std::make_shared<Service>(std::move(checker), clock);
}

}  // namespace scout::aggregator
