// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include <boost/json/value.hpp>

#include "simulation/api/store.h"

namespace scout::simulation {

enum class ApiVerb : std::uint8_t {
    get,
    create,
    update,  ///< also every kind of patch
    remove,
    evict,
    cancel_evacuation,  ///< virt-api's subresource evacuate/cancel of a VMI
};

enum class ApiUser : std::uint8_t {
    admin,
    kubelet,
    virt_api,
    virt_controller,
    virt_handler,
    aggregator,
};

struct ApiRequest {
    ApiVerb verb = ApiVerb::get;
    ApiKind kind = ApiKind::nodes;
    ApiUser user = ApiUser::admin;
    std::string ns;
    std::string name;
    boost::json::object body;   ///< of create, apply and cancel_evacuation
    ApiEdit edit;               ///< of update; runs again if the object changes during admission
    std::string uid;            ///< a precondition, unless empty
    std::uint64_t version = 0;  ///< a precondition, unless 0
    std::optional<std::int64_t> grace_seconds;
    bool dry_run = false;
};

struct ApiReply {
    unsigned status = 200;  ///< 0: the connection was refused or broke
    std::string message;
    ApiObjectPtr object;

    [[nodiscard]] bool ok() const noexcept { return status >= 200 && status < 300; }
};
using ApiDone = std::function<void(const ApiReply&)>;

/// A write in admission.
struct ApiReview {
    ApiRequest request;
    ApiObjectPtr old;            ///< null for create, and for an eviction or cancel of nothing
    boost::json::object object;  ///< what create or update would store; a webhook may change it
};

}  // namespace scout::simulation
