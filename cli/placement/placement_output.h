// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <boost/json/fwd.hpp>

#include "cli/output/style.h"
#include "migration/placement/comparison.h"
#include "migration/placement/notes.h"

/// Output that `where`, `why-not`, `drain-plan` and `migrate` share.
namespace scout::cli {

/// Explains why KubeVirt's choice of a node can end in a failed migration.
inline constexpr std::string_view libvirt_will_refuse =
    "KubeVirt would start the migration, but libvirt will refuse the VM";

/// The same, with the cause if all such nodes of the placement lack CPU features.
[[nodiscard]] std::string_view gap_explanation(const migration::Placement& placement);

[[nodiscard]] boost::json::value placement_json(const migration::Placement& placement);

/// Adds "notes" and "noteCodes".
void add_json_notes(boost::json::object& answer, const std::vector<std::string>& notes,
                    const migration::NoteKinds& kinds);

/// Replaces the verdict if `style.uncertain`. `question` is, for example, "whether x can migrate".
[[nodiscard]] std::string incomplete_headline(std::string_view question, const TableStyle& style);

/// The warning under a positive verdict that stands although the input has gaps; otherwise empty.
[[nodiscard]] std::string incomplete_warning(bool positive, const TableStyle& style);

/// The notes that could change the answer, or all notes with -o wide. `may_start` says that
/// KubeVirt may accept some node.
[[nodiscard]] std::string relevant_notes(const std::vector<std::string>& notes,
                                         const migration::NoteKinds& kinds, bool may_start,
                                         const TableStyle& style);

/// The relevant notes, and what the comparison of CPUs rests on.
[[nodiscard]] std::string placement_notes(const migration::Placement& placement,
                                          const TableStyle& style);

/// The reasons, without those that only repeat an earlier reason of the other layer.
[[nodiscard]] std::vector<migration::Reason> distinct_reasons(
    const migration::Comparison& comparison);

}  // namespace scout::cli
