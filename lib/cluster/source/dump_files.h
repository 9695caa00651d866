// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/source/byte_source.h"
#include "cluster/source/dump.h"
#include "kube/json/padded_text.h"

namespace scout::cluster {

/// One file of a dump. Valid while it is visited.
struct DumpFile {
    std::string place;   ///< "nodes.yaml", "bundle.zip/yamls/nodes.yaml", "standard input"
    bool named = false;  ///< by the user, as opposed to found in a folder or an archive
    Result<kube::PaddedText> text;  ///< unpacked, in UTF-8; or why the file cannot be read
    /// Reports progress: the visitor has got to this offset of the text.
    std::function<void(std::size_t)> reached;
};

/// Further files of folders and archives, such as logs. They are passed on as streams.
struct OtherFiles {
    std::function<bool(std::string_view place)> is_wanted;
    std::function<void(std::string_view place, const ByteSource& bytes)> read;

    [[nodiscard]] bool wants(std::string_view place) const { return is_wanted && is_wanted(place); }
};

/// Visits the files behind these paths, in their order. A path is a file of any name, a folder, an
/// archive, a pipe, or "-" for standard input. Folders and archives are searched at any depth for
/// .yaml, .yml, .json, .zip, .tar and .tgz, each perhaps compressed. Links are
/// followed to files only, and not within archives. Blocking.
/// Errors: not_found and unavailable for a path; invalid (too many files, archives too large).
[[nodiscard]] Status read_dump_files(const std::vector<std::filesystem::path>& paths,
                                     const DumpLimits& limits, const DumpProgress& progress,
                                     const std::function<void(const DumpFile&)>& visit,
                                     const OtherFiles& others = {});

}  // namespace scout::cluster
