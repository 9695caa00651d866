// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "assess/assessment.h"
#include "base/clock.h"
#include "cluster/advice/adviser.h"
#include "cluster/placement/vm_reach.h"
#include "cluster/source/dump.h"
#include "fleet/answers.h"
#include "fleet/protection.h"
#include "migration/cpu/cpu_map.h"
#include "migration/diagnosis/printed_commands.h"
#include "migration/labels/label_check.h"
#include "rehearsal/rehearsal.h"

namespace scout::check {

enum class Use : std::uint8_t {
    query,   ///< about some VMs; what the input cannot show is left out
    report,  ///< the findings
    page,    ///< the findings, the healthy subjects and a proposed order of drains
    counts,  ///< only what is Reported; nothing is assessed, placed or rehearsed
};

/// The VMs whose targets and protection are wanted. Empty members select all.
struct Scope {
    std::string ns = {};
    std::string vm = {};  ///< NAMESPACE/NAME
    std::string node = {};
};

struct Sources {
    cluster::Dump dump = {};
    const migration::CpuMap* map = nullptr;  ///< may be null; must outlive the evaluation
    std::string ns = {};                     ///< limits the findings about VMs; empty: all
    migration::PrintedCommands commands = {};
    std::vector<std::string> missing = {};  ///< input that could not be read, one sentence each
    Scope scope = {};
    rehearsal::Choices choices = {};
    std::optional<WallTime> at = {};  ///< empty: the dump's time
    Use use = Use::query;
};

/// What an aggregator knows from its agents. It replaces what the objects alone would give.
struct Reported {
    std::optional<fleet::PressureListing> pressure = {};
    std::optional<fleet::ProtectionListing> protection = {};
};

/// Whether it is a node or a component in the state `changing`. Every Use but `counts` keeps these.
[[nodiscard]] bool is_restarting(const assess::Subject& subject);

/// All results about one cluster. Each is computed on first use, and once. Pure; for one thread.
class Evaluation : public Sources {
public:
    explicit Evaluation(Sources sources, Reported reported = {});
    ~Evaluation() = default;
    Evaluation(const Evaluation&) = delete;
    Evaluation& operator=(const Evaluation&) = delete;
    Evaluation(Evaluation&&) = delete;
    Evaluation& operator=(Evaluation&&) = delete;

    /// A rehearsal needs the most memory. Call this first if all parts will be used: it assesses,
    /// releases what only the assessment reads, and rehearses before other results are held.
    void rehearse_first();

    [[nodiscard]] WallTime now() const { return at.value_or(dump.latest); }
    [[nodiscard]] const assess::Assessment& assessment() const;
    [[nodiscard]] fleet::TargetInput target_input() const;
    /// Sorted by name.
    [[nodiscard]] const cluster::ClusterReach& reach() const;
    /// Sorted by name.
    [[nodiscard]] const fleet::ProtectionListing& protection() const;
    [[nodiscard]] const fleet::PressureListing& pressure() const;
    [[nodiscard]] const std::vector<migration::NodeFindings>& labels() const;
    /// The drain of all nodes.
    [[nodiscard]] const rehearsal::Rehearsal& drain() const;
    [[nodiscard]] std::vector<std::string> restarting_nodes() const;
    /// The drain of all nodes once the restarting ones are back.
    [[nodiscard]] const rehearsal::Rehearsal& lasting_drain() const;
    /// The loss of each node.
    [[nodiscard]] const rehearsal::Failover& failover() const;
    [[nodiscard]] const cluster::Adviser& adviser() const;

    /// Null if the VM does not run, or the input cannot show its targets.
    [[nodiscard]] const cluster::VmReach* targets_of(std::string_view vm) const;
    /// Null if the VM does not run, or its protection was not checked.
    [[nodiscard]] const cluster::VmProtection* protection_of(std::string_view vm) const;

private:
    mutable std::optional<fleet::ProtectionListing> reported_protection_;
    mutable std::optional<fleet::PressureListing> pressure_;
    mutable std::optional<assess::Assessment> assessment_;
    mutable std::optional<fleet::TargetInput> target_input_;
    mutable std::optional<cluster::ClusterReach> reach_;
    mutable std::optional<fleet::ProtectionListing> protection_;
    mutable std::optional<std::vector<migration::NodeFindings>> labels_;
    mutable std::optional<rehearsal::Rehearsal> drain_;
    mutable std::optional<rehearsal::Rehearsal> lasting_drain_;
    mutable std::optional<rehearsal::Failover> failover_;
    mutable std::optional<cluster::Adviser> adviser_;
};

}  // namespace scout::check
