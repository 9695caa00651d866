// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "cluster/model/objects.h"
#include "cluster/placement/migration_history.h"
#include "cluster/placement/recent_attempts.h"
#include "migration/cpu/guest.h"
#include "migration/cpu/libvirt_refusal.h"
#include "migration/placement/comparison.h"

/// What failed migrations prove about the next one. They are better evidence than labels. Pure.
namespace scout::cluster {

inline constexpr std::string_view past_failure_rule = "past-failure";

/// Whether the migration failed in a way that a retry would repeat.
[[nodiscard]] bool is_lasting_failure(const kube::MigrationState& state);

/// What is known against the next migration of one VMI. Nodes are places in Objects::nodes.
struct FailureEvidence {
    struct Finding {
        migration::Verdict verdict = migration::Verdict::unknown;
        migration::Reason reason;
        migration::FeatureSet missing = {};
    };

    std::map<std::size_t, Finding> by_node;
    std::optional<Finding> elsewhere;  ///< for all other nodes
    std::vector<std::string> notes;
    std::string repeated = {};  ///< RecentAttempts::repeated_failures()
    std::string refused = {};   ///< RecentAttempts::refusal()

    /// Takes it into the truth layer of the node's answer.
    void judge(std::size_t node, migration::Comparison& answer) const;
};

/// The failures of one cluster, prepared for many VMIs. Refers to the objects.
class FailedMigrations {
public:
    explicit FailedMigrations(const Objects& objects);
    explicit FailedMigrations(const Objects&& objects) = delete;

    /// `cpu` is what the guest is taken to have.
    [[nodiscard]] FailureEvidence against(const kube::Vmi& vmi,
                                          const migration::GuestCpu& cpu) const;

private:
    /// The last refusal of one VMI by one node, if no later migration of it there succeeded.
    struct Refusal {
        EndedMigration move;
        migration::LibvirtRefusal what;
        std::size_t node = 0;
        std::optional<TargetChange> change;
        std::string likeness;  ///< what other guests must share for it to concern them
    };

    void add_refusal(const EndedMigration& move, migration::LibvirtRefusal what);
    [[nodiscard]] std::string likeness(const kube::Vmi* vmi, std::string_view node,
                                       migration::LibvirtRefusal::Kind kind) const;
    [[nodiscard]] bool has_succeeded(const kube::Vmi* vmi, std::string_view node,
                                     WallTime since) const;
    void add_own(const Refusal& refusal, FailureEvidence& out) const;
    void add_others(const kube::Vmi& vmi, const migration::GuestCpu& cpu,
                    FailureEvidence& out) const;
    void add_last_failure(const kube::Vmi& vmi, FailureEvidence& out) const;

    const Objects& objects_;
    RecentAttempts attempts_{objects_};
    std::vector<EndedMigration> ended_;
    std::unordered_map<const kube::Vmi*, std::vector<std::size_t>> by_vmi_;  ///< in ended_
    std::map<std::pair<std::string_view, std::string_view>, const kube::Vmi*> vmis_;
    std::unordered_map<std::string_view, std::size_t> nodes_;
    std::vector<Refusal> refusals_;  ///< the newest first
};

}  // namespace scout::cluster
