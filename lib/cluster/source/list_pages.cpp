// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/list_pages.h"

#include <cstdint>
#include <set>
#include <string_view>
#include <tuple>
#include <vector>

namespace scout::cluster {

std::vector<ListPage> pages_without_next(const std::vector<ListPage>& pages) {
    // For each page, the remainingItemCount that the page before it has.
    std::set<std::tuple<std::string_view, std::string_view, std::int64_t>> starts;
    constexpr std::int64_t most_items = std::int64_t{1} << 40U;
    for (const auto& page : pages) {
        const auto after = page.remaining.value_or(page.is_last ? 0 : -1);
        const bool is_plausible = page.is_last ? after == 0 : after > 0 && after < most_items;
        if (is_plausible && page.items > 0 && !page.kind.empty() && !page.version.empty()) {
            starts.emplace(page.kind, page.version, page.items + after);
        }
    }
    std::vector<ListPage> out;
    for (const auto& page : pages) {
        if (!page.is_last &&
            !starts.contains({page.kind, page.version, page.remaining.value_or(0)})) {
            out.push_back(page);
        }
    }
    return out;
}

}  // namespace scout::cluster
