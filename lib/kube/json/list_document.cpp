// SPDX-License-Identifier: Apache-2.0
#include "kube/json/list_document.h"

#include <algorithm>
#include <string>

#include "kube/json/bracket_end.h"
#include "kube/json/json.h"

namespace scout::kube {
namespace {

/// More than anybody has objects of one kind; each takes 16 bytes here.
constexpr std::size_t most_items = 1'000'000;

/// Finds where values end. What is inside them is checked by who reads them.
class Scanner {
public:
    explicit Scanner(std::string_view text) noexcept : text_(text) {}

    [[nodiscard]] bool take(char expected) noexcept {
        skip_space();
        if (at_ >= text_.size() || text_[at_] != expected) {
            return false;
        }
        ++at_;
        return true;
    }
    [[nodiscard]] bool is_at_end() noexcept {
        skip_space();
        return at_ >= text_.size();
    }
    /// The next value as it stands; nothing if it does not end.
    [[nodiscard]] std::string_view value() noexcept {
        skip_space();
        const std::size_t start = at_;
        const bool ended = skip_value();
        return ended ? text_.substr(start, at_ - start) : std::string_view{};
    }

private:
    void skip_space() noexcept {
        at_ = std::min(text_.find_first_not_of(" \t\r\n", at_), text_.size());
    }
    bool skip_string() noexcept {
        ++at_;
        while (at_ < text_.size()) {
            const char c = text_[at_++];
            if (c == '"') {
                return true;
            }
            at_ += c == '\\' ? 1 : 0;
        }
        return false;
    }
    bool skip_value() noexcept {
        if (at_ >= text_.size() || text_[at_] == '}' || text_[at_] == ']') {
            return false;
        }
        if (text_[at_] == '"') {
            return skip_string();
        }
        if (text_[at_] != '{' && text_[at_] != '[') {
            at_ = std::min(text_.find_first_of(",]} \t\r\n", at_), text_.size());
            return true;
        }
        const auto end = bracket_end(text_, at_);
        at_ = std::min(end, text_.size());
        return end != std::string_view::npos;
    }

    std::string_view text_;
    std::size_t at_ = 0;
};

tl::unexpected<Error> no_list(std::string_view why) {
    return fail(Errc::invalid, "expected a Kubernetes list, found " + std::string{why});
}

Status split_items(Scanner& scanner, std::vector<PaddedText>& items) {
    if (!scanner.take('[')) {
        return scanner.value() == "null" ? Status{} : no_list("items that are not an array");
    }
    if (scanner.take(']')) {
        return {};
    }
    do {
        const auto item = scanner.value();
        if (item.empty()) {
            return no_list("an unterminated item");
        }
        if (items.size() == most_items) {
            return no_list("more than " + std::to_string(most_items) + " items");
        }
        items.push_back(PaddedText::promised(item));
    } while (scanner.take(','));
    return scanner.take(']') ? Status{} : no_list("an unterminated items array");
}

Status read_metadata(std::string_view text, ListDocument& list) {
    TextPool texts;
    JsonReader reader{texts};
    auto metadata = reader.parse(PaddedText::promised(text));
    if (!metadata) {
        return fail(std::move(metadata.error()).within("metadata"));
    }
    auto done = metadata->read(Field{"resourceVersion", list.version},
                               Field{"continue", list.continue_token});
    return done ? done : below("metadata", std::move(done.error()));
}

constexpr std::string_view items_key = R"("items")";
constexpr std::string_view metadata_key = R"("metadata")";

Status read_member(std::string_view key, Scanner& scanner, ListDocument& list) {
    if (key == items_key) {
        return split_items(scanner, list.items);
    }
    const auto value = scanner.value();
    if (value.empty()) {
        return no_list("a truncated document");
    }
    if (key == R"("kind")" && value.starts_with('"')) {
        list.kind = value.substr(1, value.size() - 2);
    }
    return key == metadata_key ? read_metadata(value, list) : Status{};
}

}  // namespace

Result<ListDocument> split_list(PaddedText body) {
    Scanner scanner{body.view()};
    if (!scanner.take('{')) {
        return no_list("no JSON object");
    }
    ListDocument list;
    bool has_items = false;
    while (!scanner.take('}')) {
        const auto key = scanner.value();
        if (key.empty() || !scanner.take(':')) {
            return no_list("a truncated document");
        }
        if (auto done = read_member(key, scanner, list); !done) {
            return fail(std::move(done.error()));
        }
        has_items = has_items || key == items_key;
        // A comma, or the end that the loop looks for.
        static_cast<void>(scanner.take(','));
    }
    if (!has_items || !scanner.is_at_end()) {
        return no_list(has_items ? "trailing data" : "no items");
    }
    return list;
}

}  // namespace scout::kube
