// SPDX-License-Identifier: Apache-2.0
#include "cluster/evacuation/hook_plugin.h"

#include <algorithm>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>

#include "base/async/heartbeat.h"
#include "base/text/node_name.h"
#include "kube/client/resource.h"

namespace scout::cluster {
namespace {

namespace json = boost::json;
using namespace std::chrono_literals;

/// An agent that comes and goes would have another condition made each time.
constexpr auto back_after = 60s;

constexpr std::string_view running =
    R"(vmi.status.phase == "Running" && !has(vmi.metadata.deletionTimestamp))";
constexpr std::string_view running_in_go =
    R"(vmi.Status.Phase == "Running" && !has(vmi.DeletionTimestamp))";
constexpr std::string_view list_begin = " in [";
constexpr std::string_view list_end = "])";
/// A stop waits that long for an agent that hangs, and one of virt-handler's ten workers with it.
constexpr const char* timeout = "5s";
constexpr const char* on_failure = "Fail";

}  // namespace

std::string hook_condition(const NodeNames& left_out, HookForm form) {
    std::string names;
    for (const auto& name : left_out) {
        if (is_node_name(name)) {
            names += (names.empty() ? "\"" : ", \"") + name + "\"";
        }
    }
    std::string condition{form.go_names ? running_in_go : running};
    if (!names.empty()) {
        condition += form.go_names ? " && !(vmi.Status.NodeName" : " && !(vmi.status.nodeName";
        condition += std::string{list_begin} + names + std::string{list_end};
    }
    return condition;
}

NodeNames left_out_by(std::string_view condition) {
    NodeNames names;
    const auto begin = condition.find(list_begin);
    if (begin == std::string_view::npos) {
        return names;
    }
    auto list = condition.substr(begin + list_begin.size());
    list = list.substr(0, list.find(']'));
    for (auto quote = list.find('"'); quote != std::string_view::npos; quote = list.find('"')) {
        list.remove_prefix(quote + 1);
        const auto name = list.substr(0, list.find('"'));
        if (is_node_name(name)) {
            names.emplace(name);
        }
        list.remove_prefix(std::min(list.size(), name.size() + 1));
    }
    return names;
}

std::string hook_plugin_body(const HookOwner& owner, const std::string& condition, HookForm form) {
    const auto& resource = kube::resources::plugins();
    const json::object owned{{"apiVersion", owner.api_version},
                             {"kind", owner.kind},
                             {"name", owner.name},
                             {"uid", owner.uid}};
    const json::object hook{{"socket", hook_socket},
                            {"permittedHooks", json::array{form.point}},
                            {"condition", condition},
                            {"failureStrategy", on_failure},
                            {"timeout", timeout}};
    return json::serialize(json::object{
        {"apiVersion", resource.group + "/" + resource.version},
        {"kind", resource.kind},
        {"metadata", {{"name", hook_plugin_name}, {"ownerReferences", json::array{owned}}}},
        {"spec", {{"nodeHooks", json::array{hook}}}}});
}

/// Whether others may have hooks in it is KubeVirt's to say.
const kube::NodeHook* own_hook(const kube::Plugin* plugin) {
    if (plugin == nullptr) {
        return nullptr;
    }
    const auto ours = std::find_if(plugin->hooks.begin(), plugin->hooks.end(),
                                   [](const auto& hook) { return hook.socket == hook_socket; });
    return ours == plugin->hooks.end() ? nullptr : &*ours;
}

NodeNames left_out_by(const kube::Plugin* plugin) {
    const auto* const ours = own_hook(plugin);
    return ours == nullptr ? NodeNames{} : left_out_by(ours->condition);
}

const HookForm* hook_form_of(const kube::Plugin* plugin) {
    const auto* const ours = own_hook(plugin);
    if (ours == nullptr || ours->permitted.size() != 1) {
        return nullptr;
    }
    for (const auto& form : hook_forms) {
        if (ours->permitted.front() == form.point &&
            ours->condition.starts_with(hook_condition({}, form))) {
            return &form;
        }
    }
    return nullptr;
}

bool is_hook_plugin(const kube::Plugin& plugin, std::string_view owner_uid,
                    const NodeNames& left_out) {
    const bool owned = std::any_of(plugin.owners.begin(), plugin.owners.end(),
                                   [owner_uid](const auto& uid) { return uid == owner_uid; });
    const auto* const ours = own_hook(&plugin);
    const auto* const form = hook_form_of(&plugin);
    return owned && ours != nullptr && form != nullptr &&
           ours->condition == hook_condition(left_out, *form) &&
           ours->failure_strategy == on_failure && ours->timeout == timeout;
}

void HookCover::begin(NodeNames left_out, SteadyTime now) {
    left_out_ = std::move(left_out);
    began_ = now;
}

void HookCover::heard(const std::string& node, SteadyTime now, bool answers_prestop) {
    auto [at, is_new] = agents_.try_emplace(node, Agent{.since = now, .heard = now});
    auto& agent = at->second;
    if (!is_new && now - agent.heard >= agent_silence_limit) {
        agent.since = now;
    }
    agent.heard = now;
    agent.answers_prestop = answers_prestop;
}

void HookCover::leave_out(const std::string& node) {
    agents_.erase(node);
    left_out_.insert(node);
}

void HookCover::look(const std::vector<std::string_view>& nodes, SteadyTime now) {
    NodeNames there;
    silent_.clear();
    old_.clear();
    for (const auto node : nodes) {
        there.emplace(node);
        const auto agent = agents_.find(node);
        if (agent == agents_.end() || now - agent->second.heard >= agent_silence_limit) {
            silent_.emplace(node);
        } else if (!agent->second.answers_prestop) {
            old_.emplace(node);
        }
        const auto heard = agent == agents_.end() ? began_ : std::max(began_, agent->second.heard);
        if (now - heard >= agent_silence_limit) {
            left_out_.emplace(node);
        } else if (agent != agents_.end() && now - agent->second.since >= back_after) {
            left_out_.erase(std::string{node});
        }
    }
    std::erase_if(left_out_, [&there](const auto& name) { return !there.contains(name); });
    std::erase_if(agents_, [&there, now](const auto& entry) {
        return !there.contains(entry.first) && now - entry.second.heard >= agent_silence_limit;
    });
}

bool HookCover::has_listened(SteadyTime now) const noexcept {
    return now - began_ >= agent_silence_limit;
}

std::size_t HookCover::agents(SteadyTime now) const {
    return static_cast<std::size_t>(std::count_if(
        agents_.begin(), agents_.end(),
        [now](const auto& entry) { return now - entry.second.heard < agent_silence_limit; }));
}

}  // namespace scout::cluster
