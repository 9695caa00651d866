// SPDX-License-Identifier: Apache-2.0
// These results decide which VMs an evacuation saves. A change to the diagnosis must not move them.
#include "cluster/evacuation/kubelet_stop.h"

#include <array>
#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include <gtest/gtest.h>

#include "base/clock.h"
#include "kube/kubevirt/records.h"
#include "migration/evacuation/eviction.h"

namespace scout::cluster {
namespace {

struct PinnedEvent {
    /// The result if this Event is followed by each Event of the table. See stop_letter().
    std::string_view results;
    std::string_view reason;
    std::string_view message;
    std::string_view starved = {};
};

constexpr auto pinned_events = std::to_array<PinnedEvent>({
    {"UUPUEIEIIIIEEUUUUUUUIU", "Killing", "Container compute failed liveness probe"},
    {"Uupueieiiiieeuuuuuuuiu", "Killing", "Stopping container compute"},
    {"Ppuueieiiiieeuuuuuuuiu", "Unhealthy", "Liveness probe failed: timeout"},
    {"Uuuueieiiiieeuuuuuuuiu", "Unhealthy", "Readiness probe failed: timeout"},
    {"eeeeeieiiiieeeeeeeeeie", "Evicted", "The node was low on resource: memory."},
    {"iiiiiiiiiiiiiiiiiiiiii", "Evicted", "The node had condition: [DiskPressure]."},
    {"eeeeeieiiiieeeeeeeeeie", "Evicted",
     "Pod was rejected: The node had condition: [PIDPressure]."},
    {"iiiiiiiiiiiiiiiiiiiiii", "Evicted",
     "Usage of EmptyDir volume \"a\" exceeds the limit \"1Mi\"."},
    {"iiiiiiiiiiiiiiiiiiiiii", "Evicted",
     "Container compute exceeded its local ephemeral storage limit"},
    {"iiiiiiiiiiiiiiiiiiiiii", "Evicted",
     "Pod ephemeral local storage usage exceeds the total limit"},
    {"iiiiiiiiiiiiiiiiiiiiii", "Evicted",
     "Pod local ephemeral storage usage exceeds the total limit"},
    {"eeeeeieiiiieeeeeeeeeie", "Evicted", "other words", "memory"},
    {"Eeeeeieiiiieeeeeeeeeie", "Evicted", "other words"},
    {"uuuueieiiiieeuuuuuuuiu", "Preempted", "Preempted by a pod"},
    {"uuuueieiiiieeuuuuuuuiu", "Preempting", "Preempted in order to admit critical pod"},
    {"uuuueieiiiieeuuuuuuuiu", "TaintManagerEviction", "Marking for deletion Pod ns/a"},
    {"Uuuueieiiiieeuuuuuuuiu", "TaintManagerEviction", "Cancelling deletion of Pod ns/a"},
    {"uuuueieiiiieeuuuuuuuiu", "DeviceTaintManagerEviction", "Marking for deletion"},
    {"Uuuueieiiiieeuuuuuuuiu", "DeviceTaintManagerEviction", "Cancelling deletion"},
    {"uuuueieiiiieeuuuuuuuiu", "NodeShutdown", "Pod was rejected as the node is shutting down."},
    {"Iiiiiiiiiiiiiiiiiiiiii", "NodeAffinity", "Predicate NodeAffinity failed"},
    {"Uuuueieiiiieeuuuuuuuiu", "FailedMount", "MountVolume.SetUp failed"},
});

constexpr WallTime stop_time{std::chrono::hours{24}};

kube::SeenEvent stop_event(const PinnedEvent& pinned, int age_seconds = 0) {
    kube::SeenEvent event;
    event.kind = kube::SharedText{"Pod"};
    event.reason = kube::SharedText{pinned.reason};
    event.message = kube::SharedText{pinned.message};
    event.starved = kube::SharedText{pinned.starved};
    event.at = stop_time - std::chrono::seconds{age_seconds};
    return event;
}

/// The initial of immediate, evicted, probe or unknown. A capital means "killed for liveness".
char stop_letter(const std::vector<kube::SeenEvent>& events) {
    const std::string_view letters = is_killed_for_liveness(events, stop_time) ? "IEPU" : "iepu";
    switch (kubelet_stop(events, "uid", stop_time)) {
        case migration::KubeletStop::immediate:
            return letters[0];
        case migration::KubeletStop::evicted:
            return letters[1];
        case migration::KubeletStop::failed_probe:
            return letters[2];
        case migration::KubeletStop::unknown:
            break;
    }
    return letters[3];
}

TEST(KubeletStopTest, EveryPairOfEventsKeepsItsResult) {
    for (const auto& first : pinned_events) {
        std::string results;
        for (const auto& second : pinned_events) {
            results += stop_letter({stop_event(first), stop_event(second)});
        }
        EXPECT_EQ(results, first.results) << first.reason << ": " << first.message;
    }
}

TEST(KubeletStopTest, EveryRejectionIsImmediateAndHidesNoLivenessKill) {
    for (const auto* reason : {"OutOfcpu",
                               "OutOfmemory",
                               "NodeAffinity",
                               "NodePorts",
                               "NodeName",
                               "TaintToleration",
                               "UnexpectedAdmissionError",
                               "UnexpectedPredicateFailureType",
                               "UnknownReason",
                               "AdmissionFailed",
                               "TopologyAffinityError",
                               "SMTAlignmentError",
                               "InvalidNodeInfo",
                               "AppArmor",
                               "SysctlForbidden",
                               "PodOSSelectorNodeLabelDoesNotMatch",
                               "PodOSNotSupported",
                               "InitContainerRestartPolicyForbidden",
                               "SupplementalGroupsPolicyNotSupported",
                               "PodLevelResourcesNotSupported",
                               "PodFeatureUnsupported",
                               "VolumeAttachmentLimitExceeded"}) {
        const auto rejection = stop_event({.reason = reason});
        for (std::size_t i = 0; i < pinned_events.size(); ++i) {
            const auto other = stop_event(pinned_events.at(i));
            EXPECT_EQ(stop_letter({rejection, other}), i == 0 ? 'I' : 'i') << reason << i;
            EXPECT_EQ(stop_letter({other, rejection}), i == 0 ? 'I' : 'i') << reason << i;
        }
    }
}

TEST(KubeletStopTest, OldAndForeignEventsDoNotCount) {
    const auto& kill = pinned_events.at(0);
    const auto& eviction = pinned_events.at(4);
    EXPECT_EQ(stop_letter({}), 'u');
    EXPECT_EQ(stop_letter({stop_event(kill, 59)}), 'U');
    EXPECT_EQ(stop_letter({stop_event(kill, 60)}), 'u');
    EXPECT_EQ(stop_letter({stop_event(eviction, 20), stop_event(kill)}), 'e');
    EXPECT_EQ(stop_letter({stop_event(eviction, 21), stop_event(kill)}), 'u');
    EXPECT_EQ(stop_letter({stop_event(eviction, 60), stop_event(kill)}), 'U');
    // The order of the list decides, not the time.
    EXPECT_EQ(stop_letter({stop_event(kill), stop_event(eviction, 5)}), 'E');

    auto of_node = stop_event(kill);
    of_node.kind = kube::SharedText{"Node"};
    EXPECT_EQ(stop_letter({of_node}), 'u');
    auto of_other_pod = stop_event(eviction);
    of_other_pod.uid = kube::SharedText{"other"};
    EXPECT_EQ(stop_letter({of_other_pod}), 'u');
}

}  // namespace
}  // namespace scout::cluster
