// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "cluster/model/guard_objects.h"
#include "migration/remedy/remedy.h"

/// Reads and applies patches.
namespace scout::cluster::guarding {

/// One field that a patch changes. A list counts as one field.
struct Edit {
    std::string path;          ///< a JSON pointer
    boost::json::value value;  ///< null removes the field
    bool inserts = false;      ///< into a list
};

struct Edits {
    std::vector<Edit> list = {};
    bool is_readable = true;

    /// The first edit of a field of this name, or below it, in whatever object. May be null.
    [[nodiscard]] const Edit* find(std::string_view field) const;
};

[[nodiscard]] Edits edits_of(const migration::remedy::Patch& patch);

/// Creates the missing parents.
void apply_edit(const Edit& edit, boost::json::value& root);

/// `excerpt` may be null.
[[nodiscard]] boost::json::value tree_of(const Excerpt* excerpt);

/// Whether `path` is `parent` or lies below it.
[[nodiscard]] bool is_within(std::string_view path, std::string_view parent);

}  // namespace scout::cluster::guarding
