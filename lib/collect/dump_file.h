// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>
#include <string_view>
#include <utility>

#include "base/os/unique_fd.h"
#include "base/result.h"

struct gzFile_s;  // NOLINT(readability-identifier-naming): zlib's own

namespace scout::collect {

/// A file that is written in pieces and appears only at commit(), with mode 0600. The pieces go to
/// an unnamed file, so an interrupted run leaves nothing behind. A name ending in .gz compresses.
class DumpFile {
public:
    /// Errors: invalid (the path exists and is not a regular file), unavailable.
    [[nodiscard]] static Result<DumpFile> open(const std::filesystem::path& path);

    [[nodiscard]] Status write(std::string_view text);
    /// Replaces the file in one step. Call it once.
    [[nodiscard]] Status commit();

private:
    using Stream = std::unique_ptr<gzFile_s, int (*)(gzFile_s*)>;

    DumpFile(std::filesystem::path path, UniqueFd spool, Stream stream)
        : path_(std::move(path)), spool_(std::move(spool)), stream_(std::move(stream)) {}

    std::filesystem::path path_;
    UniqueFd spool_;
    Stream stream_;
};

}  // namespace scout::collect
