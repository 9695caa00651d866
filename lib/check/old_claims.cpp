// SPDX-License-Identifier: Apache-2.0
// The claims that disk moves have left behind.
#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "check/evaluation.h"
#include "check/findings.h"
#include "cluster/advice/remedies.h"
#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_history.h"
#include "cluster/guard/disk_text.h"
#include "cluster/model/disk_move_record.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/coverage.h"

namespace scout::check {
namespace {

remedy::Remedy claim_deletion(const cluster::SchedulingObjects& objects,
                              const cluster::VolumeClaim& claim) {
    // CDI would create the claim of a DataVolume again.
    const auto* kind = claim.owner_kind == "DataVolume" ? "DataVolume" : "PersistentVolumeClaim";
    remedy::Remedy out{.text =
                           "once you have verified the guest's data, delete the claim and any "
                           "ended launcher pod that holds it",
                       .named_risk = "deletes-data"};
    // A claim stays Terminating while a pod names it, even one that has ended.
    for (const auto& pod : cluster::guarding::in_namespace(objects.pods, claim.meta.space.view())) {
        if (pod.final && pod.launcher && std::ranges::count(pod.pod.claims, claim.meta.name) > 0) {
            out.actions.emplace_back(
                remedy::Delete{.object = cluster::object_ref("Pod", pod.meta)});
        }
    }
    out.actions.emplace_back(remedy::Delete{.object = cluster::object_ref(kind, claim.meta)});
    return out;
}

void find_labelled_claims(const Evaluation& input, Findings& out) {
    namespace marks = cluster::disk_move;
    using cluster::Input;
    const cluster::Coverage coverage(input.dump);
    for (const auto& claim : input.dump.objects.scheduling->claims) {
        const auto role = claim.labels.find(marks::role_label);
        if (!role) {
            continue;
        }
        const auto vm = fmt::format("{}/{}", claim.meta.space.view(),
                                    claim.annotations.find(marks::vm_annotation).value_or(""));
        if (role == marks::role_new && input.adviser().guard().disks_of(vm).has_record) {
            continue;
        }
        const bool is_old = role == marks::role_old;
        Problem problem{.code = Code::old_claim,
                        .cause = is_old ? "disk-moved" : "disk-unused",
                        .summary = is_old ? "a claim that a disk has moved from"
                                          : "a claim of a disk move that did not finish",
                        .text = fmt::format("A disk move of {} has left this claim behind.", vm),
                        .remedy = claim_deletion(*input.dump.objects.scheduling, claim)};
        if (const auto missing = coverage.first_missing({Input::vms, Input::vmis, Input::pods})) {
            problem.remedy = {.text = fmt::format(
                                  "keep the claim, because it may be in use and the input lacks {}",
                                  cluster::input_info(*missing).text)};
        }
        out.add(std::move(problem), "pvc/" + cluster::full_name(claim.meta));
    }
}

void find_unverified_copies(const Evaluation& input, Findings& out) {
    const auto& objects = input.dump.objects;
    for (const auto& vm : objects.guard->vms) {
        if (!vm.fields.contains(cluster::guarding::recorded_copies)) {
            continue;
        }
        const auto disks = input.adviser().guard().disks_of(cluster::full_name(vm.meta));
        for (const auto& change : disks.changes) {
            const auto* claim = cluster::guarding::named(objects.scheduling->claims,
                                                         vm.meta.space.view(), change.current);
            if (claim != nullptr && disks.cause == cluster::DiskCause::unverified) {
                out.add(
                    {.code = Code::old_claim,
                     .cause = std::string{to_string(disks.cause)},
                     .summary = std::string{summary_of(disks.cause)},
                     .text = disk_text(disks),
                     .remedy =
                         {.text = fmt::format(
                              "keep the claim until you have verified the data in the guest of {}",
                              cluster::full_name(vm.meta))}},
                    "pvc/" + cluster::full_name(claim->meta));
            }
        }
    }
}

}  // namespace

void find_old_claims(const Evaluation& input, Findings& out) {
    if (input.dump.objects.scheduling != nullptr && input.dump.objects.guard != nullptr) {
        find_labelled_claims(input, out);
        find_unverified_copies(input, out);
    }
}

}  // namespace scout::check
