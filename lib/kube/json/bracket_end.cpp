// SPDX-License-Identifier: Apache-2.0
#include "kube/json/bracket_end.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>

#if defined(__SSE2__)
#include <emmintrin.h>
#endif

namespace scout::kube {
namespace {

constexpr std::size_t block_bytes = 64;

/// One bit for each byte of a block.
struct BlockMasks {
    std::uint64_t quotes = 0;
    std::uint64_t opening = 0;
    std::uint64_t closing = 0;
};

/// Nothing if the block must be read byte by byte: it has a backslash, or the CPU has no SSE2.
std::optional<BlockMasks> block_masks([[maybe_unused]] const char* block) noexcept {
#if defined(__SSE2__)
    const auto find = [](__m128i bytes, char wanted) {
        return static_cast<std::uint64_t>(
            _mm_movemask_epi8(_mm_cmpeq_epi8(bytes, _mm_set1_epi8(wanted))));
    };
    BlockMasks masks;
    std::uint64_t backslashes = 0;
    for (std::size_t at = 0; at < block_bytes; at += sizeof(__m128i)) {
        const auto bytes = _mm_loadu_si128(reinterpret_cast<const __m128i*>(block + at));
        // This bit turns square brackets into curly ones.
        const auto curly = _mm_or_si128(bytes, _mm_set1_epi8(0x20));
        backslashes |= find(bytes, '\\');
        masks.quotes |= find(bytes, '"') << at;
        masks.opening |= find(curly, '{') << at;
        masks.closing |= find(curly, '}') << at;
    }
    if (backslashes == 0) {
        return masks;
    }
#endif
    return std::nullopt;
}

/// Each function returns the number of bytes up to the end of the value, or 0 if it goes on.
struct BracketCounter {
    std::size_t depth = 0;
    bool in_string = false;
    bool escaped = false;

    std::size_t count(std::string_view bytes) noexcept {
        for (std::size_t at = 0; at < bytes.size(); ++at) {
            const char c = bytes[at];
            if (escaped) {
                escaped = false;
            } else if (c == '"') {
                in_string = !in_string;
            } else if (in_string) {
                escaped = c == '\\';
            } else if (c == '{' || c == '[') {
                ++depth;
            } else if ((c == '}' || c == ']') && depth-- <= 1) {
                return at + 1;
            }
        }
        return 0;
    }

    std::size_t count(const BlockMasks& masks) noexcept {
        // A byte is within a string if an odd number of quotes precede it.
        auto strings = masks.quotes;
        for (unsigned shift = 1; shift < block_bytes; shift *= 2) {
            strings ^= strings << shift;
        }
        strings = in_string ? ~strings : strings;
        in_string = (strings >> (block_bytes - 1)) != 0;
        for (auto rest = (masks.opening | masks.closing) & ~strings; rest != 0; rest &= rest - 1) {
            const auto at = static_cast<std::size_t>(std::countr_zero(rest));
            if (((masks.opening >> at) & 1U) != 0) {
                ++depth;
            } else if (depth-- <= 1) {
                return at + 1;
            }
        }
        return 0;
    }
};

}  // namespace

std::size_t bracket_end(std::string_view text, std::size_t at) noexcept {
    BracketCounter counter;
    for (; at < text.size(); at += block_bytes) {
        const std::string_view block{&text[at], std::min(block_bytes, text.size() - at)};
        const auto masks =
            block.size() == block_bytes && !counter.escaped ? block_masks(&text[at]) : std::nullopt;
        if (const auto taken = masks ? counter.count(*masks) : counter.count(block); taken != 0) {
            return at + taken;
        }
    }
    return std::string_view::npos;
}

}  // namespace scout::kube
