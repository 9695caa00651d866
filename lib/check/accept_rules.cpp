// SPDX-License-Identifier: Apache-2.0
#include "check/accept_rules.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "assess/codes.h"
#include "base/clock.h"
#include "base/result.h"
#include "base/text/trimmed.h"
#include "base/yaml/yaml_tree.h"
#include "check/finding_keys.h"
#include "cluster/manifest/text_encoding.h"
#include "kube/json/timestamps.h"

namespace scout::check {
namespace {

/// Reads the entries of one accept file.
class AcceptFileReader {
public:
    AcceptFileReader(std::string_view name, WallTime now) : name_(name), now_(now) {}

    [[nodiscard]] Result<std::vector<AcceptRule>> read(const YamlNode& root) const {
        if (root.is_null()) {
            return {};
        }
        if (auto keys = check_keys(root, {"accept"}); !keys) {
            return fail(std::move(keys.error()));
        }
        const auto entries = root["accept"];
        if (!entries.is_list() && !entries.is_null()) {
            return error_at(entries, "'accept' must be a list of entries");
        }
        std::vector<AcceptRule> rules;
        for (const auto& entry : entries.items()) {
            if (auto added = add_entry(entry, rules); !added) {
                return fail(std::move(added.error()));
            }
        }
        return rules;
    }

private:
    [[nodiscard]] std::string place(const YamlNode& node) const {
        return fmt::format("{}:{}", name_, node.line());
    }

    [[nodiscard]] tl::unexpected<Error> error_at(const YamlNode& node,
                                                 std::string_view text) const {
        return fail(Errc::invalid, fmt::format("{}: {}", place(node), text));
    }

    /// A misspelled or repeated key, such as `until`, would accept more than the author meant.
    [[nodiscard]] Status check_keys(const YamlNode& map,
                                    const std::vector<std::string>& known) const {
        const auto names = fmt::format("'{}'", fmt::join(known, "', '"));
        if (!map.is_map()) {
            return error_at(map, fmt::format("expected a mapping with {}", names));
        }
        std::set<std::string> seen;
        for (const auto& [key, value] : map.entries()) {
            if (std::ranges::count(known, key.text()) == 0) {
                return error_at(key,
                                fmt::format("unknown key '{}'; expected {}", key.text(), names));
            }
            if (!seen.insert(key.text()).second) {
                return error_at(key, fmt::format("the key '{}' is repeated", key.text()));
            }
        }
        return {};
    }

    /// A date includes that whole day, in UTC.
    [[nodiscard]] Status set_end(const YamlNode& until, AcceptRule& rule) const {
        if (until.is_null()) {
            return {};
        }
        const auto day = kube::parse_time(until.text() + "T00:00:00Z");
        const auto end =
            day ? std::optional{*day + std::chrono::days{1}} : kube::parse_time(until.text());
        if (!end) {
            return error_at(until, fmt::format("'until' must be a date such as 2027-03-31, or an "
                                               "RFC 3339 time, found '{}'",
                                               until.text()));
        }
        rule.until = until.text();
        rule.has_expired = now_ >= *end;
        return {};
    }

    /// Also takes the form that `check -o name` prints, "KIND/NAME -n NAMESPACE".
    [[nodiscard]] Result<std::string> subject_of(const YamlNode& node) const {
        std::string text{trimmed(node.text())};
        constexpr std::string_view flag = " -n ";
        if (const auto at = text.find(flag); at != std::string::npos && text.find('/') < at) {
            const std::string ns{trimmed(std::string_view{text}.substr(at + flag.size()))};
            text.resize(at);
            text.insert(text.find('/') + 1, ns + "/");
        }
        auto subject = text.empty() ? text : stable_subject(text);
        const auto slashes = std::ranges::count(subject, '/');
        const bool is_complete = subject == "cluster" || subject.ends_with('*') || slashes == 2 ||
                                 (slashes == 1 && !subject.starts_with("vm/"));
        if (!is_complete || subject.find_first_of(" \t\n,?[") != std::string::npos) {
            return error_at(node, fmt::format("a subject must be vm/NAMESPACE/NAME, another "
                                              "KIND/[NAMESPACE/]NAME or 'cluster', found '{}'",
                                              node.text()));
        }
        return subject;
    }

    [[nodiscard]] Status add_entry(const YamlNode& entry, std::vector<AcceptRule>& out) const {
        if (auto keys = check_keys(entry, {"finding", "subjects", "reason", "until"}); !keys) {
            return keys;
        }
        for (const auto* key : {"finding", "reason"}) {
            if (trimmed(entry[key].text()).empty()) {
                return error_at(entry, fmt::format("the entry needs a '{}'", key));
            }
        }
        const auto subjects = entry["subjects"];
        if (subjects.items().empty()) {
            return error_at(entry, "the entry needs a list 'subjects', such as [vm/prod/db]");
        }
        auto rule = parse_accepted_finding(entry["finding"].text());
        if (!rule) {
            return error_at(entry["finding"], rule.error().message);
        }
        rule->reason = trimmed(entry["reason"].text());
        if (auto end = set_end(entry["until"], *rule); !end) {
            return end;
        }
        for (const auto& each : subjects.items()) {
            auto subject = subject_of(each);
            if (!subject) {
                return fail(std::move(subject.error()));
            }
            rule->subject = std::move(*subject);
            rule->place = place(each);
            out.push_back(*rule);
        }
        return {};
    }

    std::string_view name_;
    WallTime now_;
};

}  // namespace

Result<AcceptRule> parse_accepted_finding(std::string_view text) {
    const auto slash = text.find('/');
    const auto code = parse_code(trimmed(text.substr(0, slash)));
    if (!code) {
        return fail(code.error());
    }
    AcceptRule rule{.code = *code};
    if (slash != std::string_view::npos) {
        rule.cause = trimmed(text.substr(slash + 1));
        if (rule.cause.empty() || rule.cause.find_first_of(" ,/") != std::string::npos) {
            return fail(Errc::invalid,
                        fmt::format("expected CODE or CODE/CAUSE, found '{}'", text));
        }
    }
    if (is_missing_input(rule.code, rule.cause)) {
        return fail(Errc::invalid, "missing input cannot be accepted");
    }
    if (rule.code == assess::Code::not_checked && rule.cause.empty()) {
        return fail(Errc::invalid, "'not-checked' can be accepted only with its cause");
    }
    return rule;
}

Result<std::vector<AcceptRule>> parse_accept_file(std::string_view text, std::string_view name,
                                                  WallTime now) {
    std::string converted;
    const auto tree = parse_yaml_tree(cluster::as_utf8(text, converted));
    if (!tree) {
        return fail(Errc::invalid, fmt::format("{}:{}: invalid YAML: {}", name, tree.error().line,
                                               tree.error().problem));
    }
    if (tree->has_more) {
        return fail(Errc::invalid, fmt::format("{}: expected one YAML document", name));
    }
    return AcceptFileReader{name, now}.read(tree->root);
}

}  // namespace scout::check
