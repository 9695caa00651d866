// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

/// kubectl's ways to name and select objects.
namespace scout::cli {

/// The flags -n, -A and -l.
struct Selection {
    std::string ns;
    bool all_namespaces = false;
    std::string selector;
};

using NameSet = std::set<std::string, std::less<>>;

/// Decides which rows a list shows.
struct NameFilter {
    std::string ns;                ///< empty: every namespace
    std::optional<NameSet> names;  ///< the objects that match -l

    /// `name` is NAMESPACE/NAME for a VM, and NAME for a node.
    [[nodiscard]] bool includes(std::string_view name) const;
    [[nodiscard]] bool includes_all() const { return ns.empty() && !names; }
};

/// Removes a leading "node/", "nodes/" or "no/".
[[nodiscard]] std::string node_name(std::string_view text);

/// "; did you mean 'NAME'?", or nothing if no known name is close.
[[nodiscard]] std::string suggestion(std::string_view name, const std::vector<std::string>& known);

/// Whether the text starts with "vm/", "vmi/" or one of their long forms.
[[nodiscard]] bool has_vm_kind(std::string_view text);

/// Turns [KIND/][NAMESPACE/]NAME into NAMESPACE/NAME where the namespace is known. KIND is vm, vmi
/// or one of their long forms.
///
/// `ns` is the value of -n, and `default_ns` is the context's namespace. `exists` says whether the
/// input has an object with a NAMESPACE/NAME. A plain NAME that is not in the default namespace
/// stays bare, so that it finds a VM of that name in any namespace, as in 0.6.0. KIND/NAME never
/// does. Errors: invalid, if the text and -n name different namespaces.
[[nodiscard]] Result<std::string> vm_name(std::string_view text, std::string_view ns,
                                          std::string_view default_ns,
                                          const std::function<bool(std::string_view)>& exists);

}  // namespace scout::cli
