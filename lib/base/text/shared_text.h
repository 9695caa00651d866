// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include <boost/smart_ptr/intrusive_ptr.hpp>
#include <boost/smart_ptr/intrusive_ref_counter.hpp>

namespace scout {

/// An unchangeable text of pointer size, for what thousands of objects repeat: label keys, phases,
/// node names. Copies share the bytes. Any thread.
class SharedText {
public:
    SharedText() = default;
    explicit SharedText(std::string_view text);

    [[nodiscard]] std::string_view view() const noexcept {
        return body_ ? std::string_view{body_->text} : std::string_view{};
    }
    [[nodiscard]] bool empty() const noexcept { return !body_; }
    [[nodiscard]] std::string str() const { return std::string{view()}; }

    /// True while some copy of it lives.
    [[nodiscard]] bool is_shared() const noexcept { return body_ && body_->use_count() > 1; }

    friend bool operator==(const SharedText& a, const SharedText& b) noexcept {
        return a.body_ == b.body_ || a.view() == b.view();
    }
    friend bool operator==(const SharedText& a, std::string_view b) noexcept {
        return a.view() == b;
    }
    friend auto operator<=>(const SharedText& a, const SharedText& b) noexcept {
        return a.view() <=> b.view();
    }

private:
    struct Body : boost::intrusive_ref_counter<Body, boost::thread_safe_counter> {
        explicit Body(std::string_view value) : text(value) {}
        std::string text;
    };

    boost::intrusive_ptr<const Body> body_;
};

}  // namespace scout
