// SPDX-License-Identifier: Apache-2.0
#include "agent/evacuation/handover.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <fstream>
#include <iomanip>
#include <sstream>
#include <string>
#include <system_error>

#include <fmt/format.h>

#include "base/os/files.h"
#include "migration/policy/escalation.h"

namespace scout::agent {
namespace {

/// 0.8.0 reads no larger file.
constexpr std::size_t max_handover_bytes = 4096;
constexpr std::uint32_t max_seconds = 24 * 3600;

/// Lines of "UID GRACE LAUNCHER_GRACE", with 0 for a launcher's default. A cut line is ignored.
void parse_pod_lines(std::istream& in, Handover& handover) {
    std::string uid;
    std::uint32_t grace = 0;
    std::uint32_t launcher = 0;
    while (in >> uid >> grace >> launcher && in.get() == '\n') {
        ToldPod pod{.grace = std::chrono::seconds{std::min(grace, max_seconds)}};
        if (launcher > 0) {
            pod.launcher_grace = std::chrono::seconds{std::min(launcher, max_seconds)};
        }
        handover.pods.emplace_back(uid, pod);
    }
}

}  // namespace

/// Later versions may append fields.
Result<Handover> parse_handover(const std::string& text, SteadyTime now) {
    constexpr std::int64_t max_milliseconds = std::int64_t{1} << 42U;
    std::istringstream in(text);
    std::int64_t heard = 0;
    std::uint32_t reserve = 0;
    std::uint32_t patience = 0;
    std::string escalation;
    EvacuationRules rules;
    in >> heard >> reserve >> patience >> rules.stamp >> rules.cancellable >> escalation >>
        std::quoted(rules.eviction_strategy);
    if (!in || heard < 0 || heard > max_milliseconds || reserve > max_seconds ||
        patience > max_seconds) {
        return fail(Errc::invalid, "expected a time and evacuation rules, found other text");
    }
    rules.mode = EvacuationMode::act;
    rules.cancel_unknown = true;  // until a leader has confirmed it
    rules.reserve = std::chrono::seconds{reserve};
    rules.patience = std::chrono::seconds{patience};
    rules.escalation =
        migration::escalation_named(escalation).value_or(migration::Escalation::none);
    const SteadyTime leader_heard{std::chrono::milliseconds{heard}};
    if (leader_heard > now || now - leader_heard >= rules.patience) {
        return fail(Errc::not_found, "the handover is out of date");
    }
    std::string appended;
    std::getline(in, appended);
    std::istringstream{appended} >> rules.whole_grace >> rules.no_plugin;
    Handover handover{.rules = rules, .leader_heard = leader_heard};
    parse_pod_lines(in, handover);
    return handover;
}

std::string format_handover(const Handover& handover) {
    const auto& rules = handover.rules;
    const auto heard = handover.leader_heard.time_since_epoch();
    std::ostringstream out;
    out << fmt::format("{} {} {} {:d} {:d} {} ",
                       std::chrono::floor<std::chrono::milliseconds>(heard).count(),
                       rules.reserve.count(), rules.patience.count(), rules.stamp,
                       rules.cancellable, migration::to_string(rules.escalation))
        << std::quoted(rules.eviction_strategy) << ' ' << rules.whole_grace << ' '
        << rules.no_plugin << '\n';
    auto text = out.str();
    for (const auto& [uid, pod] : handover.pods) {
        constexpr std::chrono::seconds none{0};
        const auto line = fmt::format("{} {} {}\n", uid, pod.grace.value_or(none).count(),
                                      pod.launcher_grace.value_or(none).count());
        if (pod.grace && text.size() + line.size() < max_handover_bytes) {
            text += line;
        }
    }
    return text;
}

Status write_handover(const std::filesystem::path& file, const Handover& handover) {
    std::ofstream out(file);
    out << format_handover(handover);
    out.close();
    if (!out) {
        return fail(Errc::unavailable, fmt::format("failed to write {}", file.string()));
    }
    return {};
}

Result<Handover> take_handover(const std::filesystem::path& file, SteadyTime now) {
    const auto text = read_file(file, max_handover_bytes);
    std::error_code ignored;
    std::filesystem::remove(file, ignored);
    return text ? parse_handover(*text, now) : fail(text.error());
}

}  // namespace scout::agent
