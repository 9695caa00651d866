// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/byte_source.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <map>
#include <memory>
#include <mutex>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "base/os/unique_fd.h"
#include "kube/json/padded_text.h"

namespace scout::cluster {
namespace {

constexpr std::size_t chunk_bytes = std::size_t{64} << 10U;
using Chunk = std::array<char, chunk_bytes>;

tl::unexpected<Error> errno_fault() {
    const int number = errno;
    return fail(number == ENOENT ? Errc::not_found : Errc::unavailable,
                std::generic_category().message(number));
}

void wait_for_input(int descriptor, int milliseconds) {
    pollfd wanted{.fd = descriptor, .events = POLLIN, .revents = 0};
    ::poll(&wanted, 1, milliseconds);
}

ByteSource descriptor_source(UniqueFd descriptor) {
    struct State {
        UniqueFd descriptor;
        Chunk chunk;
    };
    auto state = std::make_shared<State>();
    state->descriptor = std::move(descriptor);
    return [state]() -> Result<std::string_view> {
        for (;;) {
            const auto size = ::read(state->descriptor.get(), state->chunk.data(), chunk_bytes);
            if (size >= 0) {
                return std::string_view{state->chunk.data(), static_cast<std::size_t>(size)};
            }
            if (errno != EAGAIN && errno != EINTR) {
                return errno_fault();
            }
            wait_for_input(state->descriptor.get(), -1);
        }
    };
}

class Gunzip {
public:
    explicit Gunzip(const ByteSource& packed) : packed_(packed) {
        constexpr int gzip_only = 16;
        static_cast<void>(inflateInit2(&stream_, MAX_WBITS + gzip_only));  // else inflate() fails
    }
    ~Gunzip() { ::inflateEnd(&stream_); }
    Gunzip(const Gunzip&) = delete;
    Gunzip& operator=(const Gunzip&) = delete;
    Gunzip(Gunzip&&) = delete;
    Gunzip& operator=(Gunzip&&) = delete;

    Result<std::string_view> next() {
        stream_.next_out = reinterpret_cast<Bytef*>(chunk_.data());
        stream_.avail_out = chunk_bytes;
        while (stream_.avail_out == chunk_bytes) {
            if (stream_.avail_in == 0) {
                auto more = packed_();
                if (!more) {
                    return more;
                }
                // zlib does not write to its input.
                stream_.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(more->data()));
                stream_.avail_in = static_cast<uInt>(more->size());
            }
            // Another member may follow. As in gzip, anything else after the end is ignored.
            if (ended_ && (stream_.avail_in == 0 || *stream_.next_in != 0x1F)) {
                break;
            }
            if (ended_) {
                ::inflateReset(&stream_);
            }
            const int code = ::inflate(&stream_, Z_NO_FLUSH);
            ended_ = code == Z_STREAM_END;
            if (code != Z_OK && !ended_) {
                const char* why = stream_.msg == nullptr ? "unexpected end of data" : stream_.msg;
                return fail(Errc::invalid, std::string{"damaged: "} + why);
            }
        }
        return std::string_view{chunk_.data(), chunk_bytes - stream_.avail_out};
    }

private:
    const ByteSource& packed_;
    z_stream stream_{};
    Chunk chunk_{};
    bool ended_ = false;
};

/// Page faults take a good part of the time for a large file. Failure is harmless.
void prefer_huge_pages(std::string& bytes) {
    constexpr std::size_t huge_page = std::size_t{2} << 20U;
    void* begin = bytes.data();
    auto size = bytes.capacity();
    if (std::align(huge_page, huge_page, begin, size) != nullptr) {
        ::madvise(begin, size - size % huge_page, MADV_HUGEPAGE);
    }
}

bool is_standard_input(const std::filesystem::path& path) {
    return path == "-" || path == "/dev/stdin";
}

Result<std::string> read_pipe(const std::filesystem::path& path, std::size_t limit) {
    // Not blocking, so that a FIFO that gets no writer ends in an error.
    UniqueFd descriptor{is_standard_input(path)
                            ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                            : ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    if (!descriptor) {
        return errno_fault();
    }
    constexpr int writer_wait_ms = 2000;
    wait_for_input(descriptor.get(), writer_wait_ms);
    auto bytes = read_all_bytes(descriptor_source(std::move(descriptor)), 0, limit);
    if (bytes && bytes->empty()) {
        return fail(Errc::invalid, "expected objects, found no input");
    }
    return bytes;
}

}  // namespace

Result<ByteSource> file_source(const std::filesystem::path& path) {
    UniqueFd descriptor{::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    struct stat info{};
    if (!descriptor || ::fstat(descriptor.get(), &info) != 0) {
        return errno_fault();
    }
    if (!S_ISREG(info.st_mode)) {
        return fail(Errc::invalid, "not a regular file");
    }
    return descriptor_source(std::move(descriptor));
}

ByteSource memory_source(std::string_view bytes) {
    return [bytes]() mutable -> Result<std::string_view> {
        const auto chunk = bytes.substr(0, chunk_bytes);
        bytes.remove_prefix(chunk.size());
        return chunk;
    };
}

ByteSource gunzip_source(const ByteSource& packed) {
    return [gunzip = std::make_shared<Gunzip>(packed)] { return gunzip->next(); };
}

Result<std::string> peek_bytes(ByteSource& source, std::size_t count) {
    std::string taken;
    bool ended = false;
    while (!ended && taken.size() < count) {
        auto chunk = source();
        if (!chunk) {
            return fail(std::move(chunk.error()));
        }
        taken += *chunk;
        ended = chunk->empty();
    }
    auto head = taken.substr(0, count);
    source = [taken = std::move(taken), rest = std::move(source), ended,
              first = true]() mutable -> Result<std::string_view> {
        if (std::exchange(first, false)) {
            return std::string_view{taken};
        }
        return ended ? Result<std::string_view>{} : rest();
    };
    return head;
}

Result<std::string> read_all_bytes(const ByteSource& source, std::size_t expected,
                                   std::size_t limit) {
    std::string bytes;
    bytes.reserve(std::min(expected, limit) + kube::json_padding);
    prefer_huge_pages(bytes);
    for (;;) {
        auto chunk = source();
        if (!chunk) {
            return fail(std::move(chunk.error()));
        }
        if (chunk->empty()) {
            static_cast<void>(kube::PaddedText::of(bytes));
            return bytes;
        }
        if (std::max(expected, bytes.size() + chunk->size()) > limit) {
            return fail(Errc::invalid, "expected at most " + std::to_string(limit) +
                                           " bytes unpacked, found more: split it");
        }
        bytes += *chunk;
    }
}

bool is_pipe_path(const std::filesystem::path& path) {
    std::error_code error;
    return is_standard_input(path) || std::filesystem::is_fifo(path, error);
}

const Result<std::string>& pipe_bytes(const std::filesystem::path& path, std::size_t limit) {
    static std::mutex mutex;
    static std::map<std::string, Result<std::string>> pipes;
    const std::lock_guard lock(mutex);
    const auto name = is_standard_input(path) ? std::string{"-"} : path.string();
    const auto known = pipes.find(name);
    return known != pipes.end() ? known->second
                                : pipes.emplace(name, read_pipe(path, limit)).first->second;
}

}  // namespace scout::cluster
