// SPDX-License-Identifier: Apache-2.0
#include "cli/session/selection.h"

#include <algorithm>
#include <array>
#include <span>

#include <fmt/format.h>

#include "base/text/edit_distance.h"

namespace scout::cli {
namespace {

constexpr std::array<std::string_view, 3> node_kinds{"node", "nodes", "no"};
constexpr std::array<std::string_view, 10> vm_kinds{"vm",
                                                    "vms",
                                                    "vmi",
                                                    "vmis",
                                                    "virtualmachine",
                                                    "virtualmachines",
                                                    "virtualmachine.kubevirt.io",
                                                    "virtualmachineinstance",
                                                    "virtualmachineinstances",
                                                    "virtualmachineinstance.kubevirt.io"};

std::string_view without_kind(std::string_view text, std::span<const std::string_view> kinds) {
    const auto slash = text.find('/');
    const bool has_kind = slash != std::string_view::npos && slash + 1 < text.size() &&
                          std::ranges::find(kinds, text.substr(0, slash)) != kinds.end();
    return has_kind ? text.substr(slash + 1) : text;
}

}  // namespace

bool NameFilter::includes(std::string_view name) const {
    return (ns.empty() || name.starts_with(ns + "/")) && (!names || names->contains(name));
}

std::string node_name(std::string_view text) {
    return std::string{without_kind(text, node_kinds)};
}

std::string suggestion(std::string_view name, const std::vector<std::string>& known) {
    const auto near = nearest(name, known);
    return near.empty() ? std::string{} : fmt::format("; did you mean '{}'?", near);
}

bool has_vm_kind(std::string_view text) {
    return without_kind(text, vm_kinds) != text;
}

Result<std::string> vm_name(std::string_view text, std::string_view ns, std::string_view default_ns,
                            const std::function<bool(std::string_view)>& exists) {
    // A namespace may be called "vm" or "vms".
    const bool names_namespace = std::ranges::count(text, '/') == 1 &&
                                 (ns.empty() || text.starts_with(fmt::format("{}/", ns))) &&
                                 exists(text);
    const auto name = names_namespace ? text : without_kind(text, vm_kinds);
    if (const auto slash = name.find('/'); slash != std::string_view::npos) {
        if (!ns.empty() && name.substr(0, slash) != ns) {
            return fail(Errc::invalid,
                        fmt::format("'{}' does not match -n {}: specify one namespace", text, ns));
        }
        return std::string{name};
    }
    if (!ns.empty()) {
        return fmt::format("{}/{}", ns, name);
    }
    auto in_default = fmt::format("{}/{}", default_ns, name);
    const bool strict = name != text;
    return !default_ns.empty() && (strict || exists(in_default)) ? in_default : std::string{name};
}

}  // namespace scout::cli
