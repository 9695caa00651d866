// SPDX-License-Identifier: Apache-2.0
#include "cluster/manifest/text_encoding.h"

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdint>

#include <iconv.h>
#include <simdjson.h>

namespace scout::cluster {
namespace {

/// `unit` is the number of bytes to skip where the input is invalid.
std::string convert_to_utf8(std::string_view bytes, const char* encoding, std::size_t unit) {
    const iconv_t converter = ::iconv_open("UTF-8", encoding);
    if (reinterpret_cast<std::intptr_t>(converter) == -1) {
        return std::string{bytes};  // the parser reports them
    }
    std::string out;
    out.reserve(bytes.size() / unit);
    std::array<char, 4096> buffer{};
    while (!bytes.empty()) {
        // iconv does not write to its input.
        auto* from = const_cast<char*>(&bytes.front());
        auto left = bytes.size();
        auto* to = buffer.data();
        auto room = buffer.size();
        const bool invalid =
            ::iconv(converter, &from, &left, &to, &room) == static_cast<std::size_t>(-1) &&
            errno != E2BIG;
        out.append(buffer.data(), to);
        bytes.remove_prefix(bytes.size() - left);
        if (invalid) {
            out += "\xEF\xBF\xBD";
            bytes.remove_prefix(left < unit ? left : unit);
        }
    }
    ::iconv_close(converter);
    return out;
}

}  // namespace

std::string_view as_utf8(std::string_view bytes, std::string& converted) {
    if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) {
        converted =
            convert_to_utf8(bytes.substr(2), bytes[0] == '\xFF' ? "UTF-16LE" : "UTF-16BE", 2);
        return converted;
    }
    if (bytes.starts_with("\xEF\xBB\xBF")) {
        bytes.remove_prefix(3);
    }
    if (bytes.empty() || simdjson::validate_utf8(bytes)) {
        return bytes;
    }
    converted = convert_to_utf8(bytes, "UTF-8", 1);
    return converted;
}

}  // namespace scout::cluster
