// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include <boost/unordered/unordered_flat_set.hpp>

#include "base/text/shared_text.h"

namespace scout::kube {

using scout::SharedText;

/// Gives equal texts the same bytes. Texts that nobody holds any more are forgotten by and by, so
/// the pool is at most twice what is in use. One thread.
class TextPool {
public:
    [[nodiscard]] SharedText get(std::string_view text);

    [[nodiscard]] std::size_t size() const noexcept { return texts_.size(); }

private:
    struct Hash {
        using is_transparent = void;
        using is_avalanching = void;  ///< Boost need not mix the hash again
        std::size_t operator()(std::string_view text) const {
            return std::hash<std::string_view>{}(text);
        }
        std::size_t operator()(const SharedText& text) const { return (*this)(text.view()); }
    };
    struct Equal {
        using is_transparent = void;
        bool operator()(const SharedText& a, const SharedText& b) const noexcept { return a == b; }
        bool operator()(const SharedText& a, std::string_view b) const noexcept { return a == b; }
        bool operator()(std::string_view a, const SharedText& b) const noexcept { return b == a; }
    };

    void sweep();

    /// Each label is looked up here. A flat set does that in half the time of std::unordered_set.
    boost::unordered_flat_set<SharedText, Hash, Equal> texts_;
    std::size_t sweep_at_ = 1024;
};

}  // namespace scout::kube
