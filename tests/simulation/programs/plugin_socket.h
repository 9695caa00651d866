// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "agent/evacuation/hook_service.h"
#include "agent/evacuation/hook_socket.h"
#include "simulation/process.h"
#include "simulation/trace.h"

namespace scout::simulation {

struct NodeModel;

/// Passes the calls of the model's virt-handler to the real HookService.
class PluginSocket final : public agent::HookSocket {
public:
    struct Parts {
        Process& process;
        Trace& trace;
        NodeModel& node;
        agent::HookService& service;
    };
    PluginSocket(Parts parts, std::string node_name)
        : parts_(parts), node_name_(std::move(node_name)) {}

    [[nodiscard]] Task<> run() override;
    [[nodiscard]] Task<> stop(BlockingPool* pool) override;
    void on_change(std::function<void(bool)> handler) override { changed_ = std::move(handler); }
    [[nodiscard]] const std::string& trouble() const noexcept override { return trouble_; }

private:
    using Reply = std::function<void(bool allowed, std::string message)>;

    void call(const std::string& vmi_json, const Reply& reply);

    Parts parts_;
    std::string node_name_;
    std::string trouble_ = "not started yet";
    std::function<void(bool)> changed_;
};

}  // namespace scout::simulation
