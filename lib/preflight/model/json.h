// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace boost::json {
class value;  // NOLINT(readability-identifier-naming): the library's own
}

namespace scout::preflight {

/// A look into an object of Kubernetes. What is absent, or of another type, reads as nothing.
/// Refers to the value. Any thread.
class Json {
public:
    Json() = default;
    explicit Json(const boost::json::value* value) noexcept;

    [[nodiscard]] explicit operator bool() const noexcept { return value_ != nullptr; }
    /// By keys with dots between: "spec.domain.cpu".
    [[nodiscard]] Json operator[](std::string_view path) const;
    /// By one key, which may have dots.
    [[nodiscard]] Json member(std::string_view key) const;
    [[nodiscard]] Json or_else(Json other) const noexcept { return *this ? *this : other; }

    /// A string itself, anything else as JSON; empty of nothing.
    [[nodiscard]] std::string text() const;
    [[nodiscard]] bool operator==(std::string_view other) const { return text() == other; }
    /// Of a quantity, as the scheduler counts that resource; 0 to 2⁵⁰, so that sums are safe.
    [[nodiscard]] std::int64_t amount(std::string_view resource = {}) const;
    [[nodiscard]] std::vector<Json> items() const;
    [[nodiscard]] std::vector<std::string> texts() const;
    [[nodiscard]] std::vector<std::pair<std::string, Json>> members() const;
    /// The first item that has this text there; with an empty path, that is it.
    [[nodiscard]] Json find(std::string_view path, std::string_view wanted) const;
    [[nodiscard]] bool contains(std::string_view wanted) const { return bool{find({}, wanted)}; }

    [[nodiscard]] std::string name() const { return (*this)["metadata.name"].text(); }
    [[nodiscard]] std::string space() const { return (*this)["metadata.namespace"].text(); }
    [[nodiscard]] Json label(std::string_view key) const {
        return (*this)["metadata.labels"].member(key);
    }
    [[nodiscard]] Json annotation(std::string_view key) const {
        return (*this)["metadata.annotations"].member(key);
    }
    [[nodiscard]] Json condition(std::string_view type) const {
        return (*this)["status.conditions"].find("type", type);
    }
    [[nodiscard]] bool is_deleted() const { return bool{(*this)["metadata.deletionTimestamp"]}; }

    [[nodiscard]] boost::json::value copy() const;
    /// A copy with nothing but what lies at these paths, which have spaces between and lead through
    /// lists; "*" is any key.
    [[nodiscard]] boost::json::value only(std::string_view paths) const;

private:
    const boost::json::value* value_ = nullptr;
};

/// Owns what a Json looks into; copies share it.
class Document {
public:
    Document() = default;
    explicit Document(boost::json::value value);
    /// Nothing, of what is no JSON.
    [[nodiscard]] static Document parse(std::string_view text);

    [[nodiscard]] Json root() const noexcept { return Json{value_.get()}; }

private:
    std::shared_ptr<const boost::json::value> value_;
};

}  // namespace scout::preflight
