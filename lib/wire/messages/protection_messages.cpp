// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "wire/messages/checks.h"
#include "wire/messages/convert_parts.h"
#include "wire/messages/fleet_messages.h"
#include "wire/messages/pressure_messages.h"

/// Answers about what is coming to the VMs of a cluster.
namespace scout::wire {
namespace {

using migration::MigrationCourse;
using std::chrono::milliseconds;
using std::chrono::seconds;

/// Sums of such times stay in range.
constexpr std::uint64_t max_budget_ms = std::uint64_t{1} << 50U;

std::optional<std::uint64_t> told_ms(const MigrationCourse& course) {
    return course.moved() ? std::optional{static_cast<std::uint64_t>(course.duration.count())}
                          : std::nullopt;
}

/// How it ends is not told, only whether.
MigrationCourse course_of(bool moves, std::uint64_t ms) {
    MigrationCourse course;
    if (moves) {
        course.end = migration::MigrationEnd::converged;
        course.duration = milliseconds{std::min(ms, max_budget_ms)};
    }
    return course;
}

migration::StopLimit limit_named(const std::string& word) {
    using migration::StopLimit;
    constexpr std::array all{StopLimit::launcher, StopLimit::pod, StopLimit::deletion,
                             StopLimit::kubelet};
    const auto* const found = std::find_if(
        all.begin(), all.end(), [&word](StopLimit limit) { return to_string(limit) == word; });
    return found == all.end() ? StopLimit::launcher : *found;
}

void add_limits(const cluster::VmProtection& vm, v1::ProtectionResponse::Vm& out) {
    for (const auto cause : vm.answer.not_against) {
        out.add_not_against(std::string{names_of(cause).code});
    }
    out.set_needs_launcher(vm.needs_launcher);
    out.set_reserve_too_long(vm.reserve_too_long);
    if (vm.reserve) {
        out.set_reserve_seconds(static_cast<std::uint64_t>(vm.reserve->count()));
    }
    if (vm.older_hook) {
        out.set_older_hook(*vm.older_hook);
    }
    out.set_kubevirt_checked(vm.kubevirt_checked);
    out.set_kubelet_checked(vm.kubelet_checked);
    out.set_overhead_seconds(static_cast<std::uint64_t>(vm.answer.overhead.typical.count()));
    out.set_overhead_samples(static_cast<std::uint32_t>(vm.answer.overhead.samples));
}

void take_limits(const v1::ProtectionResponse::Vm& message, cluster::VmProtection& vm) {
    for (const auto& code : message.not_against()) {
        if (const auto cause = migration::stop_cause_named(code)) {
            vm.answer.not_against.insert(*cause);
        }
    }
    vm.needs_launcher = message.needs_launcher();
    vm.reserve_too_long = message.reserve_too_long();
    if (message.has_reserve_seconds()) {
        vm.reserve = seconds{std::min(message.reserve_seconds(), max_budget_ms)};
    }
    if (message.has_older_hook()) {
        vm.older_hook = message.older_hook();
    }
    vm.kubevirt_checked = message.kubevirt_checked();
    vm.kubelet_checked = message.kubelet_checked();
    vm.answer.overhead.typical = seconds{std::min(message.overhead_seconds(), max_budget_ms)};
    vm.answer.overhead.samples = message.overhead_samples();
}

/// For 0.7.0 and earlier, which send only the text. Their timing ends with the reserved time.
std::size_t old_timing_size(std::string_view why) {
    const auto reserve = why.find("reserved for");
    return why.find("; ", reserve == std::string_view::npos ? 0 : reserve);
}

/// For 0.7.0 and earlier, which send no codes.
std::string_view old_note_code(std::string_view note) {
    if (note.starts_with("a VM's memory usage")) {
        return fleet::forecast_note_code;
    }
    return note.starts_with("target nodes are not checked") ? fleet::target_note_code : "";
}

void take_texts(const v1::ProtectionResponse::Vm& message, cluster::VmProtection& vm) {
    vm.answer.why = cut(message.why(), text_limit);
    vm.answer.timing_size = std::min<std::size_t>(
        message.has_timing_size() ? message.timing_size() : old_timing_size(vm.answer.why),
        vm.answer.why.size());
    vm.advice = cut(message.advice(), text_limit);
    // 0.7.0 and earlier send only the text.
    vm.advises_hook =
        message.has_advises_hook() ? message.advises_hook() : vm.advice == cluster::get_hook_advice;
    // So does 0.8.0 for this one.
    vm.repair_first = message.has_repair_first()
                          ? message.repair_first()
                          : vm.advises_hook && vm.advice.starts_with(cluster::down_advice);
}

void take_notes(const v1::ProtectionResponse& response, fleet::ProtectionListing& answer) {
    for (int i = 0; i < response.notes_size(); ++i) {
        auto text = cut(response.notes(i), text_limit);
        auto code = i < response.note_codes_size() ? cut(response.note_codes(i))
                                                   : std::string{old_note_code(text)};
        migration::add_note(answer, migration::NoteKind::background, std::move(code),
                            std::move(text));
    }
}

v1::ProtectionResponse::Vm protection_message_of(const cluster::VmProtection& vm) {
    v1::ProtectionResponse::Vm out;
    out.set_vmi(vm.vmi);
    out.set_node(vm.node);
    out.set_strategy(std::string{to_string(vm.strategy)});
    out.set_strategy_of_cluster(vm.strategy_of_cluster);
    out.set_memory_bytes(vm.memory);
    out.set_verdict(std::string{to_string(vm.answer.verdict)});
    out.set_budget_seconds(static_cast<std::uint64_t>(vm.answer.budget.ends.count()));
    out.set_budget_limit(std::string{to_string(vm.answer.budget.limit)});
    if (vm.answer.forecast) {
        const auto& [optimistic, expected, pessimistic] = *vm.answer.forecast;
        if (const auto ms = told_ms(optimistic)) {
            out.set_optimistic_ms(*ms);
        }
        if (const auto ms = told_ms(expected)) {
            out.set_expected_ms(*ms);
        }
        if (const auto ms = told_ms(pessimistic)) {
            out.set_pessimistic_ms(*ms);
        }
    }
    if (vm.answer.needed) {
        out.set_needed_seconds(static_cast<std::uint64_t>(vm.answer.needed->count()));
    }
    out.set_why(vm.answer.why);
    out.set_timing_size(static_cast<std::uint32_t>(vm.answer.timing_size));
    out.set_advice(vm.advice);
    out.set_advises_hook(vm.advises_hook);
    if (vm.advises_hook) {
        out.set_repair_first(vm.repair_first);
    }
    out.set_mechanism(std::string{to_string(vm.mechanism)});
    out.set_needs_hook(vm.needs_hook);
    add_limits(vm, out);
    if (vm.with_others) {
        out.set_with_others(*vm.with_others);
    }
    return out;
}

cluster::VmProtection vm_of(const v1::ProtectionResponse::Vm& message, Checks& checks) {
    cluster::VmProtection vm;
    vm.vmi = cut(message.vmi(), full_name_limit);
    vm.node = checks.name("vms.node", message.node());
    vm.strategy =
        migration::strategy_named(message.strategy()).value_or(migration::EvictionStrategy::none);
    vm.strategy_of_cluster = message.strategy_of_cluster();
    vm.memory = message.memory_bytes();
    vm.answer.verdict = migration::protection_verdict_named(message.verdict());
    vm.answer.budget = {.ends = seconds{std::min(message.budget_seconds(), max_budget_ms)},
                        .limit = limit_named(message.budget_limit())};
    if (message.memory_bytes() > 0) {
        vm.answer.forecast = {
            .optimistic = course_of(message.has_optimistic_ms(), message.optimistic_ms()),
            .expected = course_of(message.has_expected_ms(), message.expected_ms()),
            .pessimistic = course_of(message.has_pessimistic_ms(), message.pessimistic_ms())};
    }
    if (message.has_needed_seconds()) {
        vm.answer.needed = seconds{std::min(message.needed_seconds(), max_budget_ms)};
    }
    take_texts(message, vm);
    vm.mechanism = cluster::mechanism_named(message.mechanism());
    vm.needs_hook = message.needs_hook();
    take_limits(message, vm);
    if (message.has_with_others()) {
        vm.with_others = message.with_others();
    }
    return vm;
}

}  // namespace

v1::ProtectionResponse to_wire(const fleet::ProtectionListing& answer) {
    v1::ProtectionResponse out;
    for (const auto& vm : answer.vms) {
        *out.add_vms() = protection_message_of(vm);
    }
    assign(out.mutable_notes(), answer.notes);
    for (const auto& note : answer.notes) {
        out.add_note_codes(std::string{migration::code_of_note(answer.note_kinds, note)});
    }
    return out;
}

Result<fleet::ProtectionListing> from_wire(const v1::ProtectionResponse& response) {
    Checks checks;
    fleet::ProtectionListing answer;
    for (const auto& message : response.vms()) {
        answer.vms.push_back(vm_of(message, checks));
    }
    if (checks.count("notes", response.notes_size())) {
        take_notes(response, answer);
    }
    if (auto status = checks.status(); !status) {
        return fail(std::move(status.error()));
    }
    return answer;
}

v1::PressureResponse to_wire(const fleet::PressureListing& answer) {
    v1::PressureResponse out;
    for (const auto& node : answer.nodes) {
        auto& told = *out.add_nodes();
        told.set_name(node.name);
        told.set_freshness(node.told ? freshness_named(node.told->freshness) : v1::NO_AGENT);
        if (node.told) {
            told.set_age_ms(node.told->age_ms);
            *told.mutable_pressure() = to_wire(*node.told->report);
        }
        for (const auto& condition : node.conditions) {
            auto& one = *told.add_conditions();
            one.set_type(condition.type);
            one.set_status(condition.status);
            one.set_since_unix_ms(condition.since_unix_ms);
        }
        assign(told.mutable_taints(), node.taints);
    }
    assign(out.mutable_notes(), answer.notes);
    out.set_hears_agents(answer.hears_agents);
    return out;
}

Result<fleet::PressureListing> from_wire(const v1::PressureResponse& response) {
    Checks checks;
    fleet::PressureListing answer;
    if (!checks.count("nodes", response.nodes_size(), nodes_limit)) {
        return fail(std::move(checks.status().error()));
    }
    for (const auto& message : response.nodes()) {
        auto& node = answer.nodes.emplace_back();
        node.name = checks.name("nodes.name", message.name());
        if (message.has_pressure()) {
            auto report = from_wire(message.pressure());
            if (!report) {
                return fail(std::move(report.error()));
            }
            node.told = {
                .report = std::make_shared<const migration::PressureReport>(*std::move(report)),
                .freshness = freshness_text(message.freshness()),
                .age_ms = message.age_ms()};
        }
        if (checks.count("nodes.conditions", message.conditions_size())) {
            for (const auto& condition : message.conditions()) {
                node.conditions.push_back({.type = cut(condition.type()),
                                           .status = cut(condition.status()),
                                           .since_unix_ms = checks.unix_ms(
                                               "conditions.since", condition.since_unix_ms())});
            }
        }
        // A key and an effect.
        node.taints = checks.names("nodes.taints", message.taints());
    }
    if (checks.count("notes", response.notes_size())) {
        for (const auto& note : response.notes()) {
            answer.notes.push_back(cut(note, text_limit));
        }
    }
    answer.hears_agents = response.hears_agents();
    if (auto status = checks.status(); !status) {
        return fail(std::move(status.error()));
    }
    return answer;
}

}  // namespace scout::wire
