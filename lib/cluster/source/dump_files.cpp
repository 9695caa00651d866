// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/dump_files.h"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <system_error>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

#include "cluster/manifest/text_encoding.h"
#include "cluster/source/byte_source.h"
#include "cluster/source/dump_archive.h"

namespace scout::cluster {
namespace {

namespace fs = std::filesystem;

constexpr unsigned most_nested_archives = 4;
constexpr std::size_t progress_step = std::size_t{1} << 20U;

struct FoundPath {
    fs::path path;
    bool named = false;
};

bool is_dump_name(std::string file) {
    std::ranges::transform(file, file.begin(),
                           [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    std::string_view name{file};
    // macOS adds such a file of attributes for each file that it packs.
    if (name.starts_with("._")) {
        return false;
    }
    for (const std::string_view suffix : {".gz", ".xz", ".zst", ".bz2"}) {
        name.remove_suffix(name.ends_with(suffix) ? suffix.size() : 0);
    }
    return name.ends_with(".yaml") || name.ends_with(".yml") || name.ends_with(".json") ||
           name.ends_with(".zip") || name.ends_with(".tar") || name.ends_with(".tgz");
}

tl::unexpected<Error> unreadable(const fs::path& path, const std::error_code& error) {
    const auto code =
        error == std::errc::no_such_file_or_directory ? Errc::not_found : Errc::unavailable;
    return fail(code, path.string() + ": " + error.message());
}

Status too_many(const fs::path& folder, std::size_t limit) {
    return fail(Errc::invalid, folder.string() + ": expected at most " + std::to_string(limit) +
                                   " files, found more: specify only the relevant folders");
}

bool is_open_to_us(const fs::path& folder) {
    return ::faccessat(AT_FDCWD, folder.c_str(), R_OK | X_OK, AT_EACCESS) == 0;
}

/// Adds the files of a folder at any depth, and folders that cannot be read, so that they are told
/// of as such. Links to folders are not followed.
Status add_folder(const fs::path& folder, std::size_t limit, const OtherFiles& others,
                  std::vector<FoundPath>& to) {
    const auto first = static_cast<std::ptrdiff_t>(to.size());
    std::error_code error;
    fs::recursive_directory_iterator at(folder, fs::directory_options::skip_permission_denied,
                                        error);
    for (; !error && at != fs::recursive_directory_iterator{}; at.increment(error)) {
        std::error_code of_entry;
        const bool closed =
            at->is_directory(of_entry) && !at->is_symlink(of_entry) && !is_open_to_us(at->path());
        const bool is_file =
            at->is_regular_file(of_entry) &&
            (is_dump_name(at->path().filename().string()) || others.wants(at->path().native()));
        if (!closed && !is_file) {
            continue;
        }
        if (to.size() >= limit) {
            return too_many(folder, limit);
        }
        to.push_back({.path = at->path(), .named = false});
    }
    if (error) {
        return unreadable(folder, error);
    }
    std::ranges::sort(to.begin() + first, to.end(), {}, &FoundPath::path);
    return {};
}

Result<std::vector<FoundPath>> find_paths(const std::vector<fs::path>& paths, std::size_t limit,
                                          const OtherFiles& others) {
    std::vector<FoundPath> out;
    for (const auto& path : paths) {
        std::error_code error;
        const auto status = path == "-" ? fs::file_status{} : fs::status(path, error);
        if (error) {
            return unreadable(path, error);
        }
        if (fs::is_directory(status)) {
            if (auto added = add_folder(path, limit, others, out); !added) {
                return fail(std::move(added.error()));
            }
        } else if (out.size() < limit) {
            out.push_back({.path = path, .named = true});
        } else {
            return fail(too_many(path, limit).error());
        }
    }
    return out;
}

/// What is known of a stream before it is read.
struct StreamOrigin {
    std::string place;
    bool named = false;
    std::size_t size = 0;   ///< 0 if unknown
    unsigned archives = 0;  ///< that enclose it
};

/// Takes the packing off files and hands their texts to a visitor.
class Unpacker {
public:
    Unpacker(const DumpLimits& limits, const DumpProgress& progress,
             const std::function<void(const DumpFile&)>& visit, const OtherFiles& others)
        : limits_(limits), progress_(progress), visit_(visit), others_(others) {}

    Status read(const std::vector<FoundPath>& paths) {
        files_ = paths.size();
        for (const auto& each : paths) {
            ++file_;
            report(done_);
            const StreamOrigin origin{
                .place = each.path == "-" ? "standard input" : each.path.string(),
                .named = each.named};
            const auto read = is_pipe_path(each.path) ? read_pipe(each.path, origin)
                                                      : read_file(each.path, origin);
            if (!within_limits_) {
                return fail(Error{within_limits_.error()}.within(origin.place));
            }
            visit_fault(origin, read);
        }
        return {};
    }

private:
    static bool is_gzip(std::string_view head) { return head.starts_with("\x1F\x8B"); }

    Status read_pipe(const fs::path& path, const StreamOrigin& origin) {
        const auto& bytes = pipe_bytes(path, limits_.file_bytes);
        if (!bytes) {
            return fail(bytes.error());
        }
        const auto head = std::string_view{*bytes}.substr(0, archive_head_bytes);
        if (is_gzip(head) || is_archive(head) || !unsupported_format(head).empty()) {
            return read_stream(memory_source(*bytes), origin);
        }
        visit_text(origin, *bytes);
        return {};
    }

    Status read_file(const fs::path& path, StreamOrigin origin) {
        auto source = file_source(path);
        if (!source) {
            return fail(std::move(source.error()));
        }
        if (others_.wants(origin.place)) {
            others_.read(origin.place, *source);
            return {};
        }
        std::error_code error;
        const auto size = fs::file_size(path, error);
        origin.size = error ? 0 : size;
        return read_stream(std::move(*source), origin);
    }

    Status read_stream(ByteSource source, StreamOrigin origin) {
        auto head = peek_bytes(source, archive_head_bytes);
        ByteSource packed;
        if (head && is_gzip(*head)) {
            packed = std::move(source);
            source = gunzip_source(packed);
            origin.size = 0;
            head = peek_bytes(source, archive_head_bytes);
        }
        if (!head) {
            return fail(std::move(head.error()));
        }
        if (is_archive(*head)) {
            return read_entries(source, origin);
        }
        const auto format = is_gzip(*head) ? "gzip within gzip" : unsupported_format(*head);
        if (!format.empty()) {
            return fail(Errc::invalid, "the format " + std::string{format} +
                                           " is not supported: unpack the file first");
        }
        const bool counts = packed && origin.archives > 0;
        const auto bytes = read_all_bytes(counts ? counted(std::move(source)) : std::move(source),
                                          origin.size, limits_.file_bytes);
        if (!bytes) {
            return fail(bytes.error());
        }
        visit_text(origin, *bytes);
        return {};
    }

    Status read_entries(const ByteSource& source, const StreamOrigin& origin) {
        if (origin.archives == most_nested_archives) {
            return fail(Errc::invalid, "expected at most " + std::to_string(most_nested_archives) +
                                           " nested archives, found more");
        }
        auto read = read_archive(source, [this, &origin](ArchiveEntry entry) {
            read_entry(std::move(entry), origin);
            return within_limits_;
        });
        // gzip's checksum comes after the archive's end.
        return read ? skip_rest(counted([&source] { return source(); })) : read;
    }

    void read_entry(ArchiveEntry entry, const StreamOrigin& archive) {
        if (++entries_ > limits_.archive_entries) {
            exceed(std::to_string(limits_.archive_entries) + " entries");
        }
        if (!count_unpacked(entry.size.value_or(0))) {
            return;
        }
        const auto name = std::string_view{entry.name}.substr(entry.name.starts_with("./") ? 2 : 0);
        const StreamOrigin origin{
            .place = entry.is_whole ? archive.place : archive.place + "/" + std::string{name},
            .named = entry.is_whole && archive.named,
            .size = entry.size.value_or(0),
            .archives = archive.archives + 1};
        const auto data = entry.size ? entry.data : counted(entry.data);
        if (entry.is_file &&
            (entry.is_whole || name.empty() || is_dump_name(fs::path{name}.filename().string()))) {
            visit_fault(origin, read_stream(data, origin));
        } else if (entry.is_file && others_.wants(origin.place)) {
            others_.read(origin.place, data);
        } else {
            done_ += origin.size;
            advance(done_);
        }
        if (!entry.size) {
            // Skipping it unpacks it too. Damage shows again at the next header.
            static_cast<void>(skip_rest(data));
        }
    }

    static Status skip_rest(const ByteSource& source) {
        auto chunk = source();
        while (chunk && !chunk->empty()) {
            chunk = source();
        }
        return chunk ? Status{} : fail(std::move(chunk.error()));
    }

    void exceed(const std::string& limit) {
        within_limits_ = fail(
            Errc::invalid,
            "expected at most " + limit +
                " in archives, found more: unpack the relevant files and specify their folder");
    }

    bool count_unpacked(std::size_t bytes) {
        if (bytes > limits_.archive_bytes - unpacked_) {
            exceed(std::to_string(limits_.archive_bytes) + " bytes unpacked");
        } else {
            unpacked_ += bytes;
        }
        return within_limits_.has_value();
    }

    /// The same bytes, counted against the limit for archives.
    ByteSource counted(ByteSource source) {
        return [this, source = std::move(source)]() -> Result<std::string_view> {
            auto chunk = source();
            if (chunk && !count_unpacked(chunk->size())) {
                return fail(within_limits_.error());
            }
            return chunk;
        };
    }

    /// `bytes` has room for a PaddedText.
    void visit_text(const StreamOrigin& origin, std::string_view bytes) {
        std::string converted;
        const auto text = as_utf8(bytes, converted);
        visit_({.place = origin.place,
                .named = origin.named,
                .text = converted.empty() && !text.empty() ? kube::PaddedText::promised(text)
                                                           : kube::PaddedText::of(converted),
                .reached = [this](std::size_t offset) { advance(done_ + offset); }});
        done_ += bytes.size();
    }

    void visit_fault(const StreamOrigin& origin, const Status& read) {
        if (!read && within_limits_) {
            visit_({.place = origin.place,
                    .named = origin.named,
                    .text = fail(Error{read.error()}.within(origin.place)),
                    .reached = {}});
        }
    }

    void advance(std::size_t bytes) {
        if (bytes >= reported_ + progress_step) {
            report(bytes);
        }
    }

    void report(std::size_t bytes) {
        reported_ = bytes;
        if (progress_) {
            progress_(file_, files_, bytes);
        }
    }

    const DumpLimits& limits_;
    const DumpProgress& progress_;
    const std::function<void(const DumpFile&)>& visit_;
    const OtherFiles& others_;
    Status within_limits_;
    std::size_t entries_ = 0;
    std::size_t unpacked_ = 0;
    std::size_t file_ = 0;
    std::size_t files_ = 0;
    std::size_t done_ = 0;  ///< bytes of the files that were visited or skipped
    std::size_t reported_ = 0;
};

}  // namespace

Status read_dump_files(const std::vector<fs::path>& paths, const DumpLimits& limits,
                       const DumpProgress& progress,
                       const std::function<void(const DumpFile&)>& visit,
                       const OtherFiles& others) {
    const auto found = find_paths(paths, limits.files, others);
    if (!found) {
        return fail(found.error());
    }
    return Unpacker(limits, progress, visit, others).read(*found);
}

}  // namespace scout::cluster
