// SPDX-License-Identifier: Apache-2.0
#include "collect/dump_file.h"

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <string>
#include <system_error>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>
#include <zlib.h>

#include "base/os/files.h"
#include "base/os/system_text.h"

namespace scout::collect {
namespace {

tl::unexpected<Error> write_error(const std::filesystem::path& path) {
    const auto reason = system_text(errno);
    return fail(Errc::unavailable, fmt::format("failed to write {}: {}", path.string(), reason));
}

}  // namespace

Result<DumpFile> DumpFile::open(const std::filesystem::path& path) {
    std::error_code error;
    auto target = path;
    if (const auto status = std::filesystem::status(path, error); std::filesystem::exists(status)) {
        // Replace the target of a symbolic link, and never a device.
        target = std::filesystem::canonical(path, error);
        if (error || !std::filesystem::is_regular_file(status)) {
            return fail(Errc::invalid,
                        path.string() + " is not a regular file; use -o - to write to stdout");
        }
    }
    auto name = target.string() + ".new-XXXXXX";
    UniqueFd spool{::mkostemp(name.data(), O_CLOEXEC)};
    if (!spool || ::unlink(name.c_str()) != 0) {
        return write_error(path);
    }
    // Mode T writes without compression.
    Stream stream(::gzdopen(::fcntl(spool.get(), F_DUPFD_CLOEXEC, 0),
                            path.extension() == ".gz" ? "wb" : "wbT"),
                  &::gzclose);
    if (!stream) {
        return write_error(path);
    }
    return DumpFile(std::move(target), std::move(spool), std::move(stream));
}

Status DumpFile::write(std::string_view text) {
    if (::gzfwrite(text.data(), 1, text.size(), stream_.get()) != text.size()) {
        return write_error(path_);
    }
    return {};
}

Status DumpFile::commit() {
    if (::gzclose(stream_.release()) != Z_OK) {
        return write_error(path_);
    }
    const auto size = static_cast<std::size_t>(::lseek(spool_.get(), 0, SEEK_END));
    void* bytes = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, spool_.get(), 0);
    if (bytes == MAP_FAILED) {
        return write_error(path_);
    }
    auto written = write_file_atomically(path_, {static_cast<const char*>(bytes), size});
    ::munmap(bytes, size);
    return written;
}

}  // namespace scout::collect
