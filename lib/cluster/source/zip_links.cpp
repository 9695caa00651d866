// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/zip_links.h"

#include <cstddef>
#include <set>
#include <utility>

#include <sys/stat.h>

namespace scout::cluster {
namespace {

constexpr std::size_t max_link_bytes = 4096;
constexpr std::size_t max_kept_entries = 10'000;
constexpr std::size_t max_directory_bytes = std::size_t{256} << 20U;
constexpr std::size_t recent_zip_bytes = std::size_t{128} << 10U;

unsigned little_endian_16(std::string_view bytes, std::size_t at) {
    return static_cast<unsigned char>(bytes[at]) +
           (256U * static_cast<unsigned char>(bytes[at + 1]));
}

/// The names of the links in a central directory (APPNOTE.TXT, 4.3.12).
std::set<std::string_view> link_names(std::string_view directory) {
    constexpr std::string_view signature = "PK\1\2";
    constexpr std::size_t name_size_at = 28;
    constexpr std::size_t mode_at = 40;
    constexpr std::size_t name_at = 46;
    std::set<std::string_view> names;
    for (auto at = directory.find(signature);
         at != std::string_view::npos && at + name_at <= directory.size();
         at = directory.find(signature, at + 1)) {
        if (S_ISLNK(little_endian_16(directory, at + mode_at))) {
            names.insert(
                directory.substr(at + name_at, little_endian_16(directory, at + name_size_at)));
        }
    }
    return names;
}

}  // namespace

Result<std::string_view> ZipLinks::next_bytes() {
    auto chunk = zip_();
    if (recent_.size() > 8 * recent_zip_bytes) {
        recent_.erase(0, recent_.size() - recent_zip_bytes);
    }
    recent_ += chunk.value_or(std::string_view{});
    return chunk;
}

Status ZipLinks::add(ArchiveEntry entry) {
    if (!entry.is_file || entry.size.value_or(0) > max_link_bytes ||
        kept_.size() == max_kept_entries) {
        return visit_(std::move(entry));
    }
    auto head = peek_bytes(entry.data, max_link_bytes + 1);
    if (!head) {
        entry.data = [error = head.error()]() -> Result<std::string_view> { return fail(error); };
    } else if (!head->empty() && head->size() <= max_link_bytes &&
               head->find_first_of(std::string_view{"\n{\0", 3}) == std::string::npos) {
        kept_.push_back({.name = std::move(entry.name), .content = *std::move(head)});
        return {};
    }
    return visit_(std::move(entry));
}

Status ZipLinks::finish() {
    if (kept_.empty()) {
        return {};
    }
    const auto rest = read_all_bytes(zip_, 0, max_directory_bytes);
    if (!rest) {
        return fail(rest.error());
    }
    recent_ += *rest;
    const auto links = link_names(recent_);
    for (const auto& [name, content] : kept_) {
        auto visited = visit_({.name = name,
                               .is_file = !links.contains(name),
                               .size = content.size(),
                               .data = memory_source(content)});
        if (!visited) {
            return visited;
        }
    }
    return {};
}

}  // namespace scout::cluster
