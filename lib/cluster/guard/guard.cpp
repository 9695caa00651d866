// SPDX-License-Identifier: Apache-2.0
#include "cluster/guard/guard.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <utility>
#include <variant>

#include <boost/algorithm/string/case_conv.hpp>

#include "cluster/guard/by_name.h"
#include "cluster/guard/step.h"

namespace scout::cluster {
namespace guarding {
namespace {

namespace remedy = migration::remedy;

struct Rule {
    std::string_view code;
    unsigned effects = 0;  ///< it applies to an action that has one of them
    void (*check)(Step&) = nullptr;
    bool needs_parts = false;  ///< see Lookups::has_parts()
};

// clang-format off
constexpr auto rule_list = std::to_array<Rule>({
    {.code = "missing-input", .effects = does::end_guest, .check = missing_input},
    {.code = "claim-deleted", .effects = does::end_guest, .check = claim_deleted,
     .needs_parts = true},
    {.code = "disk-change", .effects = does::end_guest, .check = disk_change},
    {.code = "no-vm", .effects = does::start, .check = no_vm},
    {.code = "vm-deleted", .effects = does::start, .check = vm_deleted},
    {.code = "run-strategy", .effects = does::start, .check = run_strategy},
    {.code = guest_cluster_node_rule, .effects = does::start, .check = guest_cluster_node},
    {.code = "claim-missing", .effects = does::start, .check = claim_missing, .needs_parts = true},
    {.code = "kubevirt-down", .effects = does::start, .check = kubevirt_down, .needs_parts = true},
    {.code = "node-lost", .effects = does::start, .check = node_lost},
    {.code = "no-node", .effects = does::start, .check = no_node, .needs_parts = true},
    {.code = "host-disk", .effects = does::start, .check = host_disk, .needs_parts = true},
    {.code = "quota", .effects = does::start, .check = quota, .needs_parts = true},
    {.code = "temporary-disk", .effects = does::end_guest, .check = temporary_disk},
    {.code = "disk-dropped", .effects = does::end_guest, .check = disk_dropped},
    {.code = "firmware-state", .effects = does::end_guest, .check = firmware_state},
    {.code = "paused", .effects = does::end_guest, .check = paused},
    {.code = "staged-change", .effects = does::start, .check = staged_change},
    // After the other rules for a stop, because a stop that they prevent uses no budget.
    {.code = disruption_budget_rule, .effects = does::start, .check = disruption_budget,
     .needs_parts = true},

    {.code = "no-target", .effects = does::migrate, .check = no_target},
    {.code = "copies-disk", .effects = does::migrate, .check = copies_disk},
    {.code = "post-copy", .effects = does::allow_post_copy, .check = post_copy},

    {.code = "unreadable-patch", .effects = does::patch, .check = unreadable_patch},
    {.code = "field-owner", .effects = does::patch, .check = field_owner},
    {.code = "handler-restart", .effects = does::patch | does::remove, .check = handler_restart},
    {.code = "workload-update", .effects = does::patch, .check = workload_update},
    {.code = "patch-during-copy", .effects = does::patch_vm, .check = patch_during_copy},
    {.code = "overwrites-disk", .effects = does::patch_vm, .check = overwrites_disk},
    {.code = "cpu-features", .effects = does::patch_vm, .check = cpu_features},
    {.code = "stays-off", .effects = does::patch_vm, .check = stays_off},

    {.code = "interrupts-migration", .effects = does::remove, .check = interrupts_migration},
    {.code = "deletes-launcher", .effects = does::remove, .check = deletes_launcher},
    {.code = "deletes-data", .effects = does::remove, .check = deletes_data},
});
// clang-format on

void set_vm(const std::string& name, unsigned effects, Step& step) {
    step.effects |= effects;
    step.vm = step.lookups->subject(name);
    for (const auto& edit : step.earlier->vm_edits[name]) {
        apply_edit(edit, step.vm.next);
    }
}

// Each overload of prepare() tells the rules what one kind of action does.

void prepare(const remedy::Inspect& /*action*/, Step& /*step*/) {}
void prepare(const remedy::Manual& /*action*/, Step& /*step*/) {}

void prepare(const remedy::Run& /*action*/, Step& step) {
    step.earlier->changed_cluster = true;
}

void prepare(const remedy::Stop& action, Step& step) {
    set_vm(action.vm, does::end_guest | does::start, step);
}

void prepare(const remedy::Restart& action, Step& step) {
    set_vm(action.vm, does::end_guest | does::start | does::restart, step);
}

void prepare(const remedy::Migrate& action, Step& step) {
    set_vm(action.vm, does::migrate, step);
    step.target = action.target;
}

void prepare(const remedy::Tune& action, Step& step) {
    set_vm(action.vm, action.post_copy ? does::allow_post_copy : 0, step);
}

void prepare(const remedy::Patch& action, Step& step) {
    step.effects = does::patch;
    step.object = action.object;
    step.patch = &action;
    step.edits = edits_of(action);
    step.earlier->changed_cluster = true;
    const auto sets = [&step](std::string_view field, const boost::json::value& value) {
        const auto* edit = step.edits.find(field);
        return edit != nullptr && edit->value == value;
    };
    if (sets("allowPostCopy", true) || sets("escalation", "post-copy")) {
        step.effects |= does::allow_post_copy;
    }
    if (action.object.kind == "VirtualMachine") {
        const auto name = action.object.ns + "/" + action.object.name;
        auto& edits = step.earlier->vm_edits[name];
        edits.insert(edits.end(), step.edits.list.begin(), step.edits.list.end());
        const bool halts = sets("spec/runStrategy", "Halted") || sets("spec/running", false);
        set_vm(name, does::patch_vm | (halts ? does::end_guest : 0), step);
    }
}

void prepare(const remedy::Delete& action, Step& step) {
    const auto& [kind, ns, name] = action.object;
    step.effects = does::remove;
    step.object = action.object;
    step.earlier->changed_cluster = true;
    const auto* pod = named(step.objects().launchers, ns, name);
    const auto* migration = named(step.objects().migrations, ns, name);
    if (kind == "VirtualMachineInstance" || kind == "VirtualMachine") {
        set_vm(ns + "/" + name, does::end_guest, step);
    } else if (kind == "Pod" && pod != nullptr) {
        set_vm(ns + "/" + pod->vmi_name, 0, step);
    } else if (kind == "VirtualMachineInstanceMigration" && migration != nullptr) {
        set_vm(ns + "/" + migration->vmi_name.str(), 0, step);
    }
}

std::string own_object(const Step& step) {
    const auto& [kind, ns, name] = step.object;
    return step.vm.name.empty()
               ? boost::to_lower_copy(kind) + (ns.empty() ? "" : "/") + ns + "/" + name
               : step.ref("vm", step.vm.name);
}

void run_rules(Step& step) {
    for (const auto& rule : rule_list) {
        if (!step.has(rule.effects) || (rule.needs_parts && !step.lookups->has_parts())) {
            continue;
        }
        const auto known = step.risks.size();
        rule.check(step);
        for (auto i = known; i < step.risks.size(); ++i) {
            auto& risk = step.risks[i];
            risk.code = rule.code;
            if (risk.object.empty()) {
                risk.object = own_object(step);
            }
        }
    }
    // The way out of these two would let the VM start from the wrong claim.
    if (std::ranges::count(step.risks, "disk-change", &remedy::Risk::code) > 0) {
        std::erase_if(step.risks, [](const auto& risk) {
            return risk.code == "claim-missing" || risk.code == "no-node";
        });
    }
    std::ranges::stable_sort(step.risks, std::greater{}, &remedy::Risk::cost);
}

}  // namespace
}  // namespace guarding

Guard::Guard(const Objects& objects, const migration::CpuMap* map)
    : lookups_(std::make_shared<guarding::Lookups>(objects, map)) {}

migration::remedy::Review Guard::review(const migration::remedy::Remedy& remedy) const {
    migration::remedy::Review out;
    guarding::Earlier earlier;
    for (std::size_t i = 0; i < remedy.actions.size(); ++i) {
        guarding::Step step{.lookups = lookups_.get(), .earlier = &earlier};
        std::visit([&step](const auto& action) { guarding::prepare(action, step); },
                   remedy.actions[i]);
        guarding::run_rules(step);
        const auto* run = std::get_if<migration::remedy::Run>(&remedy.actions[i]);
        if (step.has(guarding::does::end_guest) || (run != nullptr && run->ends_guests)) {
            out.cost = std::max(out.cost, guarding::Cost::downtime);
        }
        for (auto& risk : step.risks) {
            risk.action = i;
            out.cost = std::max(out.cost, risk.cost);
            out.risks.push_back(std::move(risk));
        }
    }
    return out;
}

void Guard::reuse(const ClusterReach& reach) const {
    lookups_->reuse(reach);
}

DiskComparison Guard::disks_of(std::string_view vm) const {
    return lookups_->may_have_disk_change(vm) ? compare_disks(lookups_->subject(vm))
                                              : DiskComparison{};
}

std::string Guard::run_strategy_of(std::string_view vm) const {
    return std::string{lookups_->subject(vm).run_strategy()};
}

}  // namespace scout::cluster
