// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/result.h"
#include "cluster/model/objects.h"
#include "cluster/source/parts.h"
#include "cluster/source/records.h"

namespace scout::cluster {

/// Why objects are absent from the input of an answer.
enum class Loss : std::uint8_t {
    unreadable,     ///< malformed, or the caller may not list them
    missing,        ///< not in the dump, or not served by the cluster
    unknown_group,  ///< they look like KubeVirt's, but belong to another API group
    none,           ///< a remark only: no object is lost, or the answers account for it
};

/// Something in a dump that could not be used.
struct LeftOut {
    std::string place;  ///< "nodes.yaml: document 2, item 7"
    std::string reason;
    std::string kind = {};  ///< empty if it could be of any kind
    Loss loss = Loss::unreadable;
    bool forbidden = false;  ///< the API server answered the list with 403
};

using KindNames = std::set<std::string, std::less<>>;

struct WebhookConfiguration {
    kube::ObjectMeta meta;
    std::vector<std::string> webhooks;  ///< names
};

/// The objects of a cluster, from files or from its API server.
struct Dump {
    Objects objects;
    std::vector<LeftOut> left_out;
    std::size_t files = 0;  ///< that were read
    /// The time of reading. For files, the latest time in their nodes (heartbeats, taints,
    /// conditions), or `latest` if Part::objects was not read.
    WallTime moment;
    std::size_t other_kinds = 0;  ///< objects of kinds that nothing here asks about
    KindNames kinds = {};         ///< kinds of which the files hold an object or a typed list
    /// The AggregatorStatus object of `scoutctl collect`, as JSON; empty if there is none.
    std::string aggregator_status = {};
    Parts parts = object_parts;  ///< that were read
    Records records = {};
    WallTime latest = {};  ///< the time of reading; for files, the latest time in `records`
    /// The ValidatingWebhookConfigurations, if all of them were read.
    std::optional<std::vector<WebhookConfiguration>> webhooks = {};
    bool partial_pods = false;  ///< the files have the pods of some namespaces only
};

struct DumpLimits {
    std::size_t file_bytes = std::size_t{512} << 20U;  ///< of one file, unpacked
    std::size_t files = 100'000;
    std::size_t archive_bytes = std::size_t{32} << 30U;  ///< of all archives together, unpacked
    std::size_t archive_entries = 1'000'000;             ///< of all archives together
    std::size_t left_out = 1000;  ///< that are kept; the rest is counted in the last one
};

/// Called before each file and while a large one is read: its number from 1, how many there are,
/// and the bytes read so far from all of them. An archive counts as one file.
using DumpProgress = std::function<void(std::size_t file, std::size_t files, std::size_t bytes)>;

/// Reads the files that read_dump_files() finds: in folders, archives and standard input. A file
/// that is named itself may be called anything. Lists and streams of documents are taken apart. An
/// object that is there more than once counts once, as its highest resourceVersion has it. What
/// cannot be used is listed and the rest goes on. Blocking. Errors: not_found and invalid for a
/// path that is named; over the limits.
[[nodiscard]] Result<Dump> read_dump(const std::vector<std::filesystem::path>& paths,
                                     const DumpProgress& progress = {},
                                     const DumpLimits& limits = {}, Parts parts = object_parts);

}  // namespace scout::cluster
