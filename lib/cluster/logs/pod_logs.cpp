// SPDX-License-Identifier: Apache-2.0
#include "cluster/logs/pod_logs.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "cluster/source/dump_files.h"
#include "cluster/source/dump_walk.h"
#include "kube/client/query.h"
#include "kube/client/resource.h"
#include "kube/json/json.h"

namespace scout::cluster {
namespace {

constexpr std::string_view pod_log_kind = "ScoutPodLog";
constexpr std::size_t max_kept_lines = 200;

/// KubeVirt retries without end, so only the latest of equal lines is kept.
void add_log_line(PodLog& log, LogLine line, const LogFilter& keep) {
    if (!keep(log, line)) {
        return;
    }
    auto& lines = log.lines;
    const auto same = std::ranges::find_if(lines, [&line](const LogLine& each) {
        return each.text == line.text && each.uid == line.uid && each.ns == line.ns &&
               each.name == line.name;
    });
    if (same != lines.end()) {
        line.at = std::max(line.at, same->at);
        lines.erase(same);
    }
    lines.insert(std::ranges::upper_bound(lines, line.at, {}, &LogLine::at), std::move(line));
    if (lines.size() > max_kept_lines) {
        lines.erase(lines.begin());
    }
}

void scan_pod_log(const ByteSource& source, const LogFilter& keep, PodLog& log) {
    const auto read =
        scan_log(source, [&log, &keep](LogLine line) { add_log_line(log, std::move(line), keep); });
    log.state = read ? LogState::read : LogState::failed;
    log.error = read ? "" : read.error().message;
}

/// `oc adm inspect` writes the first form for a must-gather, with current.log and previous.log.
/// Rancher's support-bundle-kit writes the second, and appends ".1" for the previous container.
bool is_file_of(const PodLog& log, std::string_view place) {
    if (place.find(log.pod) == std::string_view::npos) {
        return false;
    }
    const auto folder = place.substr(0, place.rfind('/'));
    const auto file = place.substr(place.rfind('/') + 1);
    if (folder.ends_with(
            fmt::format("/{0}/pods/{1}/{2}/{2}/logs", log.ns, log.pod, log.container))) {
        return file.ends_with(".log");
    }
    return folder.ends_with(fmt::format("logs/{}/{}", log.ns, log.pod)) &&
           (file == log.container + ".log" || file == log.container + ".log.1");
}

Status read_pod_log_item(kube::JsonObject& object, const LogFilter& keep,
                         std::vector<PodLog>& logs) {
    std::string ns;
    std::string pod;
    std::vector<std::string> lines;
    auto read = object.read(
        kube::Nested{"metadata", kube::Field{"namespace", ns}, kube::Field{"name", pod}},
        kube::Field{"lines", lines});
    const auto log = std::ranges::find_if(
        logs, [&ns, &pod](const PodLog& each) { return each.ns == ns && each.pod == pod; });
    if (!read || log == logs.end()) {
        return read;
    }
    log->state = LogState::read;
    for (const auto& text : lines) {
        if (auto line = parse_error_line(text)) {
            add_log_line(*log, *std::move(line), keep);
        }
    }
    return {};
}

Status read_pod_log_items(const std::vector<std::filesystem::path>& paths, const LogFilter& keep,
                          std::vector<PodLog>& logs) {
    DumpWalk walk(DumpLimits{},
                  [&keep, &logs](kube::JsonObject& object, std::string_view /*group*/,
                                 std::string_view kind) -> Result<bool> {
                      if (kind != pod_log_kind) {
                          return false;
                      }
                      return read_pod_log_item(object, keep, logs).map([] { return true; });
                  });
    return walk.read(paths, {});
}

}  // namespace

void fetch_log(const LogGet& get, std::optional<WallTime> since, const LogFilter& keep,
               PodLog& log) {
    // virt-handler's lines are about all VMs of its node.
    const auto* tail = log.container == handler_container ? "10000" : "2000";
    const auto query = kube::Query{}
                           .add("container", log.container)
                           .add("timestamps", "true")
                           .add("tailLines", tail)
                           .add("limitBytes", "8388608")
                           .add("sinceTime", since ? rfc3339(*since) : "");
    const auto body =
        get(fmt::format("{}/{}/log{}", kube::collection_path(kube::resources::pods(), log.ns),
                        log.pod, query.text()));
    if (body) {
        scan_pod_log(memory_source(*body), keep, log);
    } else if (body.error().status == 403) {
        log.state = LogState::forbidden;
    } else if (body.error().status != 404) {
        const auto& message = body.error().error.message;
        // The message starts with the request's path.
        const auto end = message.find(query.text() + ": ");
        log.state = LogState::failed;
        log.error = message.substr(end == std::string::npos ? 0 : end + query.text().size() + 2);
    }
}

void read_dumped_logs(const std::vector<std::filesystem::path>& paths, const LogFilter& keep,
                      std::vector<PodLog>& logs) {
    const auto owner = [&logs](std::string_view place) {
        return std::ranges::find_if(logs,
                                    [place](const PodLog& log) { return is_file_of(log, place); });
    };
    const OtherFiles files{
        .is_wanted = [&logs, &owner](std::string_view place) { return owner(place) != logs.end(); },
        .read = [&owner, &keep](
                    std::string_view place,
                    const ByteSource& bytes) { scan_pod_log(bytes, keep, *owner(place)); }};
    bool has_items = false;
    const auto look_for_items = [&has_items](const DumpFile& file) {
        has_items = has_items ||
                    (file.text && file.text->view().find(pod_log_kind) != std::string_view::npos);
    };
    auto read = read_dump_files(paths, DumpLimits{}, {}, look_for_items, files);
    if (read && has_items) {
        read = read_pod_log_items(paths, keep, logs);
    }
    for (auto& log : logs) {
        if (!read && log.state == LogState::absent) {
            log.state = LogState::failed;
            log.error = read.error().message;
        }
    }
}

std::string encode_pod_log(const PodLog& log) {
    boost::json::array lines;
    for (const auto& line : log.lines) {
        lines.emplace_back(encode_error_line(line));
    }
    return boost::json::serialize(boost::json::object{
        {"apiVersion", "virt-scout.io/v1alpha1"},
        {"kind", pod_log_kind},
        {"metadata", boost::json::object{{"namespace", log.ns}, {"name", log.pod}}},
        {"container", log.container},
        {"lines", std::move(lines)}});
}

}  // namespace scout::cluster
