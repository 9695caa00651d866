// SPDX-License-Identifier: Apache-2.0
#include "preflight/model/json.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include <boost/json.hpp>

#include "migration/core/quantity.h"

namespace scout::preflight {
namespace {

namespace json = boost::json;

/// Takes the first word off the text.
std::string_view next_word(std::string_view& text, char between) {
    const auto word = text.substr(0, text.find(between));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    return word;
}

void copy_path(const json::value& from, std::string_view path, json::value& into) {
    if (path.empty()) {
        into = from;
    } else if (const auto* list = from.if_array()) {
        auto& items = into.is_array() ? into.get_array() : into.emplace_array();
        items.resize(list->size());
        for (std::size_t i = 0; i < list->size(); ++i) {
            copy_path((*list)[i], path, items[i]);
        }
    } else if (const auto* object = from.if_object()) {
        auto& members = into.is_object() ? into.get_object() : into.emplace_object();
        const auto key = next_word(path, '.');
        for (const auto& each : *object) {
            if (key == "*" || each.key() == key) {
                copy_path(each.value(), path, members[each.key()]);
            }
        }
    }
}

}  // namespace

Json::Json(const json::value* value) noexcept
    : value_(value == nullptr || value->is_null() ? nullptr : value) {}

Json Json::member(std::string_view key) const {
    return Json{*this && value_->is_object() ? value_->get_object().if_contains(key) : nullptr};
}

Json Json::operator[](std::string_view path) const {
    auto at = *this;
    while (at && !path.empty()) {
        at = at.member(next_word(path, '.'));
    }
    return at;
}

std::string Json::text() const {
    if (!*this) {
        return {};
    }
    return value_->is_string() ? std::string{value_->get_string()} : json::serialize(*value_);
}

std::int64_t Json::amount(std::string_view resource) const {
    const auto quantity = *this ? migration::Quantity::parse(text()).value_or(migration::Quantity{})
                                : migration::Quantity{};
    const bool of_cpu = resource == "cpu" || resource.ends_with(".cpu");
    return static_cast<std::int64_t>(
        std::min(of_cpu ? quantity.thousandths_rounded_up() : quantity.rounded_up(),
                 std::uint64_t{1} << 50U));
}

std::vector<Json> Json::items() const {
    std::vector<Json> out;
    if (*this && value_->is_array()) {
        for (const auto& each : value_->get_array()) {
            out.emplace_back(&each);
        }
    }
    return out;
}

std::vector<std::string> Json::texts() const {
    std::vector<std::string> out;
    std::ranges::transform(items(), std::back_inserter(out), &Json::text);
    return out;
}

std::vector<std::pair<std::string, Json>> Json::members() const {
    std::vector<std::pair<std::string, Json>> out;
    if (*this && value_->is_object()) {
        for (const auto& each : value_->get_object()) {
            out.emplace_back(each.key(), Json{&each.value()});
        }
    }
    return out;
}

Json Json::find(std::string_view path, std::string_view wanted) const {
    for (const auto each : items()) {
        if (each[path] == wanted) {
            return each;
        }
    }
    return {};
}

json::value Json::copy() const {
    return *this ? *value_ : json::value();
}

json::value Json::only(std::string_view paths) const {
    json::value out;
    while (*this && !paths.empty()) {
        if (const auto path = next_word(paths, ' '); !path.empty()) {
            copy_path(*value_, path, out);
        }
    }
    return out;
}

Document::Document(json::value value) : value_(std::make_shared<json::value>(std::move(value))) {}

Document Document::parse(std::string_view text) {
    json::error_code error;
    return Document(json::parse(text, error, {}, {.max_depth = 100}));
}

}  // namespace scout::preflight
