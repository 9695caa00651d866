// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "assess/assessment.h"
#include "base/clock.h"
#include "cluster/history/migration_history.h"
#include "cluster/source/dump.h"
#include "cluster/source/records.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/diagnosis/stuck.h"

// What the parts of the assessment share.
namespace scout::assess {

/// The input, with indexes. Refers to its arguments.
class Facts {
public:
    Facts(const cluster::Dump& dump, WallTime now, const migration::PrintedCommands& commands);

    [[nodiscard]] const cluster::Dump& dump() const { return *dump_; }
    [[nodiscard]] const cluster::Records& records() const { return dump_->records; }
    [[nodiscard]] const migration::PrintedCommands& commands() const { return *commands_; }
    [[nodiscard]] const cluster::MigrationHistory& history() const { return history_; }
    [[nodiscard]] WallTime now() const { return now_; }

    /// Whether the input shows that an object of this kind that it lacks does not exist.
    [[nodiscard]] bool has_all(std::string_view kind) const;
    /// Whether something has lasted longer than usual. Without a time, it has.
    [[nodiscard]] bool is_overdue(std::optional<WallTime> since, std::chrono::seconds usual) const;
    /// " for 5 min", or nothing without a time.
    [[nodiscard]] std::string duration_since(std::optional<WallTime> since) const;
    /// The object's Events, the newest first.
    [[nodiscard]] std::vector<const kube::SeenEvent*> events_of(std::string_view kind,
                                                                const kube::ObjectMeta& meta) const;
    /// The pod's waiting containers, false conditions and newest Warning Events, as quotations.
    [[nodiscard]] std::vector<std::string> evidence_of(const kube::PodRecord& pod) const;
    /// Adds the object's newest Warning Events that are not older than `since`.
    void add_warnings(std::string_view kind, const kube::ObjectMeta& meta,
                      std::optional<WallTime> since, std::vector<std::string>& evidence) const;

private:
    const cluster::Dump* dump_;
    WallTime now_;
    const migration::PrintedCommands* commands_;
    std::unordered_multimap<std::string_view, const kube::SeenEvent*> events_;  ///< by object name
    cluster::MigrationHistory history_{dump_->objects};
};

/// Problems that explain those of VMs. The values are ids of subjects.
struct Roots {
    using ByNode = std::map<std::string, std::string, std::less<>>;

    ByNode lost_nodes;       ///< not ready or unreachable for longer than usual
    ByNode without_handler;  ///< virt-handler does not work there
    std::string controller;  ///< set if virt-controller or virt-api does not work
};

[[nodiscard]] inline bool mentions(std::string_view text, std::string_view phrase) {
    return text.find(phrase) != std::string_view::npos;
}

/// False for an empty phrase.
[[nodiscard]] bool mentions_any_case(std::string_view text, std::string_view phrase);

/// The condition's lastTransitionTime, if it has one.
[[nodiscard]] std::optional<WallTime> time_of(const kube::Condition& condition);
/// "VMI condition Ready is False (GuestNotRunning): …"
[[nodiscard]] std::string quote(std::string_view owner, const kube::Condition& condition);
[[nodiscard]] std::string quote(const kube::SeenEvent& event);
/// "NAME -n NAMESPACE", quoted for a shell.
[[nodiscard]] std::string kubectl_name(const kube::ObjectMeta& meta);

// The parts, in the order in which they run.
void assess_nodes(const Facts& facts, Roots& roots, std::vector<Subject>& out);
void assess_components(const Facts& facts, Roots& roots, std::vector<Subject>& out);
void assess_vms(const Facts& facts, const Roots& roots, std::vector<Subject>& out);
void assess_migrations(const Facts& facts, const Roots& roots, Assessment& out);
/// Gives a row the cause of a disk move that cannot finish, and drops those that scoutctl expects.
void blame_disk_moves(const Facts& facts, std::vector<migration::StuckAnswer>& rows);
/// Gives each listed VM its problem, and a pending row the outage of its VM.
void add_stuck_problems(std::vector<migration::StuckAnswer>& listed,
                        std::vector<Subject>& subjects);

}  // namespace scout::assess
