// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/diagnosis/why_answers.h"
#include "cli/output/style.h"

namespace scout::cli {

struct WhyHeadline {
    std::string text;
    Tone tone = Tone::bad;
};

/// The first line of `why` for a VM: what became of the guest, and the reason.
[[nodiscard]] WhyHeadline why_headline(const VmWhy& answer);

}  // namespace scout::cli
