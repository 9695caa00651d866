// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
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
    Records records;
    std::vector<NodeHeartbeat> heartbeats;
    std::vector<WebhookConfiguration> webhooks;
    bool all_components = true;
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
};

/// Records that an object was seen with two UIDs.
void remark_on_twins(const kube::ObjectMeta& meta, DumpDraft& draft);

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
        const auto found = known_.find(Name{identity.space, identity.name});
        if (found != known_.end() && found->second.meta.uid == identity.uid) {
            known_.erase(found);
        }
    }

    void move_to(DumpDraft& draft) override {
        auto& target = how_.target(draft);
        target.reserve(known_.size());
        for (auto each = known_.begin(); each != known_.end(); each = known_.erase(each)) {
            target.push_back(std::move(each->second));
        }
    }

private:
    using Name = std::pair<std::string, std::string>;

    void put(Object object, DumpDraft& draft) {
        Name name{object.meta.space.str(), object.meta.name};
        const auto place = known_.lower_bound(name);
        if (place == known_.end() || place->first != name) {
            known_.emplace_hint(place, std::move(name), std::move(object));
            return;
        }
        const auto& before = place->second.meta;
        if (object.meta.uid != before.uid && !object.meta.uid.empty() && !before.uid.empty()) {
            remark_on_twins(before, draft);
        }
        if (kube::compare_versions(object.meta.version, before.version) !=
            kube::VersionOrder::older) {
            place->second = std::move(object);
        }
    }

    Decoding<Object> how_;
    std::map<Name, Object> known_;
};

}  // namespace scout::cluster
