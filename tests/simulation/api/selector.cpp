// SPDX-License-Identifier: Apache-2.0
#include "simulation/api/selector.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace scout::simulation {

std::string_view take_until(std::string_view& text, char separator) {
    const auto part = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    return part;
}

ApiSelector::ApiSelector(std::string ns, std::string_view labels, std::string_view fields)
    : ns_(std::move(ns)), labels_(parse(labels)), fields_(parse(fields)) {}

std::vector<ApiSelector::Term> ApiSelector::parse(std::string_view text) {
    std::vector<Term> terms;
    while (!text.empty()) {
        auto& term = terms.emplace_back();
        term.key = text.substr(0, text.find_first_of("=!, "));
        text.remove_prefix(term.key.size());
        if (text.starts_with('=')) {
            term.values.emplace_back(take_until(text, ',').substr(1));
        } else if (text.starts_with(" in (")) {
            take_until(text, '(');
            for (auto values = take_until(text, ')'); !values.empty();) {
                term.values.emplace_back(take_until(values, ','));
            }
            take_until(text, ',');
        } else {
            throw std::logic_error("this selector is not simulated: " + term.key +
                                   std::string{text});
        }
    }
    return terms;
}

bool ApiSelector::matches(const ApiObject& object) const {
    const auto holds = [&object](const Term& term, JsonKeys keys) {
        return std::find(term.values.begin(), term.values.end(), string_at(object.json, keys)) !=
               term.values.end();
    };
    for (const auto& term : labels_) {
        if (!holds(term, {"metadata", "labels", term.key})) {
            return false;
        }
    }
    for (const auto& term : fields_) {
        std::string_view field = term.key;
        const auto parent = take_until(field, '.');
        if (!holds(term, {parent == "regarding" ? "involvedObject" : parent, field})) {
            return false;
        }
    }
    return ns_.empty() || ns_ == object.ns;
}

}  // namespace scout::simulation
