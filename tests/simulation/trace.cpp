// SPDX-License-Identifier: Apache-2.0
#include "simulation/trace.h"

#include <chrono>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include <boost/describe/enum_to_string.hpp>
#include <fmt/format.h>

namespace scout::simulation {

Trace::Trace(const Clock& clock, bool keeps_text)
    : clock_(clock), start_(clock.steady()), keeps_text_(keeps_text) {}

void Trace::record(Event event) {
    event.at = now();
    const auto span = event.span.count() == 0 ? "" : fmt::format("{}ms", event.span.count());
    note("*", fmt::format("{} {} {} {} {} {}", boost::describe::enum_to_string(event.what, "?"),
                          event.vm, event.node, event.object, event.detail, span));
    for (const auto& subscriber : subscribers_) {
        subscriber(event);
    }
}

void Trace::note(std::string_view actor, std::string_view text) {
    constexpr std::uint64_t odd_multiplier = 0x9e3779b97f4a7c15;
    const std::hash<std::string_view> hash;
    for (const auto part : {static_cast<std::uint64_t>(now().count()), hash(actor), hash(text)}) {
        digest_ = (digest_ ^ (digest_ >> 32U) ^ part) * odd_multiplier;
    }
    comment(actor, text);
}

void Trace::comment(std::string_view actor, std::string_view text) {
    if (keeps_text_) {
        const auto ms = now().count();
        text_ += fmt::format("{:4}.{:03} {} {}\n", ms / 1000, ms % 1000, actor, text);
    }
}

void Trace::subscribe(std::function<void(const Event&)> subscriber) {
    subscribers_.push_back(std::move(subscriber));
}

std::chrono::milliseconds Trace::now() const {
    return std::chrono::floor<std::chrono::milliseconds>(clock_.steady() - start_);
}

}  // namespace scout::simulation
