// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <filesystem>
#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace scout::cluster {

/// Returns the next bytes of a stream, valid until the next call. Empty at the end. Blocking.
using ByteSource = std::function<Result<std::string_view>()>;

/// Errors: not_found; unavailable; invalid (no regular file).
[[nodiscard]] Result<ByteSource> file_source(const std::filesystem::path& path);

/// The bytes must outlive the source.
[[nodiscard]] ByteSource memory_source(std::string_view bytes);

/// Unpacks gzip and verifies its checksum. `packed` must outlive the source.
[[nodiscard]] ByteSource gunzip_source(const ByteSource& packed);

/// The first `count` bytes, or all if there are fewer. The source returns them again.
[[nodiscard]] Result<std::string> peek_bytes(ByteSource& source, std::size_t count);

/// All remaining bytes, with room for a PaddedText. `expected` is a hint at their number.
/// Errors: the source's; invalid (over the limit).
[[nodiscard]] Result<std::string> read_all_bytes(const ByteSource& source, std::size_t expected,
                                                 std::size_t limit);

/// Whether the path is "-" (standard input) or names a pipe.
[[nodiscard]] bool is_pipe_path(const std::filesystem::path& path);

/// All that the pipe holds, with room for a PaddedText. A pipe can be read only once, so the result
/// is kept until the process ends. Errors: unavailable; invalid (empty, over the limit).
[[nodiscard]] const Result<std::string>& pipe_bytes(const std::filesystem::path& path,
                                                    std::size_t limit);

}  // namespace scout::cluster
