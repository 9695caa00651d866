// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "fleet/dump_fleet.h"
#include "fleet/fleet.h"

namespace scout::cli {

/// What an answer about a cluster is based on.
struct SourcesUsed {
    bool objects = false;
    bool aggregator = false;
    std::string why_no_aggregator;
    std::string why_no_objects;
};

/// Adds to a refusal to read objects why the aggregator could not answer either.
[[nodiscard]] Error with_aggregator_failure(Error error, const std::string& failure);

/// Answers each query from the cluster's objects, from its aggregator, or from both: whichever
/// knows most. Either source may be missing or may fail.
class ClusterFleet final : public fleet::Fleet {
public:
    struct Sources {
        std::unique_ptr<Fleet> aggregator;  ///< may be null
        /// Called once at most.
        std::function<Result<std::unique_ptr<fleet::DumpFleet>>()> read_objects;
        /// Whether the user was denied objects that the answer needs. Called after read_objects.
        std::function<bool()> lacks_objects;
        std::function<Status(const std::string& node, const GuestSink&)> watch;
    };

    /// Keeps `used` up to date; it must outlive the fleet.
    ClusterFleet(Sources sources, SourcesUsed& used) : sources_(std::move(sources)), used_(used) {}

    /// Reads the objects if that has not been done.
    const Result<std::unique_ptr<fleet::DumpFleet>>& objects();

    Result<fleet::NodesAnswer> nodes() override;
    Result<fleet::NodeDetail> node(const std::string& name) override;
    Result<fleet::GuestsAnswer> guests(const std::string& node) override;
    Status watch_guests(const std::string& node, const GuestSink& sink) override;
    /// A node that either source refuses is refused.
    Result<migration::Placement> where(const fleet::FleetSubject& subject,
                                       const std::string& target) override;
    Result<fleet::AnyMatrix> matrix() override;
    Result<migration::Baseline> baseline(const std::vector<std::string>& nodes) override;
    Result<migration::UpgradeImpact> upgrade_impact(const std::string& node) override;
    /// From the aggregator alone.
    Result<cluster::CauseStory> why(const std::string& name) override;
    Result<fleet::ProtectionListing> protection(const fleet::ProtectionQuestion& question) override;
    Result<fleet::PressureListing> pressure(const std::vector<std::string>& nodes) override;

private:
    /// The aggregator's answer, or else that of the objects.
    template <class Query>
    auto ask(Query query) -> decltype(query(*this));
    /// Hands what agents report about the VMI and the nodes to `objects`.
    void fetch_reports(const kube::Vmi& vmi, fleet::DumpFleet& objects) const;

    Sources sources_;
    SourcesUsed& used_;
    std::optional<Result<std::unique_ptr<fleet::DumpFleet>>> objects_;
};

}  // namespace scout::cli
