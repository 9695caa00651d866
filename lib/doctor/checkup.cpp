// SPDX-License-Identifier: Apache-2.0
#include "doctor/checkup.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/evacuation/hook_plugin.h"
#include "doctor/node_selection.h"

namespace scout::doctor {
namespace {

void append_all(std::vector<std::string>& to, const std::vector<std::string>& more) {
    to.insert(to.end(), more.begin(), more.end());
}

/// Servers often end the body of an error with a newline.
std::string without_last(std::string text, const char* characters) {
    text.erase(text.find_last_not_of(characters) + 1);
    return text;
}

std::optional<std::string> config_of(const Finding& finding) {
    return finding.fix ? finding.fix->config : std::nullopt;
}

Fix read_again(const Installation& installation) {
    if (installation.input.live) {
        return {.text = "Run the check again as a user who may list these objects."};
    }
    return {.text = "Collect a complete dump, and check that one.",
            .commands = {installation.commands.action("collect -o dump.json"),
                         "scoutctl doctor --from dump.json"}};
}

}  // namespace

Installation::Installation(const Input& from, std::string in_namespace,
                           migration::PrintedCommands printed)
    : input(from),
      ns(std::move(in_namespace)),
      commands(std::move(printed)),
      adviser(from.dump.objects, commands),
      deployment(find("Deployment", aggregator_name)),
      daemon_set(find("DaemonSet", agent_name)),
      kubevirt(cluster::kubevirt_in_force(from.dump.objects.kubevirts)),
      config(cluster::config_in_force(from.dump.objects.configs)),
      settings(cluster::settings_in_force({}, config, kubevirt)) {
    // Without a ScoutConfig, the leader cannot report why it has no Plugin.
    if (config == nullptr && !plugin_works()) {
        settings.evacuation.hook_webhook =
            from.find("MutatingWebhookConfiguration", "virt-scout-grace") != nullptr;
    }
    for (const auto& node : from.dump.objects.nodes) {
        if (node.labels.contains("kubevirt.io/schedulable")) {
            vm_nodes.push_back(&node);
        }
    }
}

std::vector<const Object*> Installation::pods(std::string_view app) const {
    auto found = input.all("Pod");
    std::erase_if(found, [this, app](const Object* pod) {
        const auto phase = text(*pod, "/status/phase");
        return namespace_of(*pod) != ns || app_of(*pod) != app || kube::is_final_phase(phase);
    });
    return found;
}

std::string Installation::kubectl(const std::string& words) const {
    return commands.kubectl(fmt::format("-n {} {}", shell_word(ns), words));
}

bool Installation::excludes(const kube::Node& node) const {
    return daemon_set != nullptr && !selects_node(*daemon_set, node);
}

bool Installation::plugin_works() const {
    return settings.evacuation.uses_plugin() &&
           std::ranges::any_of(input.dump.objects.plugins, [](const kube::Plugin& plugin) {
               return plugin.meta.name == cluster::hook_plugin_name &&
                      cluster::own_hook(&plugin) != nullptr;
           });
}

void Check::add(Finding finding) {
    for (auto& detail : finding.details) {
        detail = without_last(std::move(detail), " \t\r\n");
    }
    const auto same = std::ranges::find_if(findings_, [&finding](const Finding& each) {
        return each.code == finding.code && each.message == finding.message &&
               config_of(each) == config_of(finding);
    });
    if (same == findings_.end()) {
        finding.check = name_;
        findings_.push_back(std::move(finding));
        return;
    }
    append_all(same->nodes, finding.nodes);
    append_all(same->objects, finding.objects);
    append_all(same->details, finding.details);
}

void Check::unknown(std::string why, std::optional<Fix> fix, std::vector<std::string> nodes) {
    add({.code = name_ + "-unknown",
         .status = Severity::unknown,
         .message = fmt::format("Could not check {}: {}.", subject_,
                                without_last(std::move(why), " \t\r\n.")),
         .nodes = std::move(nodes),
         .fix = fix ? std::move(fix) : read_again(*installation_)});
}

bool Check::has_read(std::string_view kind) {
    auto why = installation_->input.why_unread(kind);
    if (why) {
        unknown(*why);
    }
    return !why;
}

void Check::missing(std::string_view kind, std::string_view name, Finding finding) {
    if (has_read(kind)) {
        finding.objects = {fmt::format("{}/{}", kind, name)};
        add(std::move(finding));
    }
}

void Check::pass(std::string message) {
    if (findings_.empty()) {
        add({.code = name_ + "-ok", .status = Severity::ok, .message = std::move(message)});
    }
}

bool is_ready(const Object& pod) {
    return text(condition(pod, "Ready"), "/status") == "True";
}

bool lacks_only_listener(const Object& pod) {
    const auto containers = items(pod, "/status/containerStatuses");
    return part(entry(containers, "/name", "agent"), "/ready") == Object(true) &&
           part(entry(containers, "/name", "listener"), "/ready") == Object(false);
}

bool disables_listener(const Object* daemon_set) {
    return has_argument(daemon_set, "--events-socket=") &&
           !has_argument(daemon_set, "--events-socket=/");
}

std::string pod_state(const Object& pod) {
    if (const auto& scheduled = condition(pod, "PodScheduled");
        text(scheduled, "/status") == "False") {
        return "not scheduled: " + text(scheduled, "/message");
    }
    for (const auto& container : items(pod, "/status/containerStatuses")) {
        if (auto waiting = text(container, "/state/waiting/reason"); !waiting.empty()) {
            return waiting;
        }
    }
    return "not ready";
}

std::string image_of(const Object* workload) {
    return workload == nullptr ? "" : text(*workload, "/spec/template/spec/containers/0/image");
}

bool has_argument(const Object* workload, std::string_view prefix) {
    return workload != nullptr &&
           std::ranges::any_of(
               items(*workload, "/spec/template/spec/containers/0/args"),
               [prefix](const Object& each) { return text(each, "").starts_with(prefix); });
}

}  // namespace scout::doctor
