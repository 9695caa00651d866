// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/enum.hpp>

#include "base/clock.h"

namespace scout::simulation {

/// What really happened, whatever the API objects say. The properties read nothing else.
BOOST_DEFINE_FIXED_ENUM_CLASS(
    Happened, std::uint8_t,
    // Pods and guests. `object` is the pod's UID, and `node` is the pod's node.
    stop_began,       // of a pod that runs the guest; `span` is the time until the kubelet kills it
    hook_started,     //
    hook_released,    // by the agent, or because the container has ended
    hook_lapsed,      // the lease ran out
    sigterm,          // `span` is the time until the launcher kills the guest
    veto,             // an agent refused virt-handler's request; a failed call is no veto
    power_button,     // the guest was asked to shut down
    guest_shut_down,  //
    guest_killed,     // by a timer, with its pod, or in a broken post-copy
    guest_crashed,    // by the scenario
    guest_arrived,    // it now runs in this target pod alone
    launcher_exited,  //
    pod_removed,      //
    // The VMI.
    vmi_switched,  // it names the new node
    vmi_ended,     // its phase is final
    vmi_deleted,   // by its owner
    // Migrations. `object` is the name, and `node` is the source.
    migration_created,  // `detail` is "user", "kubevirt" or "virt-scout"
    slot_taken,         //
    handed_off,         //
    copy_started,       //
    post_copy_started,  //
    copy_failed,        // by the scenario
    copy_aborted,       // on request
    migration_ended,    // the object is final or gone; `detail` is "Succeeded", "Failed" or ""
    // The product.
    lease_renewed,    // `object` is the holder
    reported,         // by an agent, of the pod `object`: the state, and the time until it cancels
    events_read,      // those of a VMI, by a replica
    node_excluded,    // from the Plugin
    node_included,    //
    request_refused,  // one of KubeVirt or a kubelet, by a webhook
    // The scenario. `detail` is the fault's Action, and `span` its length.
    fault_began, fault_ended,
    stop_requested,  // any other stop is the work of the product or of KubeVirt
    must_survive)    // the VM fits, and no fault follows

struct Event {
    Happened what{};
    std::string vm;  ///< the VMI's name
    std::string node;
    std::string object;
    std::string detail;
    std::chrono::milliseconds span{0};
    std::chrono::milliseconds at{0};  ///< since the start of the run; the trace sets it
};

/// The history of one run. Equal histories have equal digests.
class Trace {
public:
    Trace(const Clock& clock, bool keeps_text);

    /// Adds the event, and passes it to the subscribers.
    void record(Event event);
    /// Adds a line that no property reads: a message, an API write, a call of a launcher.
    void note(std::string_view actor, std::string_view text);
    /// Adds a line for people, which the digest leaves out.
    void comment(std::string_view actor, std::string_view text);
    void subscribe(std::function<void(const Event&)> subscriber);

    [[nodiscard]] std::chrono::milliseconds now() const;
    [[nodiscard]] std::uint64_t digest() const noexcept { return digest_; }
    [[nodiscard]] bool keeps_text() const noexcept { return keeps_text_; }
    [[nodiscard]] const std::string& text() const noexcept { return text_; }

private:
    const Clock& clock_;
    SteadyTime start_;
    bool keeps_text_;
    std::uint64_t digest_ = 0;
    std::string text_;
    std::vector<std::function<void(const Event&)>> subscribers_;
};

}  // namespace scout::simulation
