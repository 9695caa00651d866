// SPDX-License-Identifier: Apache-2.0
#include "cluster/advice/disk_remedy.h"

#include <algorithm>
#include <string>
#include <string_view>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "cluster/advice/remedies.h"
#include "cluster/guard/by_name.h"
#include "cluster/guard/disk_text.h"
#include "cluster/guard/subject.h"
#include "cluster/model/find_vmi.h"

namespace scout::cluster {
namespace {

/// The patch fails if the VM has changed since it was read, because it may not be safe then.
remedy::Action name_good_claims(const guarding::Subject& vm, const DiskComparison& disks) {
    boost::json::array patch;
    const auto add = [&patch](std::string_view verb, std::string_view path,
                              std::string_view value) {
        patch.emplace_back(boost::json::object{{"op", verb}, {"path", path}, {"value", value}});
    };
    if (!vm.vm->meta.version.empty()) {
        add("test", "/metadata/resourceVersion", vm.vm->meta.version);
    }
    const auto volumes = vm.next_volumes();
    for (const auto& change : disks.changes) {
        const auto volume = std::ranges::find(volumes, change.volume, &guarding::GuestVolume::name);
        const auto* good = vm.claim(change.current);
        // A DataVolume may have a template, and KubeVirt swaps a hotplugged disk at once.
        if (volume == volumes.end() || volume->kind != "persistentVolumeClaim" ||
            volume->is_hotplugged || good == nullptr || good->claim.deleting ||
            good->owner_kind == "DataVolume") {
            return remedy::Manual{.vm = full_name(vm.vm->meta)};
        }
        const auto path =
            fmt::format("/spec/template/spec/volumes/{}/persistentVolumeClaim/claimName",
                        volume - volumes.begin());
        add("test", path, change.next);
        add("replace", path, change.current);
    }
    if (disks.state == DiskState::split) {
        add("add", "/spec/updateVolumesStrategy", "Replacement");
    }
    return remedy::Patch{.object = object_ref("VirtualMachine", vm.vm->meta),
                         .body = boost::json::serialize(patch),
                         .type = remedy::Patch::Type::json};
}

remedy::Patch run_strategy_patch(const kube::ObjectMeta& vm, std::string_view strategy) {
    return {.object = object_ref("VirtualMachine", vm),
            .body = fmt::format(R"({{"spec":{{"running":null,"runStrategy":"{}"}}}})", strategy)};
}

remedy::Remedy finish_copy(const guarding::Subject& vm, const DiskComparison& disks) {
    remedy::Remedy out{.text = "migrate the VM (with --force while a new claim is unbound)",
                       .if_refused = way_back(disks),
                       .named_risk = "copies-disk"};
    const auto& last = vm.vmi->migration;
    const auto* change = kube::find_condition(vm.vmi->conditions, "VolumesChange");
    const auto since = change == nullptr ? WallTime{} : change->since;
    const auto has_failed = [&vm, since](const kube::Migration& each) {
        return each.vmi_name == vm.name && each.phase == "Failed" &&
               each.failed_at.value_or(since) >= since;
    };
    if ((last && last->failed && last->end.value_or(since) >= since) ||
        std::ranges::any_of(guarding::in_namespace(vm.objects->migrations, vm.ns), has_failed)) {
        return {.text = "remove the cause of the failed migration before another attempt, or " +
                        out.if_refused,
                .actions = {remedy::scoutctl("why " + shell_word(full_name(vm.vm->meta)))}};
    }
    if (const auto strategy = vm.run_strategy();
        strategy == "Always" || strategy == "RerunOnFailure") {
        out.text = fmt::format(
            R"(set the run strategy Manual, {}, and after the copy repeat the patch with "{}")",
            out.text, strategy);
        out.actions.emplace_back(run_strategy_patch(vm.vm->meta, "Manual"));
    }
    out.text += "; or " + out.if_refused;
    out.actions.emplace_back(remedy::Migrate{.vm = full_name(vm.vm->meta)});
    return out;
}

}  // namespace

remedy::Run move_disks_action(const std::string& vm) {
    return {.tool = remedy::Run::Tool::scoutctl,
            .arguments = fmt::format("migrate {} --move-disks", shell_word(vm))};
}

remedy::Remedy disk_remedy(const Objects& objects, const kube::ObjectMeta& vm,
                           const DiskComparison& disks) {
    const auto subject = guarding::find_subject(objects, vm.space.view(), vm.name);
    remedy::Remedy out{.text = way_back(disks), .actions = {remedy::Manual{}}};
    if (disks.has_record && disks.cause == DiskCause::cut_off) {
        out.actions = {move_disks_action(full_name(vm))};
    }
    if (subject.vm == nullptr || !disks.is_certain || disks.has_record) {
        return out;
    }
    if (disks.cause == DiskCause::waiting) {
        return finish_copy(subject, disks);
    }
    const bool is_copying = disks.state == DiskState::copying;
    if (disks.has_vmi && disks.state >= DiskState::needs_recovery) {
        out.actions = {run_strategy_patch(vm, "Halted"), remedy::Manual{}};
    } else if (disks.cause == DiskCause::replaced) {
        // The change may be deliberate. The refusal of a restart names both claims.
        out.actions.emplace_back(remedy::Restart{.vm = full_name(vm)});
    } else if (disks.state == DiskState::split && disks.changes.empty()) {
        out.actions = {remedy::Restart{.vm = full_name(vm)}};
    } else if (!disks.changes.empty() && !disks.has_migration &&
               !(is_copying && disks.needs_restart)) {
        out.actions = {name_good_claims(subject, disks)};
    }
    return out;
}

}  // namespace scout::cluster
