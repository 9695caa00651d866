// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/store.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json/serialize.hpp>
#include <spdlog/fmt/fmt.h>

#include "kube/json/timestamps.h"

namespace scout::simulation {
namespace {

namespace json = boost::json;

std::string store_key(std::string_view ns, std::string_view name) {
    std::string key{ns};
    key.append("/").append(name);
    return key;
}

std::int64_t stored_number(const json::object& object, JsonKeys keys, std::int64_t absent = 0) {
    const auto* found = value_at(object, keys);
    return found == nullptr ? absent : found->to_number<std::int64_t>();
}

std::int64_t deletion_grace_of(const json::object& object) {
    return stored_number(object, {"metadata", "deletionGracePeriodSeconds"});
}

bool delays_removal(const json::object& object) {
    const auto* finalizers = value_at(object, {"metadata", "finalizers"});
    return (finalizers != nullptr && !finalizers->as_array().empty()) ||
           deletion_grace_of(object) > 0;
}

/// Follows BeforeDelete() and the pods' CheckGracefulDelete() in Kubernetes.
std::int64_t granted_grace(const ApiObject& pod, std::optional<std::int64_t> requested) {
    if (pod.deleting) {
        return requested.value_or(deletion_grace_of(pod.json));
    }
    const auto phase = string_at(pod.json, {"status", "phase"});
    if (string_at(pod.json, {"spec", "nodeName"}).empty() || phase == "Succeeded" ||
        phase == "Failed") {
        return 0;
    }
    return requested.value_or(
        stored_number(pod.json, {"spec", "terminationGracePeriodSeconds"}, 30));
}

}  // namespace

const kube::Resource& resource_of(ApiKind kind) {
    using namespace kube::resources;
    static const std::array<const kube::Resource*, api_kind_count> table{
        &nodes(),
        &namespaces(),
        &pods(),
        &events(),
        &leases(),
        &cluster_roles(),
        &mutating_webhook_configurations(),
        &virtual_machine_instances(),
        &migrations(),
        &kubevirts(),
        &migration_policies(),
        &plugins(),
        &scout_configs(),
        &cpu_profiles()};
    return *table.at(static_cast<std::size_t>(kind));
}

const json::value* value_at(const json::object& object, JsonKeys keys) {
    const auto* parent = &object;
    const json::value* found = nullptr;
    for (const auto key : keys) {
        found = parent == nullptr ? nullptr : parent->if_contains(key);
        if (found == nullptr) {
            return nullptr;
        }
        parent = found->if_object();
    }
    return found;
}

std::string_view string_at(const json::object& object, JsonKeys keys) {
    const auto* found = value_at(object, keys);
    const auto* text = found == nullptr ? nullptr : found->if_string();
    return text == nullptr ? std::string_view{} : std::string_view{text->data(), text->size()};
}

json::object& object_at(json::object& object, JsonKeys keys) {
    auto* found = &object;
    for (const auto key : keys) {
        auto& child = (*found)[key];
        found = child.is_object() ? &child.get_object() : &child.emplace_object();
    }
    return *found;
}

const std::string& ApiObject::text() const {
    if (cached_text.empty()) {
        cached_text = boost::json::serialize(json);
    }
    return cached_text;
}

const ApiStore::Objects& ApiStore::all(ApiKind kind) const {
    return objects_.at(static_cast<std::size_t>(kind));
}

ApiObjectPtr ApiStore::get(ApiKind kind, std::string_view ns, std::string_view name) const {
    const auto& objects = all(kind);
    const auto found = objects.find(store_key(ns, name));
    return found == objects.end() ? nullptr : found->second;
}

ApiObjectPtr ApiStore::create(ApiKind kind, json::object object) {
    const auto& resource = resource_of(kind);
    object["apiVersion"] =
        resource.group.empty() ? resource.version : resource.group + "/" + resource.version;
    object["kind"] = resource.kind;
    auto& metadata = object_at(object, {"metadata"});
    if (!metadata.contains("name")) {
        // The version makes the name unique, and the random digits decide its order.
        metadata["name"] = fmt::format("{}{:02x}{:03x}", string_at(metadata, {"generateName"}),
                                       random_.next() % 256, version_);
    }
    if (get(kind, string_at(metadata, {"namespace"}), string_at(metadata, {"name"}))) {
        return nullptr;
    }
    if (!metadata.contains("uid")) {
        metadata["uid"] =
            fmt::format("{:08x}-0000-4000-8000-{:012}", random_.next() >> 32U, version_);
    }
    if (!metadata.contains("creationTimestamp")) {
        metadata["creationTimestamp"] = rfc3339(clock_.wall());
    }
    if (kind == ApiKind::namespaces) {
        const std::string name{string_at(metadata, {"name"})};
        object_at(metadata, {"labels"})["kubernetes.io/metadata.name"] = name;
    }
    metadata["generation"] = 1;
    return commit(kind, nullptr, std::move(object), false);
}

ApiObjectPtr ApiStore::update(ApiKind kind, std::string_view ns, std::string_view name,
                              const ApiEdit& edit) {
    auto current = get(kind, ns, name);
    if (!current) {
        return nullptr;
    }
    auto object = current->json;
    edit(object);
    return replace(kind, std::move(current), std::move(object));
}

ApiObjectPtr ApiStore::replace(ApiKind kind, ApiObjectPtr current, json::object object) {
    const auto& stored = current->json.at("metadata").as_object();
    auto& metadata = object_at(object, {"metadata"});
    for (const auto* key : {"uid", "resourceVersion", "generation", "creationTimestamp",
                            "deletionTimestamp", "deletionGracePeriodSeconds"}) {
        if (const auto* value = stored.if_contains(key)) {
            metadata[key] = *value;
        }
    }
    if (object == current->json) {
        return current;
    }
    if (current->deleting && !delays_removal(object)) {
        // The write that removes the last finalizer is never stored.
        return commit(kind, current, current->json, true);
    }
    const auto* spec = object.if_contains("spec");
    const auto* old_spec = current->json.if_contains("spec");
    if (spec != nullptr && (old_spec == nullptr || *spec != *old_spec)) {
        ++metadata["generation"].as_int64();
    }
    return commit(kind, std::move(current), std::move(object), false);
}

ApiObjectPtr ApiStore::remove(ApiKind kind, std::string_view ns, std::string_view name,
                              std::optional<std::int64_t> grace_seconds) {
    auto current = get(kind, ns, name);
    if (!current) {
        return nullptr;
    }
    if (kind != ApiKind::pods && !delays_removal(current->json)) {
        return commit(kind, current, current->json, true);
    }
    const auto grace = kind == ApiKind::pods ? granted_grace(*current, grace_seconds) : 0;
    const auto old_grace = deletion_grace_of(current->json);
    if (current->deleting && grace >= old_grace) {
        return current;
    }
    auto object = current->json;
    auto& metadata = object_at(object, {"metadata"});
    const auto now = clock_.wall();
    const auto old_end = kube::parse_time(string_at(metadata, {"deletionTimestamp"})).value_or(now);
    const WallTime end = old_end + std::chrono::seconds{grace - old_grace};
    metadata["deletionTimestamp"] = rfc3339(std::max(end, now));
    metadata["deletionGracePeriodSeconds"] = end < now && grace != 0 ? 1 : grace;
    auto marked = commit(kind, current, std::move(object), false);
    const auto latest = get(kind, marked->ns, marked->name);  // an observer may have written
    return latest && !delays_removal(latest->json) ? commit(kind, latest, latest->json, true)
                                                   : marked;
}

void ApiStore::observe(Observer observer) {
    observers_.push_back(std::move(observer));
}

ApiObjectPtr ApiStore::commit(ApiKind kind, ApiObjectPtr before, json::object object,
                              bool removed) {
    auto& metadata = object_at(object, {"metadata"});
    metadata["resourceVersion"] = std::to_string(++version_);
    auto stored = std::make_shared<const ApiObject>(
        ApiObject{.ns = std::string{string_at(metadata, {"namespace"})},
                  .name = std::string{string_at(metadata, {"name"})},
                  .uid = std::string{string_at(metadata, {"uid"})},
                  .version = version_,
                  .deleting = metadata.contains("deletionTimestamp"),
                  .json = std::move(object)});
    auto& objects = objects_.at(static_cast<std::size_t>(kind));
    if (removed) {
        objects.erase(store_key(stored->ns, stored->name));
    } else {
        objects[store_key(stored->ns, stored->name)] = stored;
    }
    const bool outermost = observed_ == history_.size();
    history_.push_back(
        {.kind = kind, .before = std::move(before), .object = stored, .removed = removed});
    for (; outermost && observed_ < history_.size(); ++observed_) {
        const auto change = history_[observed_];
        for (const auto& observer : observers_) {
            observer(change);
        }
    }
    return stored;
}

}  // namespace scout::simulation
