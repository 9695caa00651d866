// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "cluster/history/forecasts.h"
#include "cluster/history/migration_history.h"
#include "cluster/model/objects.h"
#include "cluster/placement/refusal_events.h"
#include "cluster/placement/target_change.h"
#include "migration/cpu/guest.h"
#include "migration/cpu/libvirt_refusal.h"
#include "migration/placement/comparison.h"

/// What failed migrations prove about the next one. They are better evidence than labels. Pure.
namespace scout::cluster {

inline constexpr std::string_view past_failure_rule = "past-failure";
inline constexpr std::string_view timeout_rule = "will-not-converge";

/// Whether the node would take the VM if its migration were not expected to time out.
[[nodiscard]] bool only_times_out(const migration::Comparison& answer);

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
    // Doubts that hold for every node. Each is one clause, or empty.
    std::string repeated = {};  ///< several migrations have failed since the last success
    std::string refused = {};   ///< see RefusalEvents
    std::string timeout = {};   ///< see Forecasts::certain_timeout()

    /// Takes it into the truth layer of the node's answer.
    void judge(std::size_t node, migration::Comparison& answer) const;
};

/// The failures of one cluster, prepared for many VMIs. Refers to the objects.
class FailedMigrations {
public:
    explicit FailedMigrations(const Objects& objects);
    explicit FailedMigrations(const Objects&& objects) = delete;

    [[nodiscard]] const Forecasts& forecasts() const { return forecasts_; }
    /// `cpu` is what the guest is taken to have.
    [[nodiscard]] FailureEvidence against(const kube::Vmi& vmi,
                                          const migration::GuestCpu& cpu) const;

private:
    /// The last refusal of one VMI by one node, if no later migration of it there succeeded.
    struct Refusal {
        Attempt move;
        migration::LibvirtRefusal what;
        std::size_t node = 0;
        std::optional<TargetChange> change;
        std::string likeness;  ///< what other guests must share for it to concern them
    };

    void add_refusal(const Attempt& move, migration::LibvirtRefusal what);
    [[nodiscard]] std::string likeness(const kube::Vmi* vmi, std::string_view node,
                                       migration::LibvirtRefusal::Kind kind) const;
    [[nodiscard]] bool has_succeeded(const kube::Vmi* vmi, std::string_view node,
                                     WallTime since) const;
    void add_own(const Refusal& refusal, FailureEvidence& out) const;
    void add_others(const kube::Vmi& vmi, const migration::GuestCpu& cpu,
                    FailureEvidence& out) const;
    void add_last_failure(const kube::Vmi& vmi, FailureEvidence& out) const;

    const Objects& objects_;
    Forecasts forecasts_{objects_};
    RefusalEvents events_{objects_};
    std::unordered_map<std::string_view, std::size_t> nodes_;
    std::vector<Refusal> refusals_;  ///< the newest first
};

}  // namespace scout::cluster
