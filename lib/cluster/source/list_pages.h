// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace scout::cluster {

/// One response to a list request. A whole list is a last page.
struct ListPage {
    std::string place;
    std::string kind;     ///< of its items; empty for a `List`
    std::string version;  ///< metadata.resourceVersion, which all pages of a list share
    std::int64_t items = 0;
    bool is_last = false;                   ///< it has no continue token
    std::optional<std::int64_t> remaining;  ///< metadata.remainingItemCount
};

/// The pages whose next page is absent. Only remainingItemCount shows that no page lies between two
/// others, so a page without it has no next page. Nothing in a page shows whether it is the first.
[[nodiscard]] std::vector<ListPage> pages_without_next(const std::vector<ListPage>& pages);

}  // namespace scout::cluster
