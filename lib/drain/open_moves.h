// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/model/disk_move_record.h"
#include "cluster/model/objects.h"
#include "drain/progress.h"
#include "migration/diagnosis/printed_commands.h"

/// Finds the disk moves that scoutctl has begun and not ended. VMs are named NAMESPACE/NAME.
namespace scout::drain {

using OpenMove = cluster::disk_move::Record;

/// Of a record that cannot be read, only `source` is set.
[[nodiscard]] std::optional<OpenMove> open_move_of(const cluster::Objects& objects,
                                                   std::string_view vm);
[[nodiscard]] std::map<std::string, OpenMove, std::less<>> open_moves(
    const cluster::Objects& objects);

/// Whether a drain of these nodes began the move. A VM's owner can write its record, so the
/// Node's record decides.
[[nodiscard]] bool is_own_move(const Progress& progress, const std::string& vm,
                               const OpenMove& move);

/// A sentence with the command that shows how to end the move.
[[nodiscard]] std::string open_move_advice(const std::string& vm,
                                           const migration::PrintedCommands& commands);

}  // namespace scout::drain
