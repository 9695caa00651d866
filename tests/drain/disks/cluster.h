// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "drain/operations.h"
#include "tests/drain/disks/stage.h"
#include "tests/drain/disks/storage.h"
#include "tests/drain/disks/vm.h"

namespace scout::drain::disk_simulation {

/// Three nodes with KubeVirt, and the API server. The VMs vm0, vm1 and so on run on n0.
class Cluster : public Stage {
public:
    Cluster(const Layout& chosen, unsigned seed);

    Outcome perform(const Operation& operation);

    Storage storage{*this};
    std::map<std::string, Vm> vms;

private:
    Outcome call(const op::ReadObjects& read);
    Outcome call(const op::CreateObject& create);
    Outcome call(const op::PatchObject& patch);
    Outcome call(const op::CreateMigration& create);
    Outcome call(const op::DeleteMigration& remove);
    Outcome call(const op::PatchNode& patch);
    Outcome call(const op::RunCommand& run);
    static Outcome call(const op::Sync& /*sync*/) { return {}; }
    /// A disk move has no reason to stop a VM or to evict a pod.
    template <class Other>
    Outcome call(const Other& /*operation*/) {
        harm("unexpected-operation", "");
        return {.code = Outcome::Code::rejected};
    }

    [[nodiscard]] Outcome check_version(const std::string& kind, const std::string& name,
                                        std::string_view version);
};

}  // namespace scout::drain::disk_simulation
