// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"

namespace scout::cli {

struct PageSource {
    std::string data;                             ///< the first result of page_data()
    std::function<Result<std::string>()> gather;  ///< reads the cluster again; blocking
};

/// Serves the page on 127.0.0.1 until the process ends. Port 0 picks a free one. `announce` gets
/// the URL with its token, and returns false to stop. Errors: the port cannot be opened.
[[nodiscard]] Status serve_page(std::uint16_t port, PageSource source,
                                const std::function<bool(const std::string&)>& announce);

}  // namespace scout::cli
