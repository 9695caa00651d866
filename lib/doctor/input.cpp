// SPDX-License-Identifier: Apache-2.0
#include "doctor/input.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "kube/client/resource_version.h"
#include "kube/json/timestamps.h"

namespace scout::doctor {
namespace {

/// Kinds that the checks read as JSON. The others come from cluster::Objects.
constexpr auto own_kinds = std::to_array<std::string_view>(
    {"APIService", "AggregatorStatus", "ConfigMap", "CustomResourceDefinition", "DaemonSet",
     "Deployment", "HyperConverged", "KubeVirt", "Lease", "MutatingWebhookConfiguration", "Node",
     "Pod", "ScoutConfig", "Service", "ValidatingAdmissionPolicy",
     "ValidatingAdmissionPolicyBinding", "ValidatingWebhookConfiguration"});

/// Saves parsing the pods and CRDs of others.
bool may_matter(std::string_view json, std::string_view kind) {
    const auto has = [json](std::string_view word) {
        return json.find(word) != std::string_view::npos;
    };
    if (kind == "Pod") {
        return has(agent_name) || has(aggregator_name);
    }
    return kind == "Node" || kind == "KubeVirt" || kind == "HyperConverged" ||
           kind == "AggregatorStatus" || has("virt-scout") || has("kubeadm-config");
}

Result<fleet::AggregatorStatus> status_in(const Object& object) {
    if (const auto error = text(object, "/error"); !error.empty()) {
        return fail(Errc::unavailable, error);
    }
    return fleet::parse_status(boost::json::serialize(part(object, "/status")));
}

}  // namespace

std::string app_of(const Object& object) {
    return text(object, "/metadata/labels/app.kubernetes.io~1name");
}

std::optional<std::string> Input::why_unread(std::string_view kind) const {
    if (const auto failure = failures.find(kind); failure != failures.end()) {
        return failure->second;
    }
    for (const auto& each : dump.left_out) {
        if (each.loss != cluster::Loss::none && (each.kind.empty() || each.kind == kind)) {
            return fmt::format("{}: {}", each.place, each.reason);
        }
    }
    if (listed.contains(kind) || dump.kinds.contains(kind)) {
        return std::nullopt;
    }
    return fmt::format("the dump has no {} objects", kind);
}

std::vector<const Object*> Input::all(std::string_view kind) const {
    std::vector<const Object*> found;
    if (const auto objects = own.find(kind); objects != own.end()) {
        for (const auto& [key, object] : objects->second) {
            found.push_back(&object);
        }
    }
    return found;
}

const Object* Input::find(std::string_view kind, std::string_view name,
                          std::string_view in_namespace) const {
    const auto objects = own.find(kind);
    if (objects == own.end()) {
        return nullptr;
    }
    const auto found = objects->second.find(fmt::format("{}/{}", in_namespace, name));
    return found == objects->second.end() ? nullptr : &found->second;
}

InputReader::InputReader()
    : reader_(
          {},
          [this](std::string_view json, std::string_view /*group*/, std::string_view kind) {
              return see(json, kind);
          },
          cluster::object_parts.with(cluster::guard_parts)) {}

Status InputReader::read_files(const std::vector<std::filesystem::path>& paths,
                               const cluster::DumpProgress& progress) {
    return reader_.read(paths, progress);
}

void InputReader::add_list(const std::string& kind, std::string json) {
    input_.listed.insert(kind);
    reader_.read_json(kind + " list", std::move(json));
}

void InputReader::add_failure(const std::string& kind, std::string why) {
    input_.failures.emplace(kind, std::move(why));
}

bool InputReader::has_hyperconverged() const {
    return std::ranges::any_of(input_.all("KubeVirt"),
                               [](const auto* each) { return is_hyperconverged(name_of(*each)); });
}

Input InputReader::take() {
    input_.collected = !reader_.collection().kinds.empty();
    for (const auto& kind : reader_.collection().kinds) {
        if (!kind.error.empty()) {
            add_failure(kind.kind, kind.error);
        }
    }
    input_.dump = reader_.take();
    return std::move(input_);
}

Status InputReader::see(std::string_view json, std::string_view kind) {
    if (std::ranges::find(own_kinds, kind) == own_kinds.end()) {
        return {};
    }
    input_.listed.emplace(kind);
    if (!may_matter(json, kind)) {
        return {};
    }
    constexpr std::size_t max_depth = 128;  // schemas of CRDs are deep
    boost::json::parse_options options;
    options.max_depth = max_depth;
    boost::system::error_code error;
    auto object = boost::json::parse(json, error, {}, options);
    if (error) {
        return fail(Errc::invalid, error.message());
    }
    if (kind == "AggregatorStatus") {
        input_.status = status_in(object);
        return {};
    }
    input_.distribution = std::min(input_.distribution, distribution_of(kind, object));
    if (kind == "Node") {
        const auto beat = kube::parse_time(text(condition(object, "Ready"), "/lastHeartbeatTime"));
        input_.heartbeat = std::max(input_.heartbeat, beat.value_or(WallTime{}));
        input_.systems[name_of(object)] = system_of(object);
    } else {
        keep(kind, std::move(object));
    }
    return {};
}

void InputReader::keep(std::string_view kind, Object object) {
    constexpr std::string_view version = "/metadata/resourceVersion";
    auto& kept = input_.own[std::string{kind}][namespace_of(object) + "/" + name_of(object)];
    if (kube::compare_versions(text(object, version), text(kept, version)) !=
        kube::VersionOrder::older) {
        kept = std::move(object);
    }
}

}  // namespace scout::doctor
