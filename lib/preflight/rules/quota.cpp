// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/quota.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <iterator>
#include <string_view>

#include <fmt/core.h>

#include "base/text/byte_text.h"
#include "migration/scheduler/node_use.h"

namespace scout::preflight {
namespace {

using migration::scheduling::add;
using migration::scheduling::amount_of;
using migration::scheduling::Resources;

bool is_of_bytes(std::string_view resource) {
    return resource.ends_with("memory") || resource.ends_with("storage") ||
           resource.find("hugepages-") != std::string_view::npos;
}

std::string amount_text(std::string_view resource, std::int64_t amount) {
    constexpr std::int64_t gib = 1 << 30;
    if (!is_of_bytes(resource)) {
        return fmt::format("{}{}", amount, resource.ends_with("cpu") ? "m" : "");
    }
    return amount < gib ? byte_text(static_cast<std::uint64_t>(amount))
                        : fmt::format("{:.2f} GiB", static_cast<double>(amount) / gib);
}

/// Those that run side by side.
std::vector<Json> containers_of(Json pod) {
    auto all = pod["spec.containers"].items();
    std::ranges::copy_if(pod["spec.initContainers"].items(), std::back_inserter(all),
                         [](Json each) { return each["restartPolicy"] == "Always"; });
    return all;
}

constexpr std::array limited{"cpu", "memory", "ephemeral-storage"};

/// As it is admitted; 0: it has none. Under a quota on limits KubeVirt gives a guest without one
/// twice its memory, and its CPUs; else the default of a LimitRange applies.
std::int64_t limit_of(Json container, const std::string& resource, const Arrival& vm,
                      const Snapshot& target) {
    auto limit = container["resources.limits"][resource];
    const auto demands = [&resource](Json quota) {
        return bool{quota["spec.hard"].member("limits." + resource)};
    };
    if (container["name"] == "compute" && !limit && resource != "ephemeral-storage" &&
        std::ranges::any_of(target.all(Kind::quota, vm.space), demands)) {
        std::int64_t cpus = 1000;
        for (const auto* part : {"sockets", "cores", "threads"}) {
            cpus *=
                std::clamp<std::int64_t>(vm.from.object["spec.domain.cpu"][part].amount(), 1, 4096);
        }
        return resource == "cpu" ? cpus : 2 * container["resources.requests.memory"].amount();
    }
    for (const auto range : target.all(Kind::limit_range, vm.space)) {
        const auto entry = range["spec.limits"].find("type", "Container");
        limit = limit.or_else(entry["default"][resource]).or_else(entry["max"][resource]);
    }
    return limit.amount(resource);
}

std::int64_t pod_limit(const std::string& resource, const Arrival& vm, const Snapshot& target) {
    std::int64_t sum = 0;
    for (const auto container : containers_of(vm.from.pod)) {
        sum += limit_of(container, resource, vm, target);
    }
    return sum;
}

/// By the names that quotas have for it. What is there already they have counted.
Resources usage_of(const Arrival& vm, const std::vector<NewClaim>& claims, const Snapshot& target) {
    Resources usage{{"count/virtualmachines.kubevirt.io", vm.has_receiver() ? 0 : 1},
                    {"count/virtualmachineinstances.kubevirt.io", vm.vmi ? 0 : 1},
                    {"count/virtualmachineinstancemigrations.kubevirt.io", vm.receive ? 0 : 1}};
    if (!vm.has_receiver()) {
        usage["count/datavolumes.cdi.kubevirt.io"] =
            std::ranges::count_if(claims, [&vm](const auto& each) {
                return bool{vm.model["spec.volumes"].find("dataVolume.name", each.name)};
            });
    }
    if (!vm.has_pod()) {
        for (const std::string resource : limited) {
            usage["limits." + resource] = pod_limit(resource, vm, target);
        }
        usage["pods"] = usage["count/pods"] = 1;
        for (const auto& [name, amount] : vm.requests) {
            usage[name] = usage["requests." + name] = amount;
        }
    }
    for (const auto& claim : claims) {
        for (const auto& of : {std::string{}, std::string{"count/"},
                               claim.storage_class + ".storageclass.storage.k8s.io/"}) {
            if (!claim.in_quota) {
                add(usage,
                    {{of + "requests.storage", claim.bytes}, {of + "persistentvolumeclaims", 1}});
            }
        }
    }
    return usage;
}

/// A launcher has requests and no deadline.
bool applies(Json quota, const Arrival& vm) {
    const auto priority = vm.model["spec.priorityClassName"].text();
    const auto in_scope = [&priority](Json scope) {
        const auto name = scope["scopeName"].or_else(scope);
        if (name != "PriorityClass") {
            return name == "NotTerminating" || name == "NotBestEffort";
        }
        const auto op = scope["operator"];
        return op == "In" || op == "NotIn" ? scope["values"].contains(priority) == (op == "In")
                                           : priority.empty() == (op == "DoesNotExist");
    };
    return std::ranges::all_of(quota["spec.scopes"].items(), in_scope) &&
           std::ranges::all_of(quota["spec.scopeSelector.matchExpressions"].items(), in_scope);
}

/// What one entry of a LimitRange is held against; a limit of 0 is none.
struct Bounded {
    std::string what;
    std::string resource;
    std::int64_t request = 0;
    std::int64_t limit = 0;
};

std::vector<Bounded> bounded_by(Json entry, const Arrival& vm, const std::vector<NewClaim>& claims,
                                const Snapshot& target) {
    std::vector<Bounded> out;
    for (const auto* resource : limited) {
        if (entry["type"] == "Pod" && vm.from.pod) {
            out.push_back({"the launcher pod", resource, amount_of(vm.requests, resource),
                           pod_limit(resource, vm, target)});
        } else if (entry["type"] == "Container") {
            for (const auto each : containers_of(vm.from.pod)) {
                out.push_back({"container " + each["name"].text(), resource,
                               each["resources.requests"][resource]
                                   .or_else(entry["defaultRequest"][resource])
                                   .amount(resource),
                               limit_of(each, resource, vm, target)});
            }
        }
    }
    for (const auto& claim : claims) {
        if (entry["type"] == "PersistentVolumeClaim") {
            out.push_back({"PVC " + claim.name, "storage", claim.bytes, claim.bytes});
        }
    }
    return out;
}

void judge_bounds(const std::string& range, Json entry, const Bounded& each, Say say) {
    const auto check = [&range, entry, &each, say](const char* bound, auto broken) {
        if (const auto stated = entry[bound][each.resource];
            stated && each.request > 0 && broken(stated.amount(each.resource))) {
            say.fail("limit-range",
                     fmt::format("LimitRange {} sets {} {} for {}, but {} requests {} with {}",
                                 range, bound, stated.text(), each.resource, each.what,
                                 amount_text(each.resource, each.request),
                                 each.limit == 0
                                     ? "no limit"
                                     : "a limit of " + amount_text(each.resource, each.limit)));
        }
    };
    check("min", [&each](auto least) { return each.request < least; });
    check("max", [&each](auto most) {
        return each.limit == 0 || std::max(each.request, each.limit) > most;
    });
    check("default", [&each](auto /*limit*/) { return each.request > each.limit; });
    const auto thousandths = entry["maxLimitRequestRatio"][each.resource].amount("cpu");
    check("maxLimitRequestRatio", [&each, thousandths](auto /*ratio*/) {
        return each.limit == 0 ||
               std::min(each.limit, std::int64_t{1} << 52U) * 1000 / each.request > thousandths;
    });
}

}  // namespace

void Quotas::judge(Arrival& vm, const std::vector<NewClaim>& claims) const {
    const auto say = vm.say(category::readiness);
    const auto usage = usage_of(vm, claims, target_);
    for (const auto quota : target_.all(Kind::quota, vm.space)) {
        const auto booked = booked_.find({vm.space, quota.name()});
        for (const auto& [name, hard] :
             quota["spec.hard"].or_else(quota["status.hard"]).members()) {
            const auto before = booked == booked_.end() ? 0 : amount_of(booked->second, name);
            const auto used = quota["status.used"].member(name).amount(name) + before;
            const auto needed = std::min(amount_of(usage, name), std::int64_t{1} << 61U);
            const auto over = needed + used - hard.amount(name);
            if (needed > 0 && over > 0 && applies(quota, vm)) {
                say.fail("quota", fmt::format("quota {} would be exceeded by {}: {} is limited to "
                                              "{}, with {} used{} and {} requested",
                                              quota.name(), amount_text(name, over), name,
                                              hard.text(), amount_text(name, used),
                                              before > 0 ? " (including the preceding VMs)" : "",
                                              amount_text(name, needed)));
                say.detail(is_of_bytes(name)       ? "quotaExceededBytes"
                           : name.ends_with("cpu") ? "quotaExceededMillicores"
                                                   : "quotaExceededCount",
                           over);
            }
        }
    }
    for (const auto range : target_.all(Kind::limit_range, vm.space)) {
        for (const auto entry : range["spec.limits"].items()) {
            for (const auto& each : bounded_by(entry, vm, claims, target_)) {
                judge_bounds(range.name(), entry, each, say);
            }
        }
    }
}

void Quotas::book(const Arrival& vm, const std::vector<NewClaim>& claims) {
    for (const auto quota : target_.all(Kind::quota, vm.space)) {
        if (applies(quota, vm)) {
            add(booked_[{vm.space, quota.name()}], usage_of(vm, claims, target_));
        }
    }
}

}  // namespace scout::preflight
