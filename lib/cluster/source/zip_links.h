// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/source/byte_source.h"
#include "cluster/source/dump_archive.h"

namespace scout::cluster {

/// Finds the symbolic links of a zip file that is read in one pass. A link is stored as a file that
/// holds its target, and only the central directory at the end tells the two apart. Entries that
/// could be links are therefore visited last.
class ZipLinks {
public:
    using Visit = std::function<Status(ArchiveEntry)>;

    /// Both arguments must outlive the object.
    ZipLinks(const ByteSource& zip, const Visit& visit) : zip_(zip), visit_(visit) {}

    /// The next bytes of the zip file. The unpacker must read them from here.
    [[nodiscard]] Result<std::string_view> next_bytes();
    /// Visits the entry, or keeps it for finish().
    [[nodiscard]] Status add(ArchiveEntry entry);
    /// Call this after the last entry. It reads the directory and visits the kept entries.
    [[nodiscard]] Status finish();

private:
    struct Kept {
        std::string name;
        std::string content;
    };

    const ByteSource& zip_;
    const Visit& visit_;
    std::string recent_;  ///< the last bytes that were read; the directory starts in them
    std::vector<Kept> kept_;
};

}  // namespace scout::cluster
