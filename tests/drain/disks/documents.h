// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "tests/drain/api_model.h"

namespace scout::drain::disk_simulation {

/// RFC 7386.
inline void merge_patch(boost::json::value& target, const boost::json::value& patch) {
    if (!patch.is_object()) {
        target = patch;
        return;
    }
    auto& members = target.is_object() ? target.as_object() : target.emplace_object();
    for (const auto& each : patch.as_object()) {
        if (each.value().is_null()) {
            members.erase(each.key());
        } else {
            merge_patch(members[each.key()], each.value());
        }
    }
}

/// The stored form of a client's metadata and spec. The UID is the name.
inline simulation::Object stored_form(const std::string& kind, const boost::json::value& document) {
    const std::string name{document.at("metadata").at("name").as_string()};
    simulation::Object out{
        kind, "prod", name, name, "", R"("spec":)" + boost::json::serialize(document.at("spec"))};
    for (const char* key : {"labels", "annotations", "ownerReferences"}) {
        if (const auto* found = document.at("metadata").as_object().if_contains(key)) {
            out.metadata += simulation::fill(R"(,"$":$)", {key, boost::json::serialize(*found)});
        }
    }
    return out;
}

/// Adds an item to the inside of a JSON array or object.
inline void append(std::string& items, const std::string& item) {
    items.append(items.empty() ? "" : ",").append(item);
}

}  // namespace scout::drain::disk_simulation
