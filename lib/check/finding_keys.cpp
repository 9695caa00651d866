// SPDX-License-Identifier: Apache-2.0
#include "check/finding_keys.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "assess/codes.h"
#include "base/result.h"
#include "base/text/edit_distance.h"

namespace scout::check {

Result<assess::Code> parse_code(std::string_view name) {
    const auto& infos = assess::code_infos;
    if (const auto* found = std::ranges::find(infos, name, &assess::CodeInfo::name);
        found != infos.end()) {
        return static_cast<assess::Code>(found - infos.begin());
    }
    std::vector<std::string> names;
    names.reserve(infos.size());
    for (const auto& info : infos) {
        names.emplace_back(info.name);
    }
    const auto near = nearest(name, names);
    return fail(Errc::invalid,
                fmt::format("there is no code '{}'; {}", name,
                            near.empty() ? fmt::format("the codes are {}", fmt::join(names, ", "))
                                         : fmt::format("did you mean '{}'?", near)));
}

bool can_report(Topic topic, assess::Code code) {
    const auto info = info_of(code);
    return info.severity == assess::Severity::unknown ||
           info.name.starts_with("upgrade-") == (topic == Topic::kubevirt_upgrade);
}

bool is_missing_input(assess::Code code, std::string_view cause) {
    return code == assess::Code::missing_input ||
           (code == assess::Code::not_checked && (cause == "incomplete" || cause == "state"));
}

std::string stable_subject(std::string_view subject) {
    if (subject.empty()) {
        return "cluster";
    }
    constexpr std::string_view vmi = "vmi/";
    return subject.starts_with(vmi) ? fmt::format("vm/{}", subject.substr(vmi.size()))
                                    : std::string{subject};
}

bool is_in_namespace(std::string_view subject, std::string_view ns) {
    const auto name = subject.substr(subject.find('/') + 1);
    const auto slash = name.find('/');
    return ns.empty() || slash == std::string_view::npos || subject.starts_with("component/") ||
           name.substr(0, slash) == ns;
}

}  // namespace scout::check
