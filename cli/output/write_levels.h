// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "cli/output/answers.h"
#include "cli/output/settings.h"
#include "cli/output/style.h"
#include "cli/output/text_sink.h"

namespace scout::cli {

inline constexpr const char* targets_legend =
    "TARGETS: the number of nodes that this node's host-model VMs can migrate to.";
inline constexpr const char* level_legend =
    "LEVEL: TARGETS as a percentage of the other usable nodes.";

/// `matrix` of a cluster. It names pairs of nodes, so it is written while it is made.
void write_levels(const LevelsAnswer& answer, Format format, const TableStyle& style,
                  TextSink& sink);

}  // namespace scout::cli
