// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "aggregator/runtime/loop_share.h"
#include "aggregator/runtime/pod_admission.h"
#include "base/async/task.h"
#include "base/clock.h"
#include "cluster/migrate/target_term.h"
#include "daemon/server/http_server.h"
#include "kube/client/client.h"
#include "kube/events/event_recorder.h"
#include "kube/kubevirt/migration.h"
#include "kube/kubevirt/new_pod.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/node.h"
#include "kube/watch/informer.h"

namespace scout::aggregator {

/// The webhooks of migrations that carry a term (design §7.2). One is asked when such a migration
/// is made: it refuses what no pod could ask for, and lets something stand for the term, which
/// matches no node. The other is asked about the target pod, and puts the term in its place. Where
/// the second does not answer, or must not, the pod waits until KubeVirt gives it up: a VM goes
/// where it was asked to, or nowhere.
///
/// Any replica answers, whoever leads. Loop thread. What the sources refer to must outlive it.
class TargetAdmission {
public:
    struct Sources {
        const kube::Informer<kube::Node>& nodes;
        const kube::Informer<kube::Vmi>& vmis;
        const kube::Informer<kube::Migration>& migrations;
        kube::EventRecorder& events;
    };

    TargetAdmission(Sources sources, kube::Client& client, const Clock& clock);

    /// Of a POST: an AdmissionReview, or 400 with a sentence for what is none.
    [[nodiscard]] Task<daemon::HttpAnswer> serve_move(daemon::HttpRequest request);
    [[nodiscard]] Task<daemon::HttpAnswer> serve_pod(daemon::HttpRequest request);

    [[nodiscard]] const AdmissionCounters& moves() const noexcept { return moves_; }
    [[nodiscard]] const AdmissionCounters& pods() const noexcept { return pods_; }

private:
    void judge_move(const kube::AdmissionRequest& request, kube::AdmissionAnswer& answer);
    [[nodiscard]] std::string outlook(const cluster::CarriedMove& move) const;
    [[nodiscard]] Task<kube::AdmissionAnswer> judge_pod(kube::AdmissionRequest request);
    /// Errors: the migration is not known here as the pod has it; it is to be read.
    [[nodiscard]] Result<std::string> aim_by_known(const std::string& space,
                                                   const kube::NewPod& pod);
    /// Errors: the pod is to be left alone, and why.
    [[nodiscard]] Result<std::string> aim_by_text(const kube::AdmissionRequest& request,
                                                  const kube::NewPod& pod, const std::string& text);
    /// The migration as it is now.
    [[nodiscard]] Task<Result<std::string>> read_move(std::string space, std::string name);
    /// So many bytes about a migration; small ones in any case.
    [[nodiscard]] bool may_judge(std::size_t bytes) const;
    void tell(const kube::AdmissionRequest& request, const cluster::CarriedMove& move,
              std::string note);

    Sources sources_;
    kube::Client& client_;
    LoopShare share_;  ///< for what takes long to judge
    AdmissionCounters moves_;
    AdmissionCounters pods_;
};

}  // namespace scout::aggregator
