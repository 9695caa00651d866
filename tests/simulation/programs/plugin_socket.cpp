// SPDX-License-Identifier: Apache-2.0
#include "simulation/programs/plugin_socket.h"

#include <boost/asio/post.hpp>
#include <grpcpp/support/status.h>

#include "agent/evacuation/hook_payload.h"
#include "kubevirt/node_hook.pb.h"
#include "simulation/model/node_model.h"

namespace scout::simulation {

Task<> PluginSocket::run() {
    parts_.node.plugin_socket = [this](std::string vmi_json, Reply reply) {
        // Unlike Process::post(), this also runs at a kill, which must fail the call.
        asio::post(parts_.process.loop(), [this, vmi_json = std::move(vmi_json),
                                           reply = std::move(reply)] { call(vmi_json, reply); });
    };
    trouble_.clear();
    changed_(true);
    co_return;
}

Task<> PluginSocket::stop(BlockingPool* /*pool*/) {
    parts_.node.plugin_socket = nullptr;
    co_return;
}

void PluginSocket::call(const std::string& vmi_json, const Reply& reply) {
    kubevirt::hooks::plugins::v1alpha1::ExecuteNodeHookRequest request;
    request.set_hookpoint(std::string{agent::pre_vm_stop});
    request.mutable_node_context()->set_node_name(node_name_);
    request.set_vmi(vmi_json);
    parts_.service.execute(request, [parts = parts_, reply](grpc::Status status) {
        if (!parts.process.alive()) {
            status = {grpc::StatusCode::UNAVAILABLE, "connection reset"};
        }
        parts.trace.note(parts.process.name(),
                         "node hook: " + (status.ok() ? "allowed" : status.error_message()));
        // The model takes a refusal without a message for a failed call.
        const bool vetoed = status.error_code() == grpc::StatusCode::FAILED_PRECONDITION;
        parts.process.scheduler().after(
            {}, std::bind_front(reply, status.ok(), vetoed ? status.error_message() : ""));
    });
}

}  // namespace scout::simulation
