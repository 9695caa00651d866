// SPDX-License-Identifier: Apache-2.0
#include "preflight/model/api.h"

#include <chrono>
#include <utility>

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include "kube/client/query.h"
#include "kube/http/http_transport.h"
#include "kube/http/resolve.h"
#include "kube/json/list_document.h"

namespace scout::preflight {

struct Api::Parts {
    Parts(const kube::ClusterAccess& access, const Clock& clock)
        : transport(loop.get_executor(), access, clock),
          client(transport, clock, {.rate = {.per_second = 500, .burst = 500}, .attempts = 2}) {}

    asio::io_context loop{1};
    kube::HttpTransport transport;
    kube::Client client;
    kube::Reviews reviews{client};
    std::set<std::string> asked;  ///< by read_one()
};

Api::Api(const kube::ClusterAccess& access, Budget budget)
    : budget_(std::move(budget)), parts_(std::make_unique<Parts>(access, budget_.clock())) {}

Api::~Api() = default;

template <class T>
T Api::wait_for(Task<T> call) {
    T answer =
        tl::unexpected(typename T::error_type{Error{Errc::cancelled, "the check timed out"}});
    if (budget_.over()) {
        return answer;
    }
    bool done = false;
    asio::cancellation_signal cancel;
    asio::co_spawn(parts_->loop, std::move(call),
                   asio::bind_cancellation_slot(
                       cancel.slot(), [&done, &answer](const std::exception_ptr& thrown, T value) {
                           done = true;
                           if (!thrown) {
                               answer = std::move(value);
                           }
                       }));
    parts_->loop.restart();
    while (!done) {
        if (parts_->loop.run_one_for(Budget::glance) == 0 && budget_.over()) {
            cancel.emit(asio::cancellation_type::terminal);
        }
    }
    return answer;
}

Result<Document> Api::get(std::string path) {
    return kube::plain(wait_for(parts_->client.get_path(std::move(path)))).map(&Document::parse);
}

void Api::read(Kind kind, const kube::Selection& selection, SnapshotReader& into) {
    const auto path = kube::collection_path(resource_of(kind), selection.space);
    std::string more;
    do {
        const auto query = kube::Query{}
                               .add("labelSelector", selection.labels)
                               .add("fieldSelector", selection.fields)
                               .add("limit", "250")
                               .add("continue", more)
                               .text();
        auto page = kube::plain(wait_for(parts_->client.get_path(path + query)));
        const auto list = page ? kube::split_list(kube::PaddedText::of(*page)) : fail(page.error());
        if (!list) {
            if (!more.empty() || list.error().code != Errc::not_found) {
                into.so_far().unread.emplace(kind, list.error().message);
            }
            return;
        }
        more = list->continue_token;
        into.read_json(path, *std::move(page));
    } while (!more.empty());
}

void Api::read_one(Kind kind, const kube::ObjectName& object, SnapshotReader& into) {
    auto& closed = into.so_far().closed;
    if (closed.contains({kind, object.space}) ||
        !parts_->asked.insert(kube::object_path(resource_of(kind), object)).second) {
        return;
    }
    if (auto text = wait_for(parts_->client.get({resource_of(kind), object}))) {
        into.read_json(object.name, *std::move(text));
    } else if (text.error().error.code != Errc::not_found) {
        closed.emplace(kind, object.space);
    }
}

Result<bool> Api::may(kube::Subject who, kube::AccessQuestion what) {
    auto& reviews = parts_->reviews;
    const auto decision = wait_for(who.user.empty() ? reviews.may_we(std::move(what))
                                                    : reviews.may(std::move(who), std::move(what)));
    return decision ? Result<bool>{decision->allowed} : fail(decision.error().error);
}

kube::ApiResult<std::string> Api::dry_run(Kind kind, const std::string& space, std::string body) {
    return wait_for(parts_->client.create({resource_of(kind), {.space = space}}, std::move(body),
                                          {.dry_run = true}));
}

Result<std::vector<probe::Endpoint>> Api::resolve(const std::string& host, std::uint16_t port) {
    return wait_for(kube::resolve(host, port, std::chrono::seconds{6}));
}

}  // namespace scout::preflight
