// SPDX-License-Identifier: Apache-2.0
#include "pressure/kubelet_config.h"

#include <algorithm>
#include <chrono>
#include <system_error>
#include <utility>

#include "base/os/files.h"
#include "base/text/go_duration.h"
#include "base/text/number.h"
#include "migration/core/quantity.h"
#include "pressure/kubelet_fields.h"

namespace scout::pressure {
namespace {

Status read_duration(const char* field, const std::string& text, std::chrono::milliseconds& into) {
    if (text.empty()) {
        return {};
    }
    const auto time = parse_go_duration(text);
    if (!time) {
        return fail(Error{time.error()}.within(field));
    }
    into = *time;
    return {};
}

Result<migration::NodeShutdown> shutdown_of(const KubeletFields& fields) {
    migration::NodeShutdown shutdown{.by_priority = fields.shutdown_by_priority};
    for (auto& status :
         {read_duration("shutdownGracePeriod", fields.shutdown_total, shutdown.total),
          read_duration("shutdownGracePeriodCriticalPods", fields.shutdown_critical,
                        shutdown.critical)}) {
        if (!status) {
            return fail(status.error());
        }
    }
    if (shutdown.critical > shutdown.total) {
        return fail(Errc::invalid,
                    "shutdownGracePeriodCriticalPods: must not exceed shutdownGracePeriod, which "
                    "includes it");
    }
    if (!shutdown.by_priority.empty() && shutdown.total > std::chrono::milliseconds{0}) {
        return fail(
            Errc::invalid,
            "shutdownGracePeriodByPodPriority: cannot be combined with shutdownGracePeriod");
    }
    return shutdown;
}

std::uint64_t pids_of(const migration::KubeletEvictionFields::Texts& reserved) {
    const auto found = reserved.find("pid");
    if (found == reserved.end()) {
        return 0;
    }
    const auto count = migration::Quantity::parse(found->second);
    return count ? count->rounded_up() : 0;
}

/// Applies no default: a missing evictionHard means no hard threshold.
Result<KubeletConfig> config_of(KubeletFields fields) {
    fields.eviction.merge_defaults = false;
    if (!fields.eviction.hard) {
        fields.eviction.hard.emplace();
    }
    auto eviction = migration::kubelet_eviction(fields.eviction);
    if (!eviction) {
        return fail(std::move(eviction.error()).within("kubelet's configuration"));
    }
    auto shutdown = shutdown_of(fields);
    if (!shutdown) {
        return fail(std::move(shutdown.error()).within("kubelet's configuration"));
    }
    const auto& enforced = fields.eviction.enforced;
    const bool reserves = !enforced || std::ranges::find(*enforced, "pods") != enforced->end();
    const auto reserved =
        saturated_sum(pids_of(fields.system_reserved), pids_of(fields.kube_reserved));
    return KubeletConfig{.eviction = *std::move(eviction),
                         .shutdown = *std::move(shutdown),
                         .cgroup_root = std::move(fields.cgroup_root),
                         .hugepage_gate = fields.hugepage_gate,
                         .reserved_pids = reserves ? reserved : 0};
}

/// See loadConfigFile in Kubernetes' cmd/kubelet/app/server.go.
void add_default_thresholds(migration::KubeletEvictionFields& fields) {
    const auto& defaults = migration::default_hard_thresholds();
    if (!fields.hard) {
        fields.hard = defaults;
    } else if (fields.merge_defaults) {
        fields.hard->insert(defaults.begin(), defaults.end());
    }
}

/// Lists `*.conf` as Go's filepath.WalkDir does: depth first, by name, hidden files included.
Result<std::vector<std::filesystem::path>> list_drop_ins(const std::filesystem::path& folder) {
    namespace fs = std::filesystem;
    std::vector<fs::path> paths;
    std::error_code error;
    std::size_t entries = 0;
    for (fs::recursive_directory_iterator entry{folder, error};
         !error && entry != fs::recursive_directory_iterator{}; entry.increment(error)) {
        std::error_code ignored;
        if (entry->path().filename().string().ends_with(".conf") &&
            !fs::is_directory(entry->symlink_status(ignored))) {
            paths.push_back(entry->path());
        }
        if (paths.size() > drop_ins_limit || ++entries > folder_limit) {
            return fail(Errc::invalid, folder.string() + ": expected at most " +
                                           std::to_string(drop_ins_limit) +
                                           " drop-in files, found more");
        }
    }
    if (error) {
        return fail(error == std::errc::no_such_file_or_directory ? Errc::not_found : Errc::invalid,
                    folder.string() + ": expected a directory: " + error.message());
    }
    std::sort(paths.begin(), paths.end());
    return paths;
}

}  // namespace

Result<KubeletConfig> parse_kubelet_config(const KubeletFiles& files) {
    KubeletFields fields;
    for (const auto& file : files.main) {
        if (auto applied = apply_kubelet_file(file, fields); !applied) {
            return fail(std::move(applied.error()));
        }
    }
    if (!files.main.empty() || files.drop_ins.empty()) {
        add_default_thresholds(fields.eviction);
    }
    // The kubelet merges drop-ins through JSON that omits empty lists, and then sets defaults.
    auto& enforced = fields.eviction.enforced;
    if ((files.has_folder || !files.drop_ins.empty()) && enforced && enforced->empty()) {
        enforced.reset();
    }
    for (const auto& file : files.drop_ins) {
        if (auto applied = apply_kubelet_file(file, fields); !applied) {
            return fail(std::move(applied.error()));
        }
    }
    return config_of(std::move(fields));
}

Result<KubeletConfig> parse_configz(const std::string& response) {
    KubeletFields fields;
    fields.eviction.enforced.emplace();  // the response omits an empty list
    if (auto applied = apply_configz(response, fields); !applied) {
        return fail(std::move(applied.error()));
    }
    return config_of(std::move(fields));
}

Result<KubeletFiles> read_kubelet_files(const KubeletConfigPlaces& places) {
    KubeletFiles files;
    if (!places.file.empty()) {
        auto text = read_file(places.file, kubelet_file_limit);
        if (text) {
            files.main.push_back({.name = places.file.string(), .text = *std::move(text)});
        } else if (places.file_must_be || text.error().code != Errc::not_found) {
            return fail(std::move(text.error()));
        }
    }
    if (places.folder.empty()) {
        return files;
    }
    files.has_folder = true;
    const auto paths = list_drop_ins(places.folder);
    if (!paths) {
        return fail(paths.error());
    }
    for (const auto& path : *paths) {
        auto text = read_file(path, kubelet_file_limit);
        if (!text) {
            return fail(std::move(text.error()));
        }
        files.drop_ins.push_back({.name = path.string(), .text = *std::move(text)});
    }
    return files;
}

}  // namespace scout::pressure
