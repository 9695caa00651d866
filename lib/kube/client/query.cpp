// SPDX-License-Identifier: Apache-2.0
#include "kube/client/query.h"

#include "base/text/percent.h"

namespace scout::kube {

Query& Query::add(std::string_view name, std::string_view value) {
    if (!value.empty()) {
        text_ += text_.empty() ? '?' : '&';
        text_ += name;
        text_ += '=';
        text_ += percent_encode(value);
    }
    return *this;
}

}  // namespace scout::kube
