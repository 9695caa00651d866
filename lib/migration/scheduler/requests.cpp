// SPDX-License-Identifier: Apache-2.0
#include "migration/scheduler/requests.h"

#include <algorithm>

#include "migration/scheduler/node_use.h"

namespace scout::migration::scheduling {
namespace {

void raise(Resources& to, const Resources& least) {
    for (const auto& [name, amount] : least) {
        auto& have = to[name];
        have = std::max(have, amount);
    }
}

Resources effective(const Ask& ask, bool infeasible) {
    if (!ask.actual) {
        return ask.requests;
    }
    auto out = infeasible ? Resources{} : ask.requests;
    raise(out, *ask.actual);
    raise(out, ask.allocated);
    return out;
}

/// The most that one of them has while it runs, with those before it that stay.
Resources while_starting(const PodAsk& pod, Resources& staying) {
    Resources most;
    for (const auto& container : pod.init_containers) {
        // One that ends is not resized.
        auto asked = container.restarts ? effective(container.ask, pod.resize_infeasible)
                                        : container.ask.requests;
        add(asked, staying);
        raise(most, asked);
        if (container.restarts) {
            staying = std::move(asked);
        }
    }
    return most;
}

}  // namespace

Resources requests_of(const PodAsk& pod) {
    Resources sum;
    const auto starting = while_starting(pod, sum);
    for (const auto& container : pod.containers) {
        if (container.actual) {
            add(sum, effective(container, pod.resize_infeasible));
        } else {
            add(sum, container.requests);
        }
    }
    raise(sum, starting);
    if (pod.whole) {
        for (auto& [name, amount] : effective(*pod.whole, pod.resize_infeasible)) {
            sum[name] = amount;
        }
    }
    add(sum, pod.overhead);
    return sum;
}

Resources requests_when_new(PodAsk pod) {
    const auto forget = [](Ask& ask) {
        ask.actual.reset();
        ask.allocated.clear();
    };
    std::for_each(pod.containers.begin(), pod.containers.end(), forget);
    for (auto& container : pod.init_containers) {
        forget(container.ask);
    }
    if (pod.whole) {
        forget(*pod.whole);
    }
    return requests_of(pod);
}

DefaultRequests default_requests(const PodAsk& asked, const Resources& requests) {
    const auto has_both = [](const Ask& ask) {
        return ask.requests.contains("cpu") && ask.requests.contains("memory");
    };
    if (std::ranges::all_of(asked.containers, has_both) &&
        std::ranges::all_of(asked.init_containers,
                            [&has_both](const auto& each) { return has_both(each.ask); })) {
        return {};
    }
    auto pod = asked;
    Resources defaults{{"cpu", 100}, {"memory", std::int64_t{200} << 20U}};
    if (pod.whole && !pod.whole->requests.empty()) {
        std::erase_if(defaults,
                      [&requests](const auto& each) { return requests.contains(each.first); });
    }
    for (auto& container : pod.containers) {
        container.requests.insert(defaults.begin(), defaults.end());
    }
    for (auto& container : pod.init_containers) {
        container.ask.requests.insert(defaults.begin(), defaults.end());
    }
    const auto with_defaults = requests_of(pod);
    return {.cpu = amount_of(with_defaults, "cpu") - amount_of(requests, "cpu"),
            .memory = amount_of(with_defaults, "memory") - amount_of(requests, "memory")};
}

}  // namespace scout::migration::scheduling
