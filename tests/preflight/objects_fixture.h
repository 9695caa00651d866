// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "tests/preflight/two_clusters.h"

namespace scout::preflight {

class PreflightObjectsTest : public TwoClusters {
protected:
    static constexpr const char* vmi = "VirtualMachineInstance/db";
    static constexpr const char* vm = "VirtualMachine/db";
    static constexpr const char* move = "VirtualMachineInstanceMigration/move";
    static constexpr const char* kubevirt = "KubeVirt/kubevirt";
    static constexpr const char* launcher = "Pod/virt-launcher-db";

    /// What is found with that one change, which is taken back.
    [[nodiscard]] std::string with(Dump& dump, const char* object, const std::string& yaml) const {
        const auto before = dump;
        dump.set(object, yaml);
        auto found = codes();
        dump = before;
        return found;
    }

    void make_receiver() {
        west.copy(east, vmi, "db");
        west.set(vmi,
                 "metadata: {annotations: {kubevirt.io/create-migration-target: 'true'}}, status: "
                 "{phase: WaitingForSync, nodeName: null}");
        west.set(vm, "spec: {runStrategy: WaitAsReceiver}");
        west.copy(east, "PersistentVolumeClaim/db-root", "db-root");
        west.set("PersistentVolumeClaim/db-root", "status: null");
        west.set(move, "spec: {vmiName: db, receive: {migrationID: one}}");
        east.set(move,
                 "spec: {vmiName: db, sendTo: {migrationID: one, connectURL: '10.83.0.2:9185'}}");
    }

    void multiply(int vms) {
        for (int i = 1; i < vms; ++i) {
            const auto name = "db" + std::to_string(i);
            east.copy(east, vmi, name);
            east.copy(east, launcher, name);
            east.set("Pod/" + name,
                     "metadata: {labels: {kubevirt.io/created-by: copy-" + name + "}}");
        }
    }
};

}  // namespace scout::preflight
