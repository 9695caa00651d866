// SPDX-License-Identifier: Apache-2.0
#include "doctor/report.h"

namespace scout::doctor {

std::string_view to_string(Severity severity) noexcept {
    switch (severity) {
        case Severity::error:
            return "error";
        case Severity::warning:
            return "warning";
        case Severity::ok:
            return "ok";
        case Severity::unknown:
            break;
    }
    return "unknown";
}

}  // namespace scout::doctor
