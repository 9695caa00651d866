// SPDX-License-Identifier: Apache-2.0
#include "fleet/fleet.h"

namespace scout::fleet {

Result<cluster::CauseStory> Fleet::why(const std::string& name) {
    return fail(Errc::invalid, "the history of " + name +
                                   " is only available from a cluster: use a kubeconfig, "
                                   "--aggregator kube:, or --from with a dump");
}

}  // namespace scout::fleet
