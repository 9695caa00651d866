// SPDX-License-Identifier: Apache-2.0
#include "cli/backend/cluster_access.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "cli/output/text.h"
#include "kube/config/find_access.h"

namespace scout::cli {
namespace {

/// Milliseconds of a Go duration, such as "1m30s".
std::optional<double> go_duration(std::string_view text) {
    using Unit = std::pair<std::string_view, double>;
    constexpr std::array<Unit, 7> units{
        {{"ns", 1e-6}, {"us", 1e-3}, {"µs", 1e-3}, {"ms", 1}, {"s", 1e3}, {"m", 6e4}, {"h", 36e5}}};
    double total = 0;
    while (!text.empty()) {
        const auto digits = text.substr(0, text.find_first_not_of("0123456789."));
        double count = 0;
        const auto* last = digits.data() + digits.size();
        const auto [end, error] = std::from_chars(digits.data(), last, count);
        text.remove_prefix(digits.size());
        const auto name = text.substr(0, text.find_first_of("0123456789."));
        text.remove_prefix(name.size());
        const auto* unit = std::ranges::find(units, name, &Unit::first);
        if (error != std::errc{} || end != last || unit == units.end()) {
            return std::nullopt;
        }
        total += count * unit->second;
    }
    return total;
}

/// As in kubectl, each flag replaces the kubeconfig's value of the same meaning.
void impersonate(const AccessRequest& request, kube::ClusterAccess& access) {
    const auto replace = [&access](const char* header, const std::vector<std::string>& values) {
        std::erase_if(access.impersonation,
                      [header](const auto& each) { return each.first == header; });
        for (const auto& value : values) {
            access.impersonation.emplace_back(header, value);
        }
    };
    if (!request.as_user.empty()) {
        replace("Impersonate-User", {request.as_user});
    }
    if (!request.as_groups.empty()) {
        replace("Impersonate-Group", request.as_groups);
    }
}

}  // namespace

Result<std::optional<std::chrono::milliseconds>> parse_request_timeout(std::string_view text) {
    constexpr double max_ms = 24 * 36e5;
    const bool seconds = !text.empty() && text.find_first_not_of("0123456789") == std::string::npos;
    const auto ms = go_duration(std::string{text} + (seconds ? "s" : ""));
    if (!ms) {
        return fail(Errc::invalid, fmt::format("--request-timeout must be a duration such as 30s "
                                               "or 2m, or 0 for the default, found '{}'",
                                               shown(text)));
    }
    if (*ms <= 0) {
        return std::nullopt;
    }
    return std::chrono::milliseconds{std::lround(std::clamp(*ms, 1.0, max_ms))};
}

Status check_access_flags(const AccessRequest& request) {
    if (has_controls(request.as_user) || std::ranges::any_of(request.as_groups, has_controls)) {
        return fail(Errc::invalid, "--as and --as-group must not contain control characters");
    }
    if (!request.as_groups.empty() && request.as_user.empty()) {
        return fail(Errc::invalid, "--as-group requires --as");
    }
    return parse_request_timeout(request.request_timeout).map([](const auto& /*timeout*/) {});
}

Result<kube::ClusterAccess> find_access(const AccessRequest& request) {
    if (auto checked = check_access_flags(request); !checked) {
        return fail(std::move(checked.error()));
    }
    auto places = kube::places_of_environment();
    places.kubeconfig.chosen = request.kubeconfig;
    places.options = {.context = request.context, .allow_insecure = request.insecure};
    auto access = kube::find_access(places);
    if (!access) {
        return access;
    }
    if (auto& exec = access->exec) {
        exec->attended = true;
    }
    impersonate(request, *access);
    access->request_timeout = parse_request_timeout(request.request_timeout).value_or(std::nullopt);
    return access;
}

}  // namespace scout::cli
