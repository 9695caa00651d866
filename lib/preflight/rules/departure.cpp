// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/departure.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include <fmt/core.h>

#include "base/text/number.h"
#include "cluster/model/kubevirt_version.h"
#include "cluster/placement/vm_obstacles.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/policy/migration_numbers.h"
#include "migration/evacuation/evacuation_outlook.h"
#include "migration/placement/connect_url.h"
#include "preflight/model/connection_url.h"
#include "preflight/rules/path.h"

namespace scout::preflight {
namespace {

using namespace std::chrono_literals;

void judge_state(const Departure& vm, Say say) {
    // Disks that are not shared are copied between clusters.
    if (const auto reason = cluster::why_not_movable(*vm.vmi);
        reason && std::ranges::count(reason->keys, "DisksNotLiveMigratable") == 0) {
        say.fail(to_string(reason->code), reason->text);
    } else if (const auto rest = vm.object.condition("StorageLiveMigratable");
               reason && rest["status"] == "False") {
        say.fail("not-migratable", "the VM is not migratable even if its disks are copied: " +
                                       rest["message"].text());
    } else if (const auto said = vm.object.condition("LiveMigratable");
               !said || said["status"] == "Unknown") {
        say.warn("not-known", "the VMI has no LiveMigratable condition with status True or False");
    }
    say.pass("the VM is running and can be migrated");
    if (vm.object.condition("Paused")["status"] == "True") {
        say.warn("paused", "the VM is paused and will still be paused in the target");
    }
    for (const auto* type : {"HotVCPUChange", "HotMemoryChange", "VolumesChange",
                             "DecentralizedLiveMigrationFailure"}) {
        if (const auto condition = vm.object.condition(type); condition["status"] == "True") {
            say.warn("condition", fmt::format("the VMI has the condition {} {}", type,
                                              condition["message"].text()));
        }
    }
    if (vm.crossed["spec.sendTo"]) {
        say.warn("may-run-twice", fmt::format("VMIM {} has already migrated a VM with this name to "
                                              "another cluster: run 'scoutctl stuck --live'",
                                              vm.crossed.name()));
    }
    if (const auto& state = vm.vmi->migration; state && state->is_under_way() && !vm.send) {
        say.fail("other-migration",
                 "the VM is already migrating: wait for that migration to finish");
    }
}

/// The source's virt-controller waits for both, as in a local migration.
void judge_backup(const kube::Vmi& vmi, const Snapshot& source, Say say) {
    const auto* kubevirt = cluster::kubevirt_in_force(source.dump.objects.kubevirts);
    if (!cluster::kubevirt_rules(kubevirt).waits_for_backups) {
        return;
    }
    if (!vmi.traits.backup.empty()) {
        say.warn("backup",
                 "a backup of the VM is running: a migration cannot start until it finishes");
    }
    if (!vmi.traits.utility_volumes.empty()) {
        say.warn("utility-volumes", fmt::format("the VMI has utility volumes: a migration fails "
                                                "unless they are detached within {} s",
                                                cluster::utility_volumes_timeout(kubevirt)));
    }
}

void judge_shared_disks(Json spec, Say say) {
    for (const auto volume : spec["volumes"].items()) {
        const auto name = volume["name"].text();
        const auto disk = spec["domain.devices.disks"].find("name", name);
        if (volume["hostDisk.shared"] == "true") {
            say.warn("not-copied", fmt::format("shared hostDisk {} is not copied: make sure that "
                                               "the target's nodes have the same file",
                                               name));
        } else if (disk["shareable"] == "true" && is_copied(spec, name)) {
            say.fail("shared-disk",
                     fmt::format("disk {} is shareable: the VM would use a copy while other VMs "
                                 "keep using the original; detach it first",
                                 name));
        } else if (disk["lun"]) {
            say.warn("shared-disk", fmt::format("disk {} is a LUN: its identity and reservations "
                                                "are not migrated with its data",
                                                name));
        }
    }
}

void judge_node(const Departure& vm, const Snapshot& source, Say say) {
    if (vm.node == nullptr) {
        const bool known = source.knows(Kind::node) || !source.dump.objects.nodes.empty();
        say.at(known ? Severity::fail : Severity::warning, "source-node",
               "the VM's Node object was not found: the target waits for that node's labels");
        return;
    }
    const auto& labels = vm.node->labels;
    if (vm.vmi->cpu_model == "host-model" &&
        labels.with_prefix(migration::label::host_model).empty()) {
        say.fail("source-node",
                 "the VM's node has no host-model label, so the target would wait indefinitely: "
                 "check virt-handler on that node");
    } else if (labels.find(migration::label::arch) == "amd64" &&
               labels.with_prefix(migration::label::vendor).empty()) {
        say.fail("source-node",
                 "the VM's node has no CPU vendor label, which the target needs to select a node: "
                 "check virt-handler on the VM's node");
    }
    for (const auto pod : source.pods_of("virt-handler")) {
        if (pod["spec.nodeName"] == vm.node->meta.name &&
            pod.condition("Ready")["status"] != "True") {
            say.fail("controller",
                     fmt::format("virt-handler on the VM's node is not ready: check pod {}",
                                 pod.name()));
        }
    }
}

migration::MigrationLoad load_of(const Departure& vm, const probe::Path& path,
                                 std::uint64_t bits_per_second) {
    const auto exactly = [](std::uint64_t value) { return migration::Range{value, value, value}; };
    const auto memory = cluster::memory_of(*vm.vmi);
    std::uint64_t disks = 0;
    for (const auto& [volume, claim] : vm.claims) {
        if (is_copied(vm.object["spec"], volume)) {
            disks = saturated_sum(disks, static_cast<std::uint64_t>(size_of(claim)));
        }
    }
    const auto resident = std::min(memory, path.resident_bytes.value_or(memory));
    return {.memory = {resident, resident, memory},
            .dirty_rate = exactly(path.dirty_bytes_per_second.value_or(0)),
            .bandwidth = exactly(std::max<std::uint64_t>(bits_per_second / 8, 1)),
            .disks = {exactly(disks), disks}};
}

bool has_uncounted_disks(const Departure& vm) {
    const auto lacks_size = [&vm](const auto& each) {
        return is_copied(vm.object["spec"], each.first) && size_of(each.second) == 0;
    };
    return std::ranges::any_of(vm.claims, lacks_size) ||
           !std::ranges::all_of(vm.vmi->copied_disks, &kube::CopiedDisk::claimed);
}

cluster::MigrationNumbers numbers_of(const kube::Vmi& vmi, const cluster::Objects& objects) {
    const auto space = std::ranges::find_if(
        objects.namespaces, [&vmi](const auto& each) { return vmi.meta.space == each.meta.name; });
    return cluster::migration_numbers(
        vmi, space == objects.namespaces.end() ? kube::Labels{} : space->labels,
        cluster::plain_policies(objects.policies), cluster::kubevirt_in_force(objects.kubevirts));
}

}  // namespace

void judge_departure(const Departure& vm, const Snapshot& source, Findings& out) {
    judge_state(vm, {out, category::vm_state});
    judge_backup(*vm.vmi, source, {out, category::vm_state});
    judge_shared_disks(vm.object["spec"], {out, category::vm_state});
    if (vm.vmi->phase == "Running") {
        judge_node(vm, source, {out, category::vm_state});
    }
    const auto url = vm.send["spec.sendTo.connectURL"].text();
    if (vm.send && (migration::grpc_endpoint(url).find('/') != std::string_view::npos ||
                    !parse_connection_url(url))) {
        Say(out, category::network)
            .fail("url-form",
                  fmt::format("expected sendTo.connectURL in the form host:port, found '{}', which "
                              "KubeVirt cannot connect to: recreate VMIM {}",
                              url, vm.send.name()));
    }
}

void judge_url(const Departure& vm, std::string_view checked, Findings& out) {
    const auto own = parse_connection_url(vm.send["spec.sendTo.connectURL"].text());
    if (own && own->text() != parse_connection_url(checked).map(&HostPort::text).value_or("")) {
        Say(out, category::network)
            .warn("other-url", fmt::format("VMIM {} connects to {}, which was not tested: check "
                                           "this VM separately, without a URL",
                                           vm.send.name(), own->text()));
    }
}

migration::TimedMove judge_stream(const Departure& vm, const Snapshot& source,
                                  const probe::Path& path, const Limits& limits, Findings& out) {
    const bool tls = source.kubevirt()["spec.configuration.migrations.disableTLS"] != "true";
    const auto measured = bandwidth_of(
        path, tls, !vm.pod["spec.containers"].find("name", "compute")["resources.limits.cpu"]);
    const auto bits =
        measured > 0 ? measured : std::uint64_t{limits.min_bandwidth_mbps} * 1'000'000;
    const auto load = load_of(vm, path, bits);
    const auto numbers = numbers_of(*vm.vmi, source.dump.objects);
    const auto course =
        migration::forecast(
            load, numbers.settings,
            numbers.downtime_obeyed ? std::optional{numbers.settings.max_downtime} : std::nullopt)
            .expected;
    const auto limit = migration::completion_limit(
        numbers.settings, saturated_sum(load.memory.most, load.disks.counted));
    const auto seconds = fmt::format("{:.1f}", course.duration / 1.0s);
    const auto given =
        fmt::format("at {} {} Mbit/s{}", measured > 0 ? "the measured" : "an assumed",
                    bits / 1'000'000, path.dirty_bytes_per_second ? "" : " with no memory writes");
    const Say say(out, category::config);
    if (load.memory.most == 0) {
        say.warn("not-known",
                 "the VMI does not specify its memory size, so the copy time is unknown");
    } else if (course.end == migration::MigrationEnd::converged) {
        say.pass(fmt::format(
            "{}, the VM is copied in {} s{}", given, seconds,
            has_uncounted_disks(vm) ? ", excluding disks whose size or usage is unknown" : ""));
    } else {
        say.warn("time-out", fmt::format("{}, the migration does not converge within its {} s "
                                         "timeout (outcome: {}); run 'scoutctl policy VM --live'",
                                         given, limit.count(), to_string(course.end)));
    }
    say.detail("expectedEnd", to_string(course.end));
    say.detail("expectedSeconds", seconds);
    say.detail("expectedDowntimeMs", course.downtime.count());
    say.detail("completionTimeoutSeconds", limit.count());
    if (path.dirty_bytes_per_second) {
        say.detail("dirtyBytesPerSecond", *path.dirty_bytes_per_second);
    }
    const auto bytes = saturated_sum(load.memory.likely, load.disks.counted);
    const auto on_wire = std::min(bytes / (load.bandwidth.likely / 1000 + 1),
                                  static_cast<std::uint64_t>(course.duration.count()));
    return {vm.vmi->node.str(), course.duration + migration::MoveAssumptions{}.setup,
            std::chrono::milliseconds{on_wire}};
}

}  // namespace scout::preflight
