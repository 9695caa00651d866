// SPDX-License-Identifier: Apache-2.0
#include "migration/remedy/messages.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>
#include <vector>

namespace scout::migration::remedy {
namespace {

std::string in_lower_case(std::string_view text) {
    std::string out{text};
    std::ranges::transform(out, out.begin(), [](char c) {
        return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    });
    return out;
}

/// Of the resources in "1 insufficient cpu, 3 insufficient memory", keeps those that most nodes
/// lack. The length stays.
void hide_minor_shortages(std::string& text) {
    constexpr std::string_view word = " insufficient ";
    std::vector<std::pair<int, std::size_t>> shortages;
    int most = 0;
    for (auto at = text.find(word, 1); at != std::string::npos; at = text.find(word, at + 1)) {
        const auto number = std::string_view{text}.substr(text.rfind(' ', at - 1) + 1);
        int nodes = 0;
        std::from_chars(number.begin(), number.end(), nodes);
        shortages.emplace_back(nodes, at);
        most = std::max(most, nodes);
    }
    for (const auto& [nodes, at] : shortages) {
        if (nodes < most) {
            const auto size = std::min(text.find(' ', at + word.size()), text.size()) - at;
            text.replace(at, size, size, ' ');
        }
    }
}

/// A VM may be named like a phrase. The length stays.
void hide_vm_names(std::string& text) {
    for (const std::string_view lead :
         {"event of virtualmachine ", "event of virtualmachineinstance ", "virt-launcher-"}) {
        for (auto at = text.find(lead); at != std::string::npos; at = text.find(lead, at)) {
            at += lead.size();
            const auto size = std::min(text.find_first_of(" \"':/", at), text.size()) - at;
            text.replace(at, size, size, '_');
        }
    }
}

struct PhraseHit {
    std::size_t item = 0;
    std::size_t end = 0;
};

/// The first of the phrases that an accepted item has. The items are in lower case.
template <class Accept>
std::optional<PhraseHit> find_phrase(std::string_view phrases, std::span<const std::string> items,
                                     Accept accept) {
    const auto list = in_lower_case(phrases);
    for (std::string_view rest = list; !rest.empty();) {
        const auto phrase = rest.substr(0, rest.find('|'));
        rest.remove_prefix(std::min(phrase.size() + 1, rest.size()));
        for (std::size_t i = 0; i < items.size(); ++i) {
            if (const auto at = items[i].find(phrase);
                at != std::string::npos && accept(items[i])) {
                return PhraseHit{.item = i, .end = at + phrase.size()};
            }
        }
    }
    return std::nullopt;
}

std::optional<PhraseHit> find_phrase(std::string_view phrases, const std::string& item) {
    return find_phrase(phrases, {&item, 1}, [](const std::string&) { return true; });
}

/// The name at the start of the text, without quotes and punctuation.
std::string leading_name(std::string_view text) {
    constexpr std::size_t longest = 253;
    text = text.substr(std::min(text.find_first_not_of("\\\"'["), text.size()), longest);
    std::string name(text.begin(), std::ranges::find_if_not(text, [](char c) {
                         return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
                                std::string_view{"-_./:@"}.find(c) != std::string_view::npos;
                     }));
    name.resize(name.find_last_not_of(".:") + 1);
    return name;
}

}  // namespace

std::optional<Match> match_messages(Situation situation, std::span<const std::string> evidence) {
    if (evidence.empty()) {
        return std::nullopt;
    }
    std::vector<std::string> items;
    for (const auto& each : evidence) {
        hide_minor_shortages(items.emplace_back(in_lower_case(each)));
        hide_vm_names(items.back());
    }
    for (const auto& row : known_messages(situation)) {
        const auto hit = find_phrase(row.phrases, items, [&row](const std::string& item) {
            return row.with.empty() || find_phrase(row.with, item).has_value();
        });
        if (hit) {
            const auto name = find_phrase(row.name_after, items[hit->item]);
            return Match{.cause = cause_row(situation, row.key),
                         .evidence = hit->item,
                         .name = name ? leading_name(evidence[hit->item].substr(name->end)) : ""};
        }
    }
    return std::nullopt;
}

}  // namespace scout::migration::remedy
