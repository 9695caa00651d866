// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cluster/source/byte_source.h"

namespace scout::cluster {

/// How many of its first bytes is_archive() needs.
inline constexpr std::size_t archive_head_bytes = 512;

/// Whether these are the first bytes of a zip or tar archive, or of xz, zstd or bzip2 data.
[[nodiscard]] bool is_archive(std::string_view head);

/// The name of a known archive or compression format that cannot be read; otherwise empty.
[[nodiscard]] std::string_view unsupported_format(std::string_view head);

struct ArchiveEntry {
    std::string name;
    bool is_file = false;             ///< false for folders, links and devices
    bool is_whole = false;            ///< a single compressed file, which has no name of its own
    std::optional<std::size_t> size;  ///< unpacked; some zip files state it only after the data
    ByteSource data;                  ///< need not be read
};

/// Visits the entries in one pass and in memory. Loads libarchive on first use.
/// Errors: those of `visit`, which end the reading; invalid (damaged); unavailable (no libarchive).
[[nodiscard]] Status read_archive(const ByteSource& source,
                                  const std::function<Status(ArchiveEntry)>& visit);

}  // namespace scout::cluster
