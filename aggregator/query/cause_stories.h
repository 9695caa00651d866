// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string_view>

#include "aggregator/diagnosis/cause_history.h"
#include "aggregator/query/questions.h"
#include "base/async/task.h"
#include "base/result.h"
#include "cluster/diagnosis/cause_story.h"
#include "kube/client/client.h"
#include "kube/kubevirt/launcher_pod.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/node.h"
#include "kube/watch/informer.h"

namespace scout::aggregator {

/// Tells users what became of VMs: what is kept of them, and what ends now. Loop thread; what the
/// constructor takes by reference must outlive it.
class CauseStories {
public:
    struct Sources {
        kube::Informer<kube::Node>& nodes;
        kube::Informer<kube::Vmi>& vmis;
        kube::Informer<kube::LauncherPod>& launchers;
        const CauseHistory& history;
        kube::Client& client;  ///< reads Events
    };

    explicit CauseStories(Sources sources) : sources_(sources) {}

    /// Both omit node names unless the user may list nodes. The VMI and launcher informers must be
    /// readable. Errors: not_found if the name is neither in the cluster nor in the history.
    [[nodiscard]] Task<Result<cluster::CauseStory>> of_vmi(Question question) const;
    [[nodiscard]] Task<Result<cluster::CauseStory>> of_pod(Question question) const;

private:
    void redact(cluster::CauseStory& story, const Question& question) const;
    [[nodiscard]] Error nothing_known(std::string_view kind, const Question& question) const;
    [[nodiscard]] std::shared_ptr<const kube::LauncherPod> running_in(const kube::Vmi& vmi) const;
    void add_vm(cluster::CauseStory& story, std::string_view space, std::string_view name) const;
    /// Returns whether the cause is unknown because Events could not be read.
    [[nodiscard]] Task<bool> judge_now(cluster::CauseStory* story, const kube::LauncherPod* pod,
                                       const kube::Vmi* vmi) const;
    void take_end(cluster::CauseStory& story, const KeptEnd& end) const;

    Sources sources_;
};

}  // namespace scout::aggregator
