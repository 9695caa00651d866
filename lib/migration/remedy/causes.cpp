// SPDX-License-Identifier: Apache-2.0
#include "migration/remedy/causes.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <utility>

namespace scout::migration::remedy {
namespace {

/// In the order of Situation.
constexpr std::array table_parts{&start_causes, &migration_causes, &end_causes, &drain_causes};

/// For the text between brackets.
std::string fill_choice(std::string_view choice, const Names& names) {
    const auto bar = std::min(choice.find('|'), choice.size());
    const std::array<std::pair<std::string_view, std::string_view>, 3> fields{
        {{"{name}", names.name}, {"{node}", names.node}, {"{ns}", names.ns}}};
    for (const auto& [field, value] : fields) {
        if (const auto at = choice.find(field); at < bar && !value.empty()) {
            return std::string{choice.substr(0, bar)}.replace(at, field.size(), value);
        }
    }
    return std::string{choice.substr(std::min(bar + 1, choice.size()))};
}

}  // namespace

const Cause* cause_row(Situation situation, std::string_view key) {
    const auto rows = table_parts.at(static_cast<std::size_t>(situation))();
    const auto found = std::ranges::find(rows, key, &Cause::key);
    return found == rows.end() ? nullptr : &*found;
}

std::vector<std::string> cause_keys() {
    std::set<std::string> keys;
    for (const auto part : table_parts) {
        for (const auto& row : part()) {
            keys.emplace(row.name());
        }
    }
    for (const auto& row : start_causes()) {
        keys.insert(disk_cause(row.name()));
    }
    return {keys.begin(), keys.end()};
}

std::string disk_cause(std::string_view name) {
    return (name.starts_with("disk-") ? "" : "disk-") + std::string{name};
}

std::string_view cause_of_obstacle(std::string_view name) {
    const auto known_causes = drain_causes();
    const auto found = std::ranges::find(known_causes, name, &Cause::kubevirt_reason);
    if (found != known_causes.end()) {
        return found->key;
    }
    // KubeVirt's reasons are in CamelCase, and our codes in lower case.
    const bool is_code = std::ranges::none_of(name, [](char c) { return c >= 'A' && c <= 'Z'; });
    return is_code ? name : "not-migratable";
}

std::string_view cause_of_refusal(ReasonCode code) {
    using enum ReasonCode;
    switch (code) {
        case model:
        case feature:
        case not_reported:
            return "cpu";
        case stale_selector:
            return "stale-selector";
        case virt_type:
        case arch:
        case vendor:
        case machine_type:
        case tsc:
        case tsc_label:
            return "platform";
        case selector:
        case node_affinity:
            return "selector";
        case taint:
            return "taint";
        case pod_affinity:
        case pod_anti_affinity:
        case topology_spread:
            return "pod-affinity";
        case volume:
            return "volume";
        case resources:
        case host_port:
            return "capacity";
        case not_migratable:
            return "not-migratable";
        default:
            return "unavailable";
    }
}

std::string fill(std::string_view text, const Names& names) {
    std::string out;
    for (auto close = text.find(']'); close != std::string_view::npos; close = text.find(']')) {
        const auto open = text.rfind('[', close);
        out += text.substr(0, open);
        out += fill_choice(text.substr(open + 1, close - open - 1), names);
        text.remove_prefix(close + 1);
    }
    return out.append(text);
}

Remedy remedy_of(const Cause& cause, const std::string& vm, std::string text) {
    Remedy out{.text = std::move(text), .if_refused = std::string{cause.without_restart}};
    if (cause.restarts) {
        out.actions = change_and_restart(vm);
    } else if (cause.is_own) {
        out.actions = {Manual{.vm = vm}};
    }
    return out;
}

}  // namespace scout::migration::remedy
