// SPDX-License-Identifier: Apache-2.0
#include "cli/placement/placement_query.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/backend/objects_behind.h"
#include "cli/backend/offline.h"
#include "cli/output/progress.h"
#include "cluster/advice/adviser.h"
#include "cluster/model/find_vmi.h"
#include "migration/placement/cheapest_change.h"

namespace scout::cli {
namespace {

CommandNeeds placement_needs(const Subject& subject, bool one_target) {
    auto kinds = subject.kind == SubjectKind::host_model
                     ? std::vector{needs::target_nodes, needs::any_kubevirt}
                     : needs::placement_kinds(needs::target_nodes);
    if (one_target) {
        std::erase_if(kinds, [](const auto& need) { return need.kind == "Node"; });
    }
    return needs::question(std::move(kinds), subject.name);
}

/// Only a restart removes stale CPU selectors, so the answer says what it would risk.
void add_restart_note(Fleet& source, const std::string& vm, migration::Placement& placement) {
    const auto is_stale = [](const migration::NodeAnswer& node) {
        return std::ranges::count(node.comparison.reasons, migration::ReasonCode::stale_selector,
                                  &migration::Reason::code) > 0;
    };
    const auto* read =
        std::ranges::any_of(placement.nodes, is_stale) ? objects_behind(source) : nullptr;
    const auto* vmi =
        read == nullptr ? nullptr : cluster::find_vmi(read->objects(), vm).value_or(nullptr);
    if (vmi == nullptr) {
        return;
    }
    const auto advice =
        cluster::Adviser(read->objects(), {})
            .advise({.text = "a restart has risks",
                     .actions = {remedy::Restart{.vm = cluster::full_name(vmi->meta)}}});
    if (!advice.risks.empty()) {
        add_note(placement, migration::NoteKind::warning,
                 std::string{advice.cost == remedy::Cost::refused ? migration::restart_refused_note
                                                                  : "restart-risk"},
                 advice.fix);
    }
}

}  // namespace

bool flags_name_cluster(const Session& session) {
    const bool cluster_aggregator_only = session.asks_cluster() && !session.reads_objects();
    return session.asks_dump() || cluster_aggregator_only || !session.input().selection.ns.empty();
}

Result<Subject> placement_subject(const Session& session, const std::string& text) {
    if (text.empty() || text.size() >= subject_limit || text.starts_with("file:") ||
        text.starts_with("guest/") || text.starts_with("host-model@")) {
        return parse_subject(text);
    }
    Subject vm{.kind = SubjectKind::guest, .name = text, .node = {}};
    if (flags_name_cluster(session) && std::ranges::count(text, '/') == 1) {
        return vm;
    }
    if (session.input().selection.ns.empty() && exists(text)) {
        return Subject{.kind = SubjectKind::file, .name = text, .node = {}};
    }
    const auto without_kind =
        vm_name(text, {}, {}, [](std::string_view /*name*/) { return false; }).value_or(text);
    if (names_a_file(without_kind) && !names_a_vmi(without_kind)) {
        return fail(Errc::not_found, text + ": no such file");
    }
    if (auto parsed = parse_subject(without_kind); !parsed) {
        return parsed;
    }
    return vm;
}

Result<migration::Placement> query_placement(Session& session, const Subject& subject,
                                             const std::string& text, const std::string& target) {
    session.expect(placement_needs(subject, !target.empty()));
    FleetSubject query{.subject = subject, .text = text, .described = std::nullopt};
    if (subject.kind == SubjectKind::file) {
        auto side = load_side(subject.name, nullptr);
        if (!side) {
            return fail(std::move(side.error()));
        }
        query.described = std::move(side->guest);
    }
    auto fleet = session.placing_fleet();
    if (!fleet) {
        return fail(std::move(fleet.error()));
    }
    if (subject.kind == SubjectKind::guest) {
        auto name = session.vm(subject.name);
        if (!name) {
            return fail(std::move(name.error()));
        }
        query.subject.name = std::move(*name);
    }
    const Progress progress(session.waits_for(), session.progress());
    auto placement = (*fleet)->where(query, target);
    if (placement && placement->blocked) {
        session.ignore_missing_nodes();
    }
    if (placement) {
        drop_settled_notes(session, placement->notes, placement->note_kinds);
        add_restart_note(**fleet, query.subject.name, *placement);
    }
    return placement;
}

void drop_settled_notes(const Session& session, std::vector<std::string>& notes,
                        const migration::NoteKinds& kinds) {
    if (session.has_whole_lists() && !session.style().incomplete) {
        std::erase_if(notes, [&kinds](const std::string& note) {
            const auto code = code_of_note(kinds, note);
            return code == "only-launchers" || code == "no-quotas";
        });
    }
}

}  // namespace scout::cli
