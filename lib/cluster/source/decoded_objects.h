// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/model/guard_objects.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/source/dump.h"
#include "kube/client/resource_version.h"
#include "kube/json/json.h"
#include "kube/objects/meta.h"
#include "kube/watch/object_sink.h"

namespace scout::cluster {

/// The latest heartbeat of a node. kube::Node lacks it, because informers would see each as a
/// change.
struct NodeHeartbeat {
    kube::ObjectMeta meta;
    WallTime time;
};

/// A Dump while it is being built.
struct DumpDraft {
    Objects objects;
    SchedulingObjects scheduling;
    GuardObjects guard;
    Records records;
    std::vector<NodeHeartbeat> heartbeats;
    std::vector<WebhookConfiguration> webhooks;
    bool all_components = true;
    bool has_recovered = false;  ///< it holds the traces of an object that could not be decoded
    std::set<std::pair<std::string, std::string>> remarks;  ///< places and reasons
};

/// The objects that one decoder has made. An object that comes twice counts once, in its highest
/// resourceVersion.
class DecodedObjects {
public:
    DecodedObjects() = default;
    virtual ~DecodedObjects() = default;
    DecodedObjects(const DecodedObjects&) = delete;
    DecodedObjects& operator=(const DecodedObjects&) = delete;
    DecodedObjects(DecodedObjects&&) = delete;
    DecodedObjects& operator=(DecodedObjects&&) = delete;

    /// `object` must be the outermost one of its document.
    [[nodiscard]] virtual Status add(kube::JsonObject& object, DumpDraft& draft) = 0;
    virtual void remove(const kube::ObjectIdentity& identity) = 0;
    /// In the order of namespaces and names.
    virtual void move_to(DumpDraft& draft) = 0;
    virtual void copy_to(DumpDraft& draft) const = 0;
};

/// Records that an object was seen with two UIDs.
void remark_on_twins(const kube::ObjectMeta& meta, DumpDraft& draft);

/// A namespace and a name.
using ObjectName = std::pair<std::string_view, std::string_view>;

[[nodiscard]] inline ObjectName object_name(const kube::ObjectMeta& meta) {
    return {meta.space.view(), meta.name};
}

[[nodiscard]] inline std::size_t hash_of(const ObjectName& name) {
    const std::hash<std::string_view> hash;
    return (hash(name.first) * 31) + hash(name.second);
}

/// For each object, its position in the order of namespaces and names.
[[nodiscard]] std::vector<std::size_t> places_by_name(
    const std::vector<const kube::ObjectMeta*>& objects);

template <class Object>
struct Decoding {
    Result<Object> (*decode)(kube::JsonObject&) = nullptr;
    std::function<std::vector<Object>&(DumpDraft&)> target;
    bool (*keep)(const Object&) = nullptr;  ///< null keeps all
    /// Handles an object that cannot be decoded. If it is null or fails, the object is unreadable.
    Status (*recover)(kube::JsonObject&, const Error&, DumpDraft&) = nullptr;
};

template <class Object>
class DecodedAs final : public DecodedObjects {
public:
    explicit DecodedAs(Decoding<Object> how) : how_(std::move(how)) {}

    [[nodiscard]] Status add(kube::JsonObject& object, DumpDraft& draft) override {
        auto decoded = how_.decode(object);
        if (!decoded) {
            if (how_.recover != nullptr && object.restart()) {
                draft.has_recovered = true;
                return how_.recover(object, decoded.error(), draft);
            }
            return fail(std::move(decoded.error()));
        }
        if (how_.keep != nullptr && !how_.keep(*decoded)) {
            return {};
        }
        if (decoded->meta.name.empty()) {
            return fail(Errc::invalid, "expected metadata.name, found none");
        }
        put(std::move(*decoded), draft);
        return {};
    }

    void remove(const kube::ObjectIdentity& identity) override {
        const auto found = find({identity.space, identity.name});
        if (found == index_.end() || objects_[found->second].meta.uid != identity.uid) {
            return;
        }
        const auto position = found->second;
        index_.erase(found);
        if (position + 1 < objects_.size()) {
            find(object_name(objects_.back().meta))->second = position;
            objects_[position] = std::move(objects_.back());
        }
        objects_.pop_back();
    }

    void copy_to(DumpDraft& draft) const override {
        DecodedAs copy(how_);
        copy.objects_ = objects_;
        copy.move_to(draft);
    }

    /// Sorts in place, because a second copy would double the peak memory of a large dump.
    void move_to(DumpDraft& draft) override {
        index_ = Index{};
        std::vector<const kube::ObjectMeta*> names;
        names.reserve(objects_.size());
        for (const auto& each : objects_) {
            names.push_back(&each.meta);
        }
        auto places = places_by_name(names);
        for (std::size_t i = 0; i < places.size(); ++i) {
            while (places[i] != i) {
                std::swap(objects_[i], objects_[places[i]]);
                std::swap(places[i], places[places[i]]);
            }
        }
        how_.target(draft) = std::move(objects_);
    }

private:
    /// Positions in `objects_`, by the hash of the name.
    using Index = std::unordered_multimap<std::size_t, std::size_t>;

    [[nodiscard]] Index::iterator find(const ObjectName& name) {
        for (auto [each, end] = index_.equal_range(hash_of(name)); each != end; ++each) {
            if (object_name(objects_[each->second].meta) == name) {
                return each;
            }
        }
        return index_.end();
    }

    void put(Object object, DumpDraft& draft) {
        const auto found = find(object_name(object.meta));
        if (found == index_.end()) {
            index_.emplace(hash_of(object_name(object.meta)), objects_.size());
            objects_.push_back(std::move(object));
            return;
        }
        auto& known = objects_[found->second];
        const auto& before = known.meta;
        if (object.meta.uid != before.uid && !object.meta.uid.empty() && !before.uid.empty()) {
            remark_on_twins(before, draft);
        }
        if (kube::compare_versions(object.meta.version, before.version) !=
            kube::VersionOrder::older) {
            known = std::move(object);
        }
    }

    Decoding<Object> how_;
    std::vector<Object> objects_;
    Index index_;
};

}  // namespace scout::cluster
