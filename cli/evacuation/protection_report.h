// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "cli/output/answers.h"
#include "cli/output/style.h"
#include "cluster/advice/adviser.h"

namespace scout::cli {

/// What the text of `protection` needs besides the answer.
struct ProtectionContext {
    std::string scope;       ///< the filters, such as " in namespace shop"
    std::string none_found;  ///< the sentence for an empty list
    bool not_installed = false;
    const cluster::Adviser* adviser = nullptr;
};

/// The verdict, then the VMs grouped by reason. With -o wide also a table of every VM; with
/// --no-headers only the rows of that table.
[[nodiscard]] std::string protection_report(const ProtectionListing& answer,
                                            const ProtectionContext& context,
                                            const TableStyle& style);

}  // namespace scout::cli
