// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "base/clock.h"
#include "kube/client/resource.h"
#include "simulation/scheduler.h"

namespace scout::simulation {

enum class ApiKind : std::uint8_t {
    nodes,
    namespaces,
    pods,
    events,  ///< stored in the form of core/v1
    leases,
    cluster_roles,
    mutating_webhooks,
    vmis,
    migrations,
    kubevirts,
    policies,
    plugins,
    configs,
    cpu_profiles,
};
inline constexpr std::size_t api_kind_count = static_cast<std::size_t>(ApiKind::cpu_profiles) + 1;

[[nodiscard]] const kube::Resource& resource_of(ApiKind kind);

using JsonKeys = std::initializer_list<std::string_view>;

/// Null if a key is missing.
[[nodiscard]] const boost::json::value* value_at(const boost::json::object& object, JsonKeys keys);
/// Empty if there is no string.
[[nodiscard]] std::string_view string_at(const boost::json::object& object, JsonKeys keys);
/// Creates the objects that are missing.
boost::json::object& object_at(boost::json::object& object, JsonKeys keys);

/// One immutable revision of an object.
struct ApiObject {
    std::string ns;
    std::string name;
    std::string uid;
    std::uint64_t version = 0;
    bool deleting = false;  ///< it has a deletionTimestamp
    boost::json::object json;
    mutable std::string cached_text;

    /// Serialised on first use.
    [[nodiscard]] const std::string& text() const;
};
using ApiObjectPtr = std::shared_ptr<const ApiObject>;

struct ApiChange {
    ApiKind kind = ApiKind::nodes;
    ApiObjectPtr before;  ///< null for a new object
    ApiObjectPtr object;  ///< the new revision, or the last state of a removed object
    bool removed = false;
};

using ApiEdit = std::function<void(boost::json::object&)>;

/// The simulated cluster's etcd. Its writes are immediate, and bypass admission and faults.
class ApiStore {
public:
    using Objects = std::map<std::string, ApiObjectPtr, std::less<>>;  ///< by "namespace/name"
    using Observer = std::function<void(const ApiChange&)>;

    /// The seed chooses the names and UIDs.
    ApiStore(const Clock& clock, std::uint64_t seed) : clock_(clock), random_(seed) {}

    /// Null if there is none.
    [[nodiscard]] ApiObjectPtr get(ApiKind kind, std::string_view ns, std::string_view name) const;
    [[nodiscard]] const Objects& all(ApiKind kind) const;

    /// Fills in apiVersion, kind, resourceVersion and generation and, if they are missing, name
    /// (from generateName), uid and creationTimestamp. Null if the name is taken.
    ApiObjectPtr create(ApiKind kind, boost::json::object object);
    /// Null if there is no such object. An edit that changes nothing makes no revision. A deleted
    /// object disappears with its last finalizer, unless it still has a grace period.
    ApiObjectPtr update(ApiKind kind, std::string_view ns, std::string_view name,
                        const ApiEdit& edit);
    /// Like update(). `current` must be the latest revision.
    ApiObjectPtr replace(ApiKind kind, ApiObjectPtr current, boost::json::object object);
    /// A scheduled, unfinished pod stays until it is deleted again with a period of 0, and any
    /// object stays for its finalizers. Dependents are not collected. Null if there is none.
    ApiObjectPtr remove(ApiKind kind, std::string_view ns, std::string_view name,
                        std::optional<std::int64_t> grace_seconds = {});

    /// Observers get every change in order, before the outermost write returns. They may write.
    void observe(Observer observer);

    [[nodiscard]] std::uint64_t version() const noexcept { return version_; }
    /// Every change so far, oldest first.
    [[nodiscard]] const std::vector<ApiChange>& history() const noexcept { return history_; }

private:
    ApiObjectPtr commit(ApiKind kind, ApiObjectPtr before, boost::json::object object,
                        bool removed);

    const Clock& clock_;
    Random random_;
    std::array<Objects, api_kind_count> objects_;
    std::vector<ApiChange> history_;
    std::vector<Observer> observers_;
    std::size_t observed_ = 0;  ///< the number of changes that all observers have seen
    std::uint64_t version_ = 100;
};

}  // namespace scout::simulation
