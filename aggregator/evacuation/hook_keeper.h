// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/any_io_executor.hpp>

#include "aggregator/evacuation/evacuation_desk.h"
#include "aggregator/runtime/live_settings.h"
#include "base/async/alarm.h"
#include "base/async/places.h"
#include "base/async/task.h"
#include "base/async/task_scope.h"
#include "base/clock.h"
#include "base/result.h"
#include "cluster/evacuation/evacuation_acts.h"
#include "cluster/evacuation/hook_plugin.h"
#include "cluster/settings_in_force.h"
#include "kube/client/client.h"
#include "kube/kubevirt/plugin.h"
#include "kube/kubevirt/vmi.h"
#include "kube/lease/leader_elector.h"
#include "kube/objects/node.h"
#include "kube/watch/informer.h"

namespace scout::aggregator {

struct HookCounters {
    bool in_place = false;
    std::size_t left_out = 0;    ///< nodes
    std::uint64_t written = 0;   ///< applied or removed
    std::uint64_t failed = 0;    ///< tried in vain
    std::uint64_t released = 0;  ///< VMs that were touched, once or twice, for their agent was gone
    /// Unset on a follower, and until a new leader has waited for the agents to connect.
    std::optional<cluster::NodeNames> without_agent;
};

/// Keeps the Plugin object by which virt-handler asks agents before it stops a VM: in mode act,
/// while evacuation.plugin calls for it, KubeVirt has such objects and an agent lives. Nodes whose
/// agents are silent are left out, and what is held there is let go; where too many are, the object
/// is taken away. Tells the settings what protects at the moment.
///
/// Loop thread. Everything that the constructor takes by reference must outlive it; it adds
/// handlers to the informers, the settings and the elector, which run elsewhere, and to the desk.
class HookKeeper {
public:
    struct Sources {
        kube::Informer<kube::Node>& nodes;
        kube::Informer<kube::Vmi>& vmis;
        /// Of the one object that is ours.
        kube::Informer<kube::Plugin>& plugins;
        LiveSettings& settings;
        EvacuationDesk& desk;
        kube::LeaderElector& elector;
    };

    HookKeeper(const asio::any_io_executor& loop, Sources sources, kube::Client& client,
               const Clock& clock);

    /// Goes on until it is cancelled.
    [[nodiscard]] Task<> run();
    /// Ends what is under way.
    [[nodiscard]] Task<> stop();

    [[nodiscard]] HookCounters counters() const;

private:
    /// Whether the object should be there, and why not.
    struct Wish {
        bool there = false;
        cluster::Protection protection;
    };

    struct Touched {
        unsigned times = 0;
        bool under_way = false;
        SteadyTime at;  ///< the last one's end
    };

    [[nodiscard]] kube::Informer<kube::Plugin>::Pointer plugin() const;
    [[nodiscard]] std::optional<cluster::Protection> obstacle() const;
    [[nodiscard]] Wish wish() const;
    [[nodiscard]] Task<> turn();
    [[nodiscard]] Task<Result<cluster::HookOwner>> find_owner();
    [[nodiscard]] Task<kube::ApiResult<void>> send(std::string body, bool dry_run);
    [[nodiscard]] Task<Status> apply(cluster::HookOwner owner);
    [[nodiscard]] Task<bool> is_outdated(cluster::HookOwner owner);
    [[nodiscard]] Task<Status> remove(std::string uid);
    [[nodiscard]] Task<> keep(bool there);
    void leave_out(const std::string& node);
    void leave_out_overdue_nodes();
    void let_go();
    void count_touch(const std::string& vmi_uid, migration::StepOutcome outcome);
    [[nodiscard]] bool is_due(const Touched& touched, const std::string& vmi_uid) const;
    [[nodiscard]] Task<> touch(cluster::EvacuationSubject subject);
    [[nodiscard]] std::vector<cluster::EvacuationSubject> held_in_vain() const;
    void look_at_nodes();
    void count(const Status& done);

    Sources sources_;
    kube::Client& client_;
    const Clock& clock_;
    cluster::EvacuationActs acts_;
    Alarm alarm_;
    cluster::HookCover cover_;
    bool led_ = false;
    SteadyTime led_since_{};
    SteadyTime form_checked_at_{};
    std::optional<cluster::HookOwner> owner_;
    std::optional<SteadyTime> not_before_;  ///< of the next write
    SteadyTime
        changed_at_{};     ///< the object, as far as is known; virt-handlers see it a moment later
    std::string trouble_;  ///< why the last write failed
    std::map<std::string, Touched, std::less<>> let_go_;  ///< by the VMI's uid
    TaskScope scope_;                                     ///< of touches
    std::shared_ptr<Places> places_;                      ///< likewise
    HookCounters counters_;
};

}  // namespace scout::aggregator
