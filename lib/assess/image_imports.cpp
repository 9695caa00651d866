// SPDX-License-Identifier: Apache-2.0
// A VM's disks are assessed with the VM. These are the other DataVolumes.
#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "assess/component_pods.h"
#include "assess/facts.h"
#include "assess/vm_facts.h"
#include "cluster/guard/by_name.h"
#include "cluster/model/find_vmi.h"

namespace scout::assess {
namespace {

bool keeps_failing(const kube::StatusRecord& volume) {
    constexpr std::int64_t repeated = 3;
    return !volume.deletion &&
           (volume.phase == "Failed" ||
            (volume.phase != "Succeeded" && volume.restarts >= repeated &&
             !kube::is_true(kube::find_condition(volume.conditions, "Running"))));
}

/// Harvester names the image after its Upgrade, and touches no node until it is imported.
bool holds_upgrade(const Facts& facts, const kube::StatusRecord& volume) {
    if (volume.meta.space != "harvester-system" || !volume.meta.name.starts_with("hvst-upgrade-") ||
        volume.deletion || volume.phase == "Succeeded") {
        return false;
    }
    const std::chrono::seconds limit =
        kube::is_true(kube::find_condition(volume.conditions, "Running")) ? usual::disk_transfer
                                                                          : usual::image_pull;
    auto since = volume.creation;
    for (const auto& each : volume.conditions) {
        since = std::max(since, time_of(each));
    }
    return keeps_failing(volume) || (since && facts.is_overdue(since, limit));
}

bool is_disk_of_a_vm(const Facts& facts, const kube::ObjectMeta& volume) {
    const auto uses_it = [&volume](const auto& vm) {
        return std::ranges::any_of(
            vm.volumes, [&volume](const auto& each) { return each.claim == volume.name; });
    };
    const auto ns = volume.space.view();
    return std::ranges::any_of(cluster::guarding::in_namespace(facts.records().vms, ns), uses_it) ||
           std::ranges::any_of(cluster::guarding::in_namespace(facts.records().vmis, ns), uses_it);
}

Problem image_import_problem(const Facts& facts, const kube::StatusRecord& volume) {
    Problem problem{
        .code = Code::kubevirt_degraded,
        .text =
            fmt::format("CDI fails to fill the DataVolume {}.", cluster::full_name(volume.meta)),
        .remedy = {.actions = {remedy::kubectl("describe dv " + kubectl_name(volume.meta))}},
        .since = volume.creation};
    for (const auto& each : volume.conditions) {
        if (!kube::is_true(&each) && !each.message.empty()) {
            problem.evidence.push_back(quote("DataVolume " + volume.meta.name, each));
        }
    }
    facts.add_warnings("DataVolume", volume.meta, std::nullopt, problem.evidence);
    if (!apply_signature(problem)) {
        apply_cause(start_cause("disk-not-ready"), nullptr, problem);
    }
    problem.cause = remedy::disk_cause(problem.cause);
    return problem;
}

Problem upgrade_image_problem(const Facts& facts, const kube::StatusRecord& volume) {
    auto problem = image_import_problem(facts, volume);
    const auto awaited = fmt::format("the import of the upgrade's image into the DataVolume {}",
                                     cluster::full_name(volume.meta));
    // Harvester sizes this volume for the image.
    if (problem.cause == "disk-full") {
        problem.remedy.text =
            fmt::format("an importer that was OOM-killed has probably left a partial image, so {}",
                        start_cause("out-of-memory/cdi").cause->fix);
    }
    problem.remedy.text +=
        "; if the import still fails, stop the upgrade, which deletes the volume, and start it "
        "again";
    problem.code = Code::drain_held;
    problem.cause = "upgrade-image";
    problem.summary = "an upgrade whose image is not imported";
    problem.text = fmt::format("Harvester's upgrade waits for {}.", awaited);
    problem.evidence = {problem.evidence.empty() ? awaited
                                                 : awaited + "; " + problem.evidence.front()};
    return problem;
}

}  // namespace

void assess_image_imports(const Facts& facts, std::vector<Subject>& out) {
    Subject subject{.kind = Kind::component, .id = "component/cdi-importer", .status = "degraded"};
    for (const auto& volume : facts.records().data_volumes) {
        if (holds_upgrade(facts, volume)) {
            subject.add(upgrade_image_problem(facts, volume));
        } else if (keeps_failing(volume) && !is_disk_of_a_vm(facts, volume.meta)) {
            subject.add(image_import_problem(facts, volume));
        }
    }
    if (!subject.problems.empty()) {
        out.push_back(std::move(subject));
    }
}

}  // namespace scout::assess
