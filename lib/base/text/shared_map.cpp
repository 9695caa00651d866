// SPDX-License-Identifier: Apache-2.0
#include "base/text/shared_map.h"

#include <algorithm>
#include <iterator>

namespace scout {
namespace {

using Entry = SharedMap::Entry;

bool lower(const Entry& a, const Entry& b) {
    return a.first.view() < b.first.view();
}

const Entry* first_from(const SharedMap& map, std::string_view key) noexcept {
    return std::partition_point(map.begin(), map.end(),
                                [key](const Entry& entry) { return entry.first.view() < key; });
}

}  // namespace

SharedMap::SharedMap(std::vector<Entry> entries) {
    if (entries.empty()) {
        return;
    }
    // API servers write maps sorted: usually there is nothing to do.
    if (!std::is_sorted(entries.begin(), entries.end(), lower)) {
        std::stable_sort(entries.begin(), entries.end(), lower);
    }
    std::size_t kept = 0;
    for (auto& entry : entries) {
        const bool again = kept > 0 && entries[kept - 1].first == entry.first;
        auto& place = entries[again ? kept - 1 : kept++];
        if (&place != &entry) {
            place = std::move(entry);
        }
    }
    entries.resize(kept);
    entries.shrink_to_fit();
    entries_ = std::make_shared<const std::vector<Entry>>(std::move(entries));
}

SharedMap::SharedMap(const std::map<std::string, std::string, std::less<>>& entries)
    : SharedMap(std::vector<Entry>(entries.begin(), entries.end())) {}

SharedMap::SharedMap(std::initializer_list<std::pair<std::string_view, std::string_view>> entries)
    : SharedMap(std::vector<Entry>(entries.begin(), entries.end())) {}

std::optional<std::string_view> SharedMap::find(std::string_view key) const noexcept {
    const auto* const found = first_from(*this, key);
    if (found == end() || found->first != key) {
        return std::nullopt;
    }
    return found->second.view();
}

std::span<const Entry> SharedMap::with_prefix(std::string_view prefix) const noexcept {
    const auto* const first = first_from(*this, prefix);
    return {first, std::partition_point(first, end(), [prefix](const Entry& entry) {
                return entry.first.view().starts_with(prefix);
            })};
}

SharedMap SharedMap::with(const SharedMap& more) const {
    std::vector<Entry> entries;
    entries.reserve(size() + more.size());
    std::set_union(more.begin(), more.end(), begin(), end(), std::back_inserter(entries), lower);
    return SharedMap{std::move(entries)};
}

SharedMap SharedMap::without(std::string_view key) const {
    std::vector<Entry> entries(begin(), end());
    std::erase_if(entries, [key](const Entry& entry) { return entry.first == key; });
    return SharedMap{std::move(entries)};
}

bool SharedMap::operator==(const SharedMap& other) const noexcept {
    return entries_ == other.entries_ || std::equal(begin(), end(), other.begin(), other.end());
}

}  // namespace scout
