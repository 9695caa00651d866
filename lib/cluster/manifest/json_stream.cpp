// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/json_stream.h"

#include <algorithm>
#include <cstddef>
#include <string>

#include "kube/json/bracket_end.h"

namespace scout::cluster {
namespace {

constexpr std::string_view blanks = " \t\r\n";
constexpr std::size_t most_values = 1'000'000;

}  // namespace

Result<std::vector<std::string_view>> json_stream(std::string_view text) {
    std::vector<std::string_view> values;
    std::size_t at = 0;
    while ((at = text.find_first_not_of(blanks, at)) != std::string_view::npos) {
        if (text.substr(at).starts_with("---")) {
            at += 3;
            continue;
        }
        if (values.size() == most_values) {
            return fail(Errc::invalid, "expected at most " + std::to_string(most_values) +
                                           " consecutive values, found more");
        }
        const auto end = std::min(kube::bracket_end(text, at), text.size());
        values.push_back(text.substr(at, end - at));
        at = end;
    }
    return values;
}

}  // namespace scout::cluster
