// SPDX-License-Identifier: Apache-2.0
// Admission webhooks that the API server fails to call, as Events and conditions report it.
#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/assessment.h"
#include "assess/codes.h"
#include "assess/component_pods.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "base/clock.h"
#include "base/text/shell_word.h"
#include "kube/objects/meta.h"
#include "migration/remedy/remedy.h"

namespace scout::assess {
namespace {

/// Controllers retry after at most 1000 s, so an older failure has ended.
constexpr std::chrono::minutes retry_interval{17};

struct FailedCalls {
    WallTime first;
    WallTime last;
    std::string quotation;  ///< of the last one
};
using FailedWebhooks = std::map<std::string_view, FailedCalls>;

/// Empty if the text has no such part.
std::string_view text_between(std::string_view text, std::string_view before,
                              std::string_view after) {
    const auto start = text.find(before);
    if (start == std::string_view::npos) {
        return {};
    }
    text.remove_prefix(start + before.size());
    const auto end = text.find(after);
    return end == std::string_view::npos ? std::string_view{} : text.substr(0, end);
}

std::string_view failed_webhook(std::string_view message) {
    return text_between(message, "failed calling webhook \"", "\"");
}

void add_failed_calls(std::string_view webhook, FailedCalls calls, FailedWebhooks& out) {
    auto& all = out.try_emplace(webhook, calls).first->second;
    all.first = std::min(all.first, calls.first);
    if (calls.last > all.last) {
        all.last = calls.last;
        all.quotation = std::move(calls.quotation);
    }
}

FailedWebhooks find_failed_webhooks(const Facts& facts) {
    FailedWebhooks found;
    const auto& records = facts.records();
    for (const auto& event : records.events) {
        const auto webhook = failed_webhook(event.message.view());
        if (!webhook.empty() && !facts.is_overdue(event.at, retry_interval)) {
            add_failed_calls(webhook,
                             {.first = event.first, .last = event.at, .quotation = quote(event)},
                             found);
        }
    }
    const auto add_conditions = [&facts, &found](const auto& objects) {
        for (const auto& object : objects) {
            for (const auto& each : object.conditions) {
                if (const auto webhook = failed_webhook(each.message.view()); !webhook.empty()) {
                    add_failed_calls(webhook,
                                     {.first = time_of(each).value_or(facts.now()),
                                      .last = facts.now(),
                                      .quotation = quote(object.meta.name, each)},
                                     found);
                }
            }
        }
    };
    add_conditions(records.vms);
    add_conditions(records.vmis);
    add_conditions(records.kubevirt_statuses);
    add_conditions(records.data_volumes);
    return found;
}

/// Shows the endpoints of the Service in "https://NAME.NAMESPACE.svc".
remedy::Inspect webhook_command(std::string_view quotation) {
    const auto host = text_between(quotation, "https://", ".svc");
    const auto dot = host.find('.');
    return remedy::kubectl(
        dot == std::string_view::npos
            ? "get validatingwebhookconfigurations,mutatingwebhookconfigurations"
            : fmt::format("get endpointslices -n {} -l kubernetes.io/service-name={}",
                          shell_word(host.substr(dot + 1)), shell_word(host.substr(0, dot))));
}

Problem webhook_problem(const Facts& facts, std::string_view name, const FailedCalls& calls) {
    Problem problem{
        .code = Code::kubevirt_degraded,
        .cause = "webhook",
        .summary = "an admission webhook that does not answer",
        .text = fmt::format("The API server has failed to call the webhook {}{}.", name,
                            facts.duration_since(calls.first)),
        .remedy =
            {.text =
                 "restore the webhook's pods, and let the API server reach them through firewalls "
                 "and NetworkPolicies; if its product was uninstalled, delete its configuration",
             .actions = {webhook_command(calls.quotation)}},
        .since = calls.first,
        .evidence = {calls.quotation}};
    if (mentions(calls.quotation, "x509:")) {
        problem.cause = "webhook-certificate";
        problem.summary = "an admission webhook whose certificate is not accepted";
        problem.remedy.text =
            "check the nodes' clocks, and have the webhook's operator renew its certificate and "
            "CA bundle";
        problem.remedy.actions = {};
    }
    return problem;
}

}  // namespace

void assess_webhooks(const Facts& facts, const std::string& api, Roots& roots,
                     std::vector<Subject>& out) {
    for (const auto& [name, calls] : find_failed_webhooks(facts)) {
        Subject subject{.kind = Kind::component,
                        .id = fmt::format("component/{}", name),
                        .state = State::changing,
                        .status = "failing"};
        // A webhook fails for a moment whenever its pod is replaced.
        if (calls.last - calls.first > usual::reaction) {
            auto problem = webhook_problem(facts, name, calls);
            if (name.ends_with(".kubevirt.io") &&
                (mentions(calls.quotation, "//virt-api.") || name.starts_with("virtualmachine"))) {
                problem.code = Code::kubevirt_unhealthy;
                problem.root = api;
                roots.controller = roots.controller.empty() ? subject.id : roots.controller;
            }
            subject.add(std::move(problem));
        }
        out.push_back(std::move(subject));
    }
}

}  // namespace scout::assess
