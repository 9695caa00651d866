// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "base/result.h"
#include "cluster/guard/subject.h"
#include "cluster/scheduler/target_rendering.h"
#include "cluster/scheduler/vm_scheduling.h"

namespace scout::cluster::guarding {

/// The VMI and the launcher pod that the VM's template gives at the next start.
struct NextLauncher {
    kube::Vmi vmi;
    VmiWishes spec;
    /// It tolerates cordons, and lacks the claims that are absent, lost or being deleted.
    RenderedTarget target = {};
    migration::scheduling::Resources limits = {};
    /// It asks for no resource, claim or unchecked feature beyond those of the running guest.
    bool needs_nothing_new = false;
};

/// Errors: invalid, with a sentence, if the input does not show the next launcher.
[[nodiscard]] Result<NextLauncher> next_launcher(const SchedulingView& view, const Subject& vm);

}  // namespace scout::cluster::guarding
