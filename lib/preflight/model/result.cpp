// SPDX-License-Identifier: Apache-2.0
#include "preflight/model/result.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/utf8.h"

namespace scout::preflight {
namespace {

/// Results lie in objects of the API server.
constexpr std::size_t longest_text = 1024;
constexpr std::size_t most_lines = 20;
constexpr std::size_t most_alike = 10;
constexpr std::size_t most_details = 64;

void append(std::string& list, char between, std::string_view more) {
    list.append(list.empty() ? 0 : 1, between).append(head_of(more, longest_text));
}

/// `findings`: the worst first.
Check check_of(const std::string& category, const Findings& findings) {
    Check check{.category = category, .result = Severity::pass};
    std::set<std::pair<Severity, std::string_view>> codes;
    std::set<std::string_view> lines;
    for (const auto& each : findings) {
        if (each.category != category) {
            continue;
        }
        check.result = std::max(check.result, each.severity);
        const bool passes = each.severity == Severity::pass;
        if (!passes && codes.size() < most_lines &&
            codes.emplace(each.severity, each.code).second) {
            append(check.details[each.severity == Severity::fail ? "failures" : "warnings"], ',',
                   each.code);
        }
        if ((!passes || check.result == Severity::pass) && !each.message.empty() &&
            lines.insert(each.message).second && lines.size() <= most_lines) {
            append(check.message, '\n',
                   (each.severity == check.result ? "" : "warning: ") + each.message);
        }
        for (const auto& [key, value] : each.details) {
            if (check.details.size() < most_details) {
                check.details.emplace(head_of(key, longest_text), head_of(value, longest_text));
            }
        }
    }
    if (lines.size() > most_lines) {
        check.message += fmt::format("\nand {} more", lines.size() - most_lines);
    }
    return check;
}

}  // namespace

std::string_view to_string(Severity severity) noexcept {
    constexpr std::array words{"Pass", "Warning", "Fail"};
    return words[static_cast<std::size_t>(severity)];
}

void Say::at(Severity severity, std::string_view code, std::string_view message) const {
    const auto alike = [this, severity, code](const Finding& each) {
        return each.severity == severity && each.code == code && each.category == category_;
    };
    if (!code.empty() && std::cmp_greater_equal(std::ranges::count_if(*out_, alike), most_alike)) {
        return;
    }
    out_->push_back(
        {category_, severity, std::string{code}, std::string{head_of(message, longest_text)}, {}});
}

void Say::detail(std::string_view key, std::string_view value) const {
    if (out_->empty() || out_->back().category != category_) {
        pass({});
    }
    if (auto& details = out_->back().details; details.size() < most_details) {
        details.emplace(key, value);
    }
}

CheckResult sum_up(Findings findings, std::string url, std::string error, WallTime now) {
    for (auto& each : findings) {
        if (std::ranges::count(category::all, each.category) == 0) {
            each.message = each.category + ": " + each.message;
            each.category = category::config;
        }
    }
    std::ranges::stable_sort(findings, std::greater{}, &Finding::severity);
    CheckResult result{rfc3339(now), Severity::pass,      std::move(url),
                       {},           "All checks passed", std::move(error)};
    for (const auto* name : category::all) {
        const auto& check = result.checks.emplace_back(check_of(name, findings));
        result.overall_result = std::max(result.overall_result, check.result);
    }
    // What was found tells more than what was not looked at.
    const auto first = std::ranges::max_element(findings, {}, [](const Finding& each) {
        return std::pair{each.severity, each.code != "not-tried" && each.code != "not-known"};
    });
    if (result.overall_result != Severity::pass) {
        result.message = head_of(first->message, longest_text);
    }
    if (!result.error.empty()) {
        result.overall_result = Severity::fail;
        result.message = result.error;
    }
    return result;
}

}  // namespace scout::preflight
