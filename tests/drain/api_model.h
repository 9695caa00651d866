// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <deque>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "cluster/source/dump_builder.h"
#include "drain/operations.h"

namespace scout::drain::simulation {

[[nodiscard]] WallTime wall_time(int seconds);

/// Replaces each $ with the next value.
[[nodiscard]] std::string fill(std::string_view text,
                               std::initializer_list<std::string_view> values);
/// For Object::metadata. The owner's UID is its name.
[[nodiscard]] std::string owned_by(const std::string& kind, const std::string& name);

struct Object {
    std::string kind;
    std::string ns;
    std::string name;
    std::string uid;
    std::string metadata;  ///< further JSON members, each after a comma
    std::string body;      ///< JSON members
    std::size_t version = 0;
    bool is_deleted = false;

    [[nodiscard]] std::string json() const;
};

/// The API server's objects, and the history of their changes.
class Store {
public:
    void put(Object object);
    /// `key` is KIND/NAME.
    void remove(const std::string& key);
    /// Also deletes the objects that are not among these.
    void replace(std::vector<Object> objects);
    [[nodiscard]] const Object* find(const std::string& kind, const std::string& name) const;
    [[nodiscard]] std::vector<const Object*> list(const std::string& kind) const;
    [[nodiscard]] const std::deque<Object>& history() const { return history_; }

private:
    std::deque<Object> history_;
    std::map<std::string, const Object*> present_;
};

/// One client's lists and watches. The product's decoders read each object.
class Cache {
public:
    explicit Cache(const Store& store, bool moves_disks = false);

    /// Applies the changes that have arrived. Those of the `silent` kind arrive later.
    [[nodiscard]] Observation observe(int now, const std::string& silent = {});

private:
    void apply(const Object& object);

    const Store* store_;
    cluster::DumpBuilder builder_;
    std::size_t position_;
    std::vector<const Object*> undelivered_;
    std::shared_ptr<cluster::Dump> dump_;
};

[[nodiscard]] kube::Node decoded_node(const Object& object);

}  // namespace scout::drain::simulation
