// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/dump_archive.h"

#include <array>
#include <clocale>
#include <memory>
#include <utility>
#include <vector>

#include <archive.h>
#include <archive_entry.h>
#include <dlfcn.h>
#include <sys/stat.h>

#include "cluster/source/zip_links.h"

namespace scout::cluster {
namespace {

/// libarchive is loaded on demand: with libxml2 and ICU it would slow down every start of scoutctl.
class Libarchive {
    template <class Function>
    Function* find(const char* name) {
        void* const function = handle_ == nullptr ? nullptr : ::dlsym(handle_, name);
        complete_ = complete_ && function != nullptr;
        return reinterpret_cast<Function*>(function);
    }

    // Declared first, because the initialisers below use them.
    void* handle_ = ::dlopen("libarchive.so.13", RTLD_NOW | RTLD_LOCAL);
    bool complete_ = true;

public:
    [[nodiscard]] bool is_complete() const noexcept { return complete_; }

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a member's name
#define SCOUT_ARCHIVE(name) \
    decltype(&::archive_##name) name = find<decltype(::archive_##name)>("archive_" #name)
    // NOLINTEND(bugprone-macro-parentheses)
    SCOUT_ARCHIVE(entry_filetype);
    SCOUT_ARCHIVE(entry_hardlink);
    SCOUT_ARCHIVE(entry_pathname);
    SCOUT_ARCHIVE(entry_size);
    SCOUT_ARCHIVE(entry_size_is_set);
    SCOUT_ARCHIVE(error_string);
    SCOUT_ARCHIVE(filter_bytes);
    SCOUT_ARCHIVE(format);
    SCOUT_ARCHIVE(read_data);
    SCOUT_ARCHIVE(read_free);
    SCOUT_ARCHIVE(read_header_position);
    SCOUT_ARCHIVE(read_new);
    SCOUT_ARCHIVE(read_next_header);
    SCOUT_ARCHIVE(read_open);
    SCOUT_ARCHIVE(read_set_options);
    SCOUT_ARCHIVE(read_support_filter_bzip2);
    SCOUT_ARCHIVE(read_support_filter_xz);
    SCOUT_ARCHIVE(read_support_filter_zstd);
    SCOUT_ARCHIVE(read_support_format_raw);
    SCOUT_ARCHIVE(read_support_format_tar);
    SCOUT_ARCHIVE(read_support_format_zip_streamable);
#undef SCOUT_ARCHIVE
};

class ArchiveReader {
public:
    ArchiveReader(const Libarchive& library, const ByteSource& source)
        : library_(library), source_(source), archive_(library.read_new(), library.read_free) {}

    Status read(bool compressed, const std::function<Status(ArchiveEntry)>& visit) {
        if (!archive_) {
            return fail(Errc::unavailable, "not enough memory to read an archive");
        }
        library_.read_support_filter_bzip2(archive_.get());
        library_.read_support_filter_xz(archive_.get());
        library_.read_support_filter_zstd(archive_.get());
        library_.read_support_format_tar(archive_.get());
        library_.read_support_format_zip_streamable(archive_.get());
        if (compressed) {
            library_.read_support_format_raw(archive_.get());
        }
        library_.read_set_options(archive_.get(), "tar:read_concatenated_archives");
        if (library_.read_open(archive_.get(), this, nullptr, &feed, nullptr) != ARCHIVE_OK) {
            return damaged();
        }
        for (;;) {
            archive_entry* entry = nullptr;
            const int code = next_header(entry);
            if (code == ARCHIVE_EOF && !source_fault_) {
                return check_end();
            }
            if (code != ARCHIVE_OK && code != ARCHIVE_WARN) {
                return damaged();
            }
            if (auto visited = visit(describe(entry)); !visited) {
                return visited;
            }
        }
    }

private:
    static la_ssize_t feed(archive* /*archive*/, void* self, const void** bytes) {
        auto& reader = *static_cast<ArchiveReader*>(self);
        auto chunk = reader.source_();
        if (!chunk) {
            reader.source_fault_ = std::move(chunk.error());
            return ARCHIVE_FATAL;
        }
        *bytes = chunk->data();
        return static_cast<la_ssize_t>(chunk->size());
    }

    /// libarchive converts names to the thread's locale, and in "C" it drops those beyond ASCII.
    int next_header(archive_entry*& entry) {
        static const locale_t utf8 = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
        const locale_t before = ::uselocale(utf8);
        const int code = library_.read_next_header(archive_.get(), &entry);
        const char* const name = entry == nullptr ? nullptr : library_.entry_pathname(entry);
        name_ = name == nullptr ? "" : name;
        ::uselocale(before);
        return code;
    }

    [[nodiscard]] bool has_format(int format) const {
        return (library_.format(archive_.get()) & ARCHIVE_FORMAT_BASE_MASK) == format;
    }

    /// libarchive accepts a tar file that ends without the blocks of zeros that POSIX requires.
    [[nodiscard]] Status check_end() const {
        if (has_format(ARCHIVE_FORMAT_TAR) && library_.filter_bytes(archive_.get(), 0) ==
                                                  library_.read_header_position(archive_.get())) {
            return fail(Errc::invalid, "the tar archive is truncated: its end marker is missing");
        }
        return {};
    }

    ArchiveEntry describe(archive_entry* entry) {
        const auto size = library_.entry_size(entry);
        const bool has_size = library_.entry_size_is_set(entry) != 0 && size >= 0;
        return {.name = name_,
                .is_file = library_.entry_filetype(entry) == S_IFREG &&
                           library_.entry_hardlink(entry) == nullptr,
                .is_whole = has_format(ARCHIVE_FORMAT_RAW),
                .size = has_size ? std::optional{static_cast<std::size_t>(size)} : std::nullopt,
                .data = [this] { return next_data(); }};
    }

    Result<std::string_view> next_data() {
        const auto size = library_.read_data(archive_.get(), buffer_.data(), buffer_.size());
        if (size < 0) {
            return damaged();
        }
        return std::string_view{buffer_.data(), static_cast<std::size_t>(size)};
    }

    tl::unexpected<Error> damaged() {
        if (source_fault_) {
            return fail(*source_fault_);
        }
        const char* const why = library_.error_string(archive_.get());
        return fail(Errc::invalid, std::string{"cannot be unpacked: "} +
                                       (why == nullptr ? "unexpected end of data" : why));
    }

    const Libarchive& library_;
    const ByteSource& source_;
    std::optional<Error> source_fault_;
    std::string name_;
    std::vector<char> buffer_ = std::vector<char>(std::size_t{64} << 10U);
    std::unique_ptr<archive, int (*)(archive*)> archive_;
};

bool is_compressed(std::string_view head) {
    // pzstd starts with a skippable frame (RFC 8878, 3.1.2).
    const bool skippable = head.size() > 3 && head[0] >= 0x50 && head[0] <= 0x5F &&
                           head.substr(1, 3) == "\x2A\x4D\x18";
    return skippable || head.starts_with("\3757zXZ") || head.starts_with("\x28\xB5\x2F\xFD") ||
           head.starts_with("BZh");
}

}  // namespace

std::string_view unsupported_format(std::string_view head) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 5> formats{
        {{"7z\xBC\xAF\x27\x1C", "7z"},
         {"Rar!\x1A\x07", "RAR"},
         {"\x04\x22\x4D\x18", "LZ4"},
         {"LZIP\x01", "lzip"},
         {"\x1F\x9D", "compress (.Z)"}}};
    for (const auto& [magic, name] : formats) {
        if (head.starts_with(magic)) {
            return name;
        }
    }
    return {};
}

bool is_archive(std::string_view head) {
    constexpr std::size_t tar_magic_at = 257;
    // A tar header has zero bytes, which tells it from text with "ustar" at that place.
    const bool tar = head.size() > tar_magic_at && head.substr(tar_magic_at).starts_with("ustar") &&
                     head.find('\0') != std::string_view::npos;
    return tar || head.starts_with("PK\3\4") || head.starts_with("PK\5\6") || is_compressed(head);
}

Status read_archive(const ByteSource& source, const std::function<Status(ArchiveEntry)>& visit) {
    static const Libarchive library{};
    if (!library.is_complete()) {
        return fail(Errc::unavailable,
                    "reading an archive needs libarchive.so.13: install it (Debian: libarchive13) "
                    "or unpack the archive");
    }
    ByteSource bytes = [&source] { return source(); };
    const auto head = peek_bytes(bytes, archive_head_bytes);
    if (!head) {
        return fail(head.error());
    }
    if (!head->starts_with("PK\3\4")) {
        return ArchiveReader(library, bytes).read(is_compressed(*head), visit);
    }
    ZipLinks links(bytes, visit);
    const ByteSource zip = [&links] { return links.next_bytes(); };
    const auto read = ArchiveReader(library, zip).read(false, [&links](ArchiveEntry entry) {
        return links.add(std::move(entry));
    });
    return read ? links.finish() : read;
}

}  // namespace scout::cluster
