// SPDX-License-Identifier: Apache-2.0
#include "cluster/model/kubevirt_version.h"

#include <charconv>

namespace scout::cluster {

std::optional<unsigned> minor_version(std::string_view version) {
    unsigned minor = 0;
    const bool read =
        version.starts_with("v1.") &&
        std::from_chars(version.data() + 3, version.data() + version.size(), minor).ec ==
            std::errc{};
    return read || version.starts_with("v0.") ? std::optional{minor} : std::nullopt;
}

}  // namespace scout::cluster
