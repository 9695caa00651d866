// SPDX-License-Identifier: Apache-2.0
#include "cluster/scheduler/launcher_amounts.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "cluster/model/kubevirt_version.h"
#include "migration/core/quantity.h"
#include "migration/scheduler/node_use.h"

namespace scout::cluster {
namespace {

namespace scheduling = migration::scheduling;
using ContainerRole = LauncherContainer::Role;
using scheduling::amount_of;

constexpr double mebibyte = 1 << 20;
/// KubeVirt's releases and unmodelled devices change the overhead by less than this.
constexpr double overhead_drift = 64 * mebibyte;
constexpr std::int64_t launcher_storage = 50'000'000;
constexpr const char* kvm_device = "devices.kubevirt.io/kvm";
constexpr const char* vhost_net_device = "devices.kubevirt.io/vhost-net";
constexpr const char* iommufd_device = "devices.kubevirt.io/iommufd";

struct SupportDefaults {
    std::string_view type;
    LauncherContainer container;
};
constexpr std::array<SupportDefaults, 4> support_defaults{
    {{"guest-console-log", {ContainerRole::console_log, 5, 35'000'000, 15, 60'000'000}},
     {"container-disk", {ContainerRole::container_disk, 1, 1'000'000, 10, 40'000'000}},
     {"virtiofs", {ContainerRole::virtiofs, 10, 1'000'000, 100, 80'000'000}},
     {"sidecar", {ContainerRole::sidecar, 0, 0, 0, 0}}}};

struct AmountRange {
    double least = 0;
    double most = 0;
};

double real(std::int64_t amount) {
    return static_cast<double>(amount);
}

/// Sums are made in floating point, which is exact up to 8 PiB and does not overflow.
std::int64_t whole_amount(double amount) {
    return static_cast<std::int64_t>(std::clamp(amount, 0.0, 4e18));
}

std::optional<double> parsed_amount(std::string_view text, bool thousandths) {
    if (text.empty()) {
        return std::nullopt;
    }
    const auto amount = migration::Quantity::parse(text);
    if (!amount) {
        return std::nullopt;
    }
    return static_cast<double>(thousandths ? amount->thousandths_rounded_up()
                                           : amount->rounded_up());
}

/// Renders the containers of one VMI with the present settings.
class Renderer {
public:
    Renderer(const GuestSpec& guest, const kube::LauncherSettings& settings, bool arm, int qemu_mib)
        : guest_(guest), settings_(settings), arm_(arm), qemu_mib_(qemu_mib) {}

    [[nodiscard]] double hugepages() const {
        const auto request = memory_request(overcommit());
        return guest_.memory > 0 ? std::min(request, real(guest_.memory)) : request;
    }
    [[nodiscard]] double memory() const { return memory_base(overcommit()) + counted(overhead()); }
    [[nodiscard]] double cpu() const;
    [[nodiscard]] double threads() const {
        return 1000 * (real(guest_.vcpus) + real(guest_.io_threads));
    }
    [[nodiscard]] double overhead() const;

    [[nodiscard]] AmountRange next_memory(double present) const;
    [[nodiscard]] AmountRange next_cpu(const LauncherContainer& compute) const;
    /// `present` holds the amounts to keep where nothing is configured.
    [[nodiscard]] LauncherContainer support(LauncherContainer present) const;
    [[nodiscard]] bool logs_console() const {
        return guest_.console_log.value_or(!settings_.no_console_log);
    }
    /// Whether the launcher's request and its reported overhead are what KubeVirt computes.
    [[nodiscard]] bool confirms(const LauncherContainer& compute) const {
        return guest_.reported_overhead && explains(real(compute.memory));
    }

private:
    [[nodiscard]] double overcommit() const {
        const auto percent = settings_.memory_overcommit.value_or(0);
        return percent > 0 ? real(percent) : 100;
    }
    [[nodiscard]] double ratio() const {
        return parsed_amount(settings_.overhead_ratio.view(), true).value_or(1000) / 1000;
    }
    [[nodiscard]] bool is_guaranteed() const;
    [[nodiscard]] double memory_request(double percent) const;
    /// The memory request without the overhead.
    [[nodiscard]] double memory_base(double percent) const {
        const auto request = memory_request(percent);
        if (guest_.page_size.empty()) {
            return request;
        }
        return guest_.memory > 0 ? std::max(request - real(guest_.memory), 0.0) : 0;
    }
    [[nodiscard]] double counted(double bytes) const {
        return guest_.overcommits_overhead && guest_.page_size.empty() ? 0 : bytes;
    }
    [[nodiscard]] bool explains(double present) const;

    const GuestSpec& guest_;
    const kube::LauncherSettings& settings_;
    bool arm_;
    int qemu_mib_;
};

bool Renderer::is_guaranteed() const {
    const auto cpus = amount_of(guest_.requests, "cpu");
    const auto request = amount_of(guest_.requests, "memory");
    const auto limit = amount_of(guest_.limits, "memory");
    return guest_.dedicated_cpus || (cpus > 0 && cpus == amount_of(guest_.limits, "cpu") &&
                                     limit > 0 && (request == 0 || request == limit));
}

double Renderer::memory_request(double percent) const {
    for (const auto* amounts : {&guest_.requests, &guest_.limits}) {
        if (const auto bytes = amount_of(*amounts, "memory"); bytes > 0) {
            return real(bytes);
        }
    }
    return std::floor(real(guest_.memory) * 100 / percent);
}

double Renderer::overhead() const {
    const double processes = 25 + 100 + 25 + 40 + qemu_mib_;  // monitor, launcher, libvirt
    constexpr double io_thread = 8;
    const auto kilobytes = [](double amount) { return std::ceil(amount / 1000); };
    const auto page_tables =
        std::floor(kilobytes(real(amount_of(guest_.requests, "memory"))) * 1000 / 512);
    auto bytes = page_tables + real(guest_.device_overhead) +
                 (mebibyte * (processes + io_thread + (8 * real(guest_.vcpus)) + (arm_ ? 128 : 0) +
                              (is_guaranteed() ? 100 : 0)));
    bytes += 1000 * std::trunc(kilobytes(bytes) * (ratio() - 1));
    bytes += guest_.passt ? 250 * mebibyte : 0;
    for (const auto& name : guest_.bindings) {
        bytes +=
            parsed_amount(settings_.binding_overhead.find(name).value_or(""), false).value_or(0);
    }
    return bytes;
}

double Renderer::cpu() const {
    if (guest_.dedicated_cpus) {
        return threads() + (guest_.isolated_emulator ? 1000 : 0);
    }
    if (guest_.requests.contains("cpu")) {
        return real(amount_of(guest_.requests, "cpu"));
    }
    const auto allocation = settings_.cpu_allocation_ratio.value_or(0);
    return std::ceil(threads() / (allocation > 0 ? real(allocation) : 10));
}

/// Whether KubeVirt computes this memory request with some memoryOvercommit.
bool Renderer::explains(double present) const {
    const auto reported = guest_.reported_overhead;
    const auto base = present - counted(reported ? real(*reported) : overhead());
    const auto percent = base > 0 ? std::round(real(guest_.memory) * 100 / base) : 0;
    return std::abs(base - memory_base(100)) <= overhead_drift ||
           (percent > 0 && base == memory_base(percent));
}

AmountRange Renderer::next_memory(double present) const {
    const auto next = memory();
    const bool configured =
        ratio() != 1 || memory_base(overcommit()) != memory_base(100) || !guest_.bindings.empty();
    const bool is_close = std::abs(next - present) <= overhead_drift;
    if (is_close && (next <= present || !(configured || guest_.reported_overhead))) {
        return {present, present};
    }
    if (explains(present) || (configured && next > present)) {
        return {next, next};
    }
    // A setting that was removed or lowered would cause this, but so would an admission webhook.
    constexpr double highest_ratio = 10;
    const auto base = memory_base(overcommit());
    if (present < base || (present > next && present <= base + (highest_ratio * overhead()))) {
        return {std::min(next, present), std::max(next, present)};
    }
    return {present, present};
}

AmountRange Renderer::next_cpu(const LauncherContainer& compute) const {
    const auto present = real(compute.cpu);
    if (guest_.dedicated_cpus || guest_.requests.contains("cpu") || present <= 0) {
        return {present, present};
    }
    const auto next = cpu();
    const auto former_ratio = std::round(threads() / present);
    const bool explained = former_ratio >= 1 && std::ceil(threads() / former_ratio) == present;
    const bool configured = settings_.cpu_allocation_ratio.has_value();
    if ((explained && (configured || confirms(compute))) || (configured && next > present)) {
        return {next, next};
    }
    return explained ? AmountRange{std::min(next, present), std::max(next, present)}
                     : AmountRange{present, present};
}

LauncherContainer Renderer::support(LauncherContainer present) const {
    const auto& [type, defaults] = *std::ranges::find(
        support_defaults, present.role, [](const auto& each) { return each.container.role; });
    const auto found =
        std::ranges::find(settings_.support, kube::SharedText{type}, &kube::SupportResources::type);
    const auto set = found == settings_.support.end() ? kube::SupportResources{} : *found;
    const auto take = [](std::int64_t& amount, const kube::SharedText& text, bool cpus,
                         std::int64_t least) {
        amount =
            whole_amount(parsed_amount(text.view(), cpus).value_or(real(std::max(amount, least))));
    };
    take(present.cpu, set.cpu, true, defaults.cpu);
    take(present.memory, set.memory, false, defaults.memory);
    take(present.cpu_limit, set.cpu_limit, true, defaults.cpu_limit);
    take(present.memory_limit, set.memory_limit, false, defaults.memory_limit);
    // The API server makes a missing request equal to the limit.
    const bool equal = is_guaranteed();
    present.cpu = equal || present.cpu == 0 ? present.cpu_limit : present.cpu;
    present.memory = equal || present.memory == 0 ? present.memory_limit : present.memory;
    return present;
}

void change_amount(scheduling::Resources& amounts, const char* name, double by) {
    if (by != 0) {
        amounts[name] = whole_amount(real(amount_of(amounts, name)) + by);
    }
}

void count_container(const LauncherContainer& container, double times, LauncherAmounts& out) {
    for (auto* requests : {&out.most, &out.least}) {
        change_amount(*requests, "cpu", times * real(container.cpu));
        change_amount(*requests, "memory", times * real(container.memory));
    }
    change_amount(out.limits, "cpu", times * real(container.cpu_limit));
    change_amount(out.limits, "memory", times * real(container.memory_limit));
}

void request_device(const char* name, bool wanted, LauncherAmounts& out) {
    for (auto* requests : {&out.most, &out.least}) {
        if (wanted) {
            requests->try_emplace(name, 1);
        } else {
            requests->erase(name);
        }
    }
}

/// Replaces the compute container's amounts. Without a limit of the VMI, KubeVirt sets twice the
/// memory request and one CPU for each thread, if a quota restricts limits.
void replace_compute(const Renderer& renderer, const GuestSpec& guest,
                     const LauncherContainer& present, AmountRange memory, AmountRange cpu,
                     LauncherAmounts& out) {
    const auto request = real(present.memory);
    const auto limit = real(present.memory_limit);
    change_amount(out.most, "memory", memory.most - request);
    change_amount(out.least, "memory", memory.least - request);
    change_amount(out.most, "cpu", cpu.most - real(present.cpu));
    change_amount(out.least, "cpu", cpu.least - real(present.cpu));
    if (guest.limits.contains("memory") || guest.dedicated_cpus) {
        const auto own = real(amount_of(guest.limits, "memory"));
        const auto fresh = guest.page_size.empty() ? own + renderer.overhead() : 0;
        change_amount(out.limits, "memory",
                      limit > 0 ? memory.least - request : std::max(fresh, memory.least));
    } else {
        const auto factor = limit > 0 && request > 0 ? limit / request : 2;
        change_amount(out.limits, "memory", std::round(memory.least * factor) - limit);
    }
    if (present.cpu_limit == 0) {
        const auto own = real(amount_of(guest.limits, "cpu"));
        change_amount(out.limits, "cpu", own > 0 ? own : renderer.threads());
    }
}

LauncherAmounts amounts_of_spec(const Renderer& renderer, const GuestSpec& guest,
                                const ObjectIndex& index, bool emulation) {
    LauncherAmounts out;
    out.most = guest.requests;
    out.most.erase("cpu");
    out.most.erase("memory");
    scheduling::add(out.most, guest.devices);
    scheduling::add(out.most,
                    {{"ephemeral-storage", launcher_storage * (1 + guest.container_disks)}});
    if (!guest.page_size.empty()) {
        out.most["hugepages-" + guest.page_size] = whole_amount(renderer.hugepages());
    }
    out.least = out.most;
    replace_compute(renderer, guest, {}, {renderer.memory(), renderer.memory()},
                    {renderer.cpu(), renderer.cpu()}, out);
    count_container(renderer.support({.role = ContainerRole::console_log}),
                    renderer.logs_console() ? 1 : 0, out);
    count_container(renderer.support({.role = ContainerRole::container_disk}),
                    real(guest.container_disks), out);
    request_device(kvm_device, !emulation, out);
    request_device(vhost_net_device, !emulation && guest.needs_vhost_net, out);
    request_device("devices.kubevirt.io/tun", guest.needs_tun, out);
    request_device("devices.kubevirt.io/vhost-vsock", guest.needs_vsock, out);
    // Every node of a cluster has these. If none lists one, the nodes were trimmed.
    for (auto* requests : {&out.most, &out.least}) {
        std::erase_if(*requests, [&index](const auto& each) {
            const auto& name = each.first;
            return !index.is_offered(name) && (name == "cpu" || name == "ephemeral-storage" ||
                                               name.starts_with("devices.kubevirt.io/"));
        });
    }
    return out;
}

void replace_containers(const Renderer& renderer, const GuestSpec& guest, const ScheduledPod& pod,
                        const kube::LauncherSettings& settings, LauncherAmounts& out) {
    bool has_log = false;
    bool log_expected = std::ranges::any_of(
        settings.support, [](const auto& each) { return each.type == "guest-console-log"; });
    for (const auto& container : pod.containers) {
        if (container.role == ContainerRole::compute) {
            replace_compute(renderer, guest, container,
                            renderer.next_memory(real(container.memory)),
                            renderer.next_cpu(container), out);
            log_expected = log_expected || renderer.confirms(container);
            continue;
        }
        const bool is_log = container.role == ContainerRole::console_log;
        has_log = has_log || is_log;
        count_container(renderer.support(container), !is_log || renderer.logs_console() ? 1 : 0,
                        out);
        count_container(container, -1, out);
    }
    if (!has_log && log_expected && renderer.logs_console()) {
        count_container(renderer.support({.role = ContainerRole::console_log}), 1, out);
    }
}

void replace_devices(const ObjectIndex& index, const GuestSpec& guest, bool was_emulated,
                     LauncherAmounts& out) {
    const auto& kubevirt = *index.kubevirt();
    if (kubevirt.launcher.emulation) {
        request_device(kvm_device, false, out);
        request_device(vhost_net_device, false, out);
    } else if (was_emulated || (index.is_offered(kvm_device) && !out.most.contains(kvm_device) &&
                                !out.most.contains("devices.kubevirt.io/mshv"))) {
        request_device(kvm_device, true, out);
        request_device(vhost_net_device,
                       guest.needs_vhost_net && index.is_offered(vhost_net_device), out);
    }
    if (gate_enabled(&kubevirt, "IOMMUFD")) {
        request_device(iommufd_device, true, out);
    }
}

}  // namespace

LauncherAmounts launcher_amounts(const ObjectIndex& index, const kube::Vmi& vmi,
                                 const kube::LauncherPod* launcher, const VmiWishes* spec) {
    static const kube::LauncherSettings defaults;
    const auto* pod = index.pod_of(launcher);
    const auto* wishes = spec != nullptr ? spec : index.wishes_of(vmi);
    LauncherAmounts out;
    if (pod != nullptr) {
        out = {.most = pod->when_new(), .least = pod->when_new(), .limits = pod->limits};
    }
    if (wishes == nullptr || !wishes->guest.has_memory()) {
        return out;
    }
    const auto& settings = index.kubevirt() == nullptr ? defaults : index.kubevirt()->launcher;
    const Renderer renderer(wishes->guest, settings, vmi.architecture == "arm64",
                            kubevirt_rules(index.kubevirt()).qemu_overhead_mib);
    if (pod == nullptr) {
        return amounts_of_spec(renderer, wishes->guest, index, settings.emulation);
    }
    if (index.kubevirt() != nullptr && !pod->containers.empty()) {
        replace_containers(renderer, wishes->guest, *pod, settings, out);
        replace_devices(index, wishes->guest, launcher->allows_emulation, out);
    }
    return out;
}

}  // namespace scout::cluster
