// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>

#include "base/result.h"
#include "cluster/model/objects.h"
#include "drain/record.h"
#include "drain/settings.h"
#include "drain/timing.h"

/// How far a drain or an upgrade is, and the copy of that which outlives a deleted Node.
namespace scout::drain {

/// A Node's annotation with a Checkpoint. The upgrade's ID completes the key.
inline constexpr std::string_view checkpoint_prefix = "virt-scout.io/upgrade-";

struct RecordCopy {
    std::string node;
    Record record;

    bool operator==(const RecordCopy&) const = default;
};
BOOST_DESCRIBE_STRUCT(RecordCopy, (), (node, record))

/// Member names, in camelCase, are the stored keys. Released versions must be able to read it.
struct Checkpoint {
    std::int64_t version = 1;
    std::int64_t serial = 0;  ///< the copy with the highest one counts
    std::vector<std::string> pending = {};
    std::vector<std::string> done = {};
    std::vector<std::string> others = {};
    std::vector<RecordCopy> records = {};  ///< of nodes that are open or gone
    std::optional<std::vector<std::string>> may_stop = std::nullopt;
    Timings timings = {};

    bool operator==(const Checkpoint&) const = default;
};
BOOST_DESCRIBE_STRUCT(Checkpoint, (),
                      (version, serial, pending, done, others, records, may_stop, timings))

struct Progress {
    std::map<std::string, Record, std::less<>> records;  ///< of each of the run's nodes
    Names others = {};  ///< the cluster's other nodes before the latest command
    std::optional<std::vector<std::string>> may_stop = std::nullopt;  ///< as in Record
    std::int64_t serial = 0;
    Timings timings = {};

    [[nodiscard]] std::vector<std::string> open_nodes() const;
    [[nodiscard]] bool has_begun() const;
};

/// An upgrade that has begun keeps its nodes, whatever `nodes` says. `upgrade` is empty for a plain
/// drain. Errors: invalid for an annotation that cannot be read.
[[nodiscard]] Result<Progress> read_progress(const cluster::Objects& objects,
                                             const std::string& upgrade,
                                             const std::vector<std::string>& nodes);

/// The record as this upgrade continues it. Of another drain it keeps what must be undone, and a
/// failed command.
[[nodiscard]] Record adopt(Record record, const std::string& upgrade);

/// The control-plane Nodes that any upgrade has deleted, and that have no replacement yet.
[[nodiscard]] Names deleted_control_plane(const cluster::Objects& objects);

[[nodiscard]] Checkpoint checkpoint_of(const Progress& progress, const cluster::Objects& objects);
[[nodiscard]] std::string checkpoint_text(const Checkpoint& checkpoint);
/// The checkpoint in which these nodes have not begun. Empty if no progress is left.
[[nodiscard]] std::string without_progress_of(std::string_view checkpoint, const Names& nodes);

}  // namespace scout::drain
