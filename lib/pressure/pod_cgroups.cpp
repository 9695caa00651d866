// SPDX-License-Identifier: Apache-2.0
#include "pressure/pod_cgroups.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "pressure/pod_uid.h"

namespace scout::pressure {
namespace {

std::vector<std::string> names_in(std::string_view root) {
    std::vector<std::string> names;
    while (!root.empty()) {
        const auto end = std::min(root.find('/'), root.size());
        if (const auto name = root.substr(0, end); !name.empty() && name != "." && name != "..") {
            names.emplace_back(name);
        }
        root.remove_prefix(std::min(end + 1, root.size()));
    }
    return names;
}

std::filesystem::path place_of(std::vector<std::string> names, CgroupDriver driver) {
    std::filesystem::path path;
    std::string unit;
    for (auto& name : names) {
        if (driver == CgroupDriver::cgroupfs) {
            path /= name;
            continue;
        }
        // systemd parts the levels of a slice's name by dashes, so that none may be in a level.
        std::replace(name.begin(), name.end(), '-', '_');
        unit += (unit.empty() ? "" : "-") + name;
        path /= unit + ".slice";
    }
    return path;
}

/// What may not be there: a controller that is off, a kernel that does not count it.
template <class Parse>
auto read_if_there(const std::filesystem::path& file, Parse parse) {
    const auto value = read_kernel_file(file, parse);
    return value ? std::optional{*value} : std::nullopt;
}

/// The lines of a cgroup's `cgroup.procs`; 0 if the cgroup does not exist.
std::optional<std::uint64_t> listed_processes(const std::filesystem::path& cgroup) {
    constexpr std::size_t max_size = std::size_t{1} << 20U;
    const auto text = read_file(cgroup / "cgroup.procs", max_size);
    if (!text) {
        return text.error().code == Errc::not_found ? std::optional<std::uint64_t>{0}
                                                    : std::nullopt;
    }
    return static_cast<std::uint64_t>(std::ranges::count(*text, '\n'));
}

/// The kubelet's ProcessCount of a pod. cgroup v2 lists a process of another PID namespace as 0.
/// cgroup v1 omits it, so an agent in a container finds no process there and cannot count.
std::optional<std::uint64_t> count_processes(const std::filesystem::path& pod) {
    namespace fs = std::filesystem;
    std::uint64_t count = 0;
    bool cri_o = false;
    std::error_code error;
    for (fs::directory_iterator entry{pod, error}; !error && entry != fs::directory_iterator{};
         entry.increment(error)) {
        const auto name = entry->path().filename().string();
        std::error_code gone;
        if (!entry->is_directory(gone) || name.starts_with("crio-conmon-")) {
            continue;
        }
        cri_o = cri_o || name.starts_with("crio-");
        // crun puts a container's processes into the child cgroup "container".
        for (const auto& cgroup : {entry->path(), entry->path() / "container"}) {
            const auto listed = listed_processes(cgroup);
            if (!listed) {
                return std::nullopt;
            }
            count += *listed;
        }
    }
    if (error || count == 0) {
        return std::nullopt;
    }
    // Except with CRI-O, the kubelet does not count the sandbox's pause process.
    return cri_o ? count : count - 1;
}

std::optional<ContainerMemory> container_memory(const std::filesystem::path& folder,
                                                CgroupVersion version) {
    const bool v2 = version == CgroupVersion::v2;
    const auto used = working_set(folder, version);
    const auto cache = read_kernel_file(folder / "memory.stat", [v2](std::string_view text) {
        return parse_stat(text, v2 ? "active_file" : "total_active_file");
    });
    const auto limit =
        read_kernel_file(folder / (v2 ? "memory.max" : "memory.limit_in_bytes"), parse_limit);
    if (!used || !cache || !limit) {
        return std::nullopt;
    }
    return ContainerMemory{.used = *used - std::min(*used, *cache), .limit = *limit};
}

std::optional<ContainerMemory> largest_container(const std::filesystem::path& pod,
                                                 CgroupVersion version) {
    namespace fs = std::filesystem;
    std::optional<ContainerMemory> largest;
    std::error_code error;
    for (fs::directory_iterator entry{pod, error}; !error && entry != fs::directory_iterator{};
         entry.increment(error)) {
        if (std::error_code gone; !entry->is_directory(gone)) {
            continue;
        }
        const auto memory = container_memory(entry->path(), version);
        if (!memory) {
            return std::nullopt;
        }
        if (!largest || memory->used > largest->used) {
            largest = memory;
        }
    }
    return error ? std::nullopt : largest;
}

}  // namespace

std::string_view to_string(QosClass qos) noexcept {
    switch (qos) {
        case QosClass::burstable:
            return "Burstable";
        case QosClass::guaranteed:
            return "Guaranteed";
        case QosClass::best_effort:
            return "BestEffort";
    }
    return "";
}

std::optional<std::uint64_t> PodUsage::memory_request() const noexcept {
    switch (qos) {
        case QosClass::burstable:
            return std::nullopt;
        case QosClass::guaranteed:
            return limit;
        case QosClass::best_effort:
            return 0;
    }
    return std::nullopt;
}

std::filesystem::path pods_cgroup(std::string_view root, CgroupDriver driver) {
    auto names = names_in(root);
    names.emplace_back("kubepods");
    return place_of(std::move(names), driver);
}

std::filesystem::path pod_cgroup(std::string_view root, CgroupDriver driver, QosClass qos,
                                 std::string_view pod_uid) {
    auto names = names_in(root);
    names.emplace_back("kubepods");
    if (qos != QosClass::guaranteed) {
        names.emplace_back(qos == QosClass::burstable ? "burstable" : "besteffort");
    }
    names.push_back("pod" + std::string{pod_uid});
    return place_of(std::move(names), driver);
}

PodCgroups::PodCgroups(std::filesystem::path cgroups, std::string root)
    : cgroups_(std::move(cgroups)), root_(std::move(root)) {}

template <class T, class Read>
Result<T> PodCgroups::find(std::string_view pod_uid, Read read_place) const {
    if (auto checked = check_pod_uid(pod_uid); !checked) {
        return fail(std::move(checked.error()));
    }
    const auto version = cgroup_version(cgroups_);
    if (!version) {
        return fail(version.error());
    }
    for (const auto driver : {CgroupDriver::systemd, CgroupDriver::cgroupfs}) {
        for (const auto qos : {QosClass::burstable, QosClass::guaranteed, QosClass::best_effort}) {
            const auto place = pod_cgroup(root_, driver, qos, pod_uid);
            auto usage = read_place(place, qos, *version);
            if (usage || usage.error().code != Errc::not_found) {
                return usage;
            }
        }
    }
    return fail(Errc::not_found,
                "pod " + std::string{pod_uid} + ": no cgroup found under " + cgroups_.string());
}

Result<PodUsage> PodCgroups::read(std::string_view pod_uid) const {
    return find<PodUsage>(pod_uid, [this](const auto& place, QosClass qos, CgroupVersion version) {
        return version == CgroupVersion::v2 ? read_v2(place, qos) : read_v1(place, qos);
    });
}

Result<std::uint64_t> PodCgroups::read_working_set(std::string_view pod_uid) const {
    return find<std::uint64_t>(pod_uid, [this](const auto& place, QosClass, CgroupVersion version) {
        return working_set((version == CgroupVersion::v2 ? cgroups_ : cgroups_ / "memory") / place,
                           version);
    });
}

Result<PodUsage> PodCgroups::read_v2(const std::filesystem::path& place, QosClass qos) const {
    const auto folder = cgroups_ / place;
    const auto memory = read_kernel_file(folder / "memory.current", parse_number);
    if (!memory) {
        return fail(memory.error());
    }
    const auto used = working_set(folder, CgroupVersion::v2);
    if (!used) {
        return fail(used.error());
    }
    const auto limit = read_kernel_file(folder / "memory.max", parse_limit);
    if (!limit) {
        return fail(limit.error());
    }
    return PodUsage{.qos = qos,
                    .working_set = *used,
                    .memory = *memory,
                    .limit = *limit,
                    .swap = read_if_there(folder / "memory.swap.current", parse_number),
                    .tasks = read_if_there(folder / "pids.current", parse_number),
                    .memory_stall = read_if_there(folder / "memory.pressure", parse_stall),
                    .io_stall = read_if_there(folder / "io.pressure", parse_stall),
                    .processes = count_processes(folder),
                    .largest_container = largest_container(folder, CgroupVersion::v2)};
}

Result<PodUsage> PodCgroups::read_v1(const std::filesystem::path& place, QosClass qos) const {
    const auto folder = cgroups_ / "memory" / place;
    const auto memory = read_kernel_file(folder / "memory.usage_in_bytes", parse_number);
    if (!memory) {
        return fail(memory.error());
    }
    const auto used = working_set(folder, CgroupVersion::v1);
    if (!used) {
        return fail(used.error());
    }
    const auto limit = read_kernel_file(folder / "memory.limit_in_bytes", parse_limit);
    if (!limit) {
        return fail(limit.error());
    }
    // Of both together; not there without swap accounting.
    const auto with_swap = read_if_there(folder / "memory.memsw.usage_in_bytes", parse_number);
    return PodUsage{
        .qos = qos,
        .working_set = *used,
        .memory = *memory,
        .limit = *limit,
        .swap =
            with_swap ? std::optional{*with_swap - std::min(*with_swap, *memory)} : std::nullopt,
        .tasks = read_if_there(cgroups_ / "pids" / place / "pids.current", parse_number),
        .memory_stall = {},
        .io_stall = {},
        .processes = count_processes(folder),
        .largest_container = largest_container(folder, CgroupVersion::v1)};
}

}  // namespace scout::pressure
