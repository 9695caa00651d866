// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/enum.hpp>
#include <boost/describe/enum_to_string.hpp>

#include "cluster/model/disk_move_record.h"

/// The input and the result of one VM's disk move.
namespace scout::drain::disks {

namespace stored = cluster::disk_move;
using stored::Disk;
using stored::Phase;
using stored::Record;
using stored::Side;

/// If the VM has a record, that move is continued. Claims are created only from the manifests
/// here, never from those of the record.
struct Request {
    std::string vm;                ///< NAMESPACE/NAME
    std::vector<Disk> disks = {};  ///< from `volume` to `manifest`; none begins no move
    std::string target = {};       ///< the node; empty for any
    std::string hostname = {};     ///< its label kubernetes.io/hostname
    std::string drained = {};
    int attempts = 3;                      ///< migrations in this run, including KubeVirt's own
    std::chrono::milliseconds timeout{0};  ///< after which the move goes back; 0 for none
    Side keep = Side::unknown;             ///< the user's choice, if the move is undecided
    std::vector<Disk> replanned = {};      ///< cluster::replan_disks() of an open move
};

enum class End : std::uint8_t {
    moved,
    reverted,
    not_begun,   ///< nothing was changed
    busy,        ///< another process drives the move
    undecided,   ///< the user must choose the claims; the record and Manual stay
    unfinished,  ///< another run must continue; the record and Manual stay
};
BOOST_DESCRIBE_ENUM(End, moved, reverted, not_begun, busy, undecided, unfinished)

[[nodiscard]] inline std::string_view to_string(End end) noexcept {
    return boost::describe::enum_to_string(end, "");
}

struct Summary {
    End end = End::not_begun;
    std::string reason = {};  ///< a code of docs/design/disk-moves.md; empty for a clean move
    std::string text = {};
    std::string node = {};     ///< where the guest runs; empty if it does not
    bool guest_ended = false;  ///< during the move; it may run again
    bool stopped = false;      ///< its owner stopped it
    std::vector<std::string> old_claims = {};
    std::vector<std::string> unused_claims = {};
    std::vector<std::string> data_volumes = {};  ///< the old claims that belong to a DataVolume
};

}  // namespace scout::drain::disks
