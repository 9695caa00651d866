// SPDX-License-Identifier: Apache-2.0
#include "cli/diagnosis/name_candidates.h"

#include <algorithm>
#include <utility>

#include "cli/backend/cluster_access.h"
#include "cli/session/selection.h"

namespace scout::cli {

std::string preferred_namespace(const Session& session) {
    const auto& input = session.input();
    if (!input.selection.ns.empty() || input.selection.all_namespaces || !session.asks_live()) {
        return input.selection.ns;
    }
    const auto access = find_access(input.access);
    if (!access) {
        return {};
    }
    return access->space.empty() ? "default" : access->space;
}

std::string_view without_pod_kind(std::string_view text) {
    for (const std::string_view kind : {"pod/", "pods/", "po/"}) {
        if (text.starts_with(kind) && text.size() > kind.size()) {
            return text.substr(kind.size());
        }
    }
    return text;
}

Result<std::vector<std::string>> name_candidates(const Session& session, std::string_view text) {
    const auto& ns = session.input().selection.ns;
    auto name = vm_name(without_pod_kind(text), ns, {}, [](std::string_view) { return false; });
    if (!name) {
        return fail(std::move(name.error()));
    }
    std::vector<std::string> names;
    if (ns.empty() && *name != text && std::ranges::count(text, '/') == 1) {
        names.emplace_back(text);
    }
    if (name->find('/') == std::string::npos) {
        if (const auto preferred = preferred_namespace(session); !preferred.empty()) {
            names.push_back(preferred + "/" + *name);
        }
    }
    names.push_back(std::move(*name));
    return names;
}

}  // namespace scout::cli
