// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "drain/operations.h"
#include "tests/drain/disks/stage.h"
#include "tests/drain/disks/storage.h"
#include "tests/drain/disks/vm_state.h"

namespace scout::drain::disk_simulation {

/// One VM under KubeVirt 1.9. Each controller reacts to a change after a delay of its own. Comments
/// name the functions of KubeVirt that the model follows.
class Vm : public VmObjects {
public:
    Vm(Stage& stage, Storage& storage, std::string vm_name, const std::string& node);

    // virt-api
    Outcome patch(const boost::json::value& body);
    Outcome migrate(Migration migration);
    void delete_migration(int id);
    bool stop();
    bool start();
    bool restart();

    // Faults. Each returns whether it found something to hit.
    bool end_guest(bool crashes);
    bool kill_target();
    /// With its grace period, so the copy goes on.
    bool delete_target();

    [[nodiscard]] bool runs() const { return guest_pod_ != 0; }
    [[nodiscard]] std::string guest_node() const { return runs() ? pods.at(guest_pod_).node : ""; }
    [[nodiscard]] bool is_copying() const { return job_.stage == Job::copying; }
    [[nodiscard]] int switch_time() const { return job_.switch_time; }
    [[nodiscard]] bool has_open_migration() const;
    [[nodiscard]] std::string_view record() const {
        return pointer::text(document, "/metadata/annotations/virt-scout.io~1disk-move");
    }
    [[nodiscard]] std::string volumes_json(const Claims& claims) const;

    const std::string name;
    boost::json::value document;  ///< the metadata and the spec
    VmSpec spec;
    // What is true.
    Claims newest;
    int boots = 0;
    int ends = 0;
    bool has_crashed = false;  ///< at its last end
    /// Called when a copy begins.
    std::function<void()> on_copy = [] {};

private:
    /// libvirt's migration job.
    struct Job {
        enum Step : std::uint8_t { none, copying, failed, switched };
        Step stage = none;
        int migration = 0;
        int target_pod = 0;
        int switch_time = 0;
        std::string failure = {};
    };

    // vm.cpp
    void read_document();
    bool set_running(bool running);
    /// Publishes the changes. Wakes the controllers if there are any, or if `is_news`.
    void commit(bool is_news = true);

    // vm_controller.cpp
    void sync_vm();
    bool sync_run_strategy();
    bool create_vmi();
    bool delete_vmi();
    void update_volumes();
    void patch_vmi_volumes();
    void update_status(const Instance& seen);
    void sync_vmi();

    // vm_migrations.cpp
    void update_workload();
    void sync_migrations();
    void advance(int id, Migration& migration);
    [[nodiscard]] bool must_fail(int id, const Migration& migration) const;
    void sync_source();
    void begin_copy();
    void fail_copy(const std::string& reason);
    void switch_over();
    void sync_target();

    // vm_nodes.cpp
    void sync_pods();
    void schedule(Launcher& pod);
    void sync_domain();
    void update_migratable(bool is_new);
    void boot();
    void shut_down_later();
    void exit_pod(int id, const std::string& phase);
    [[nodiscard]] bool has_only_shared_or_copied(const std::optional<Transfer>& transfer) const;

    // vm_objects.cpp
    bool publish();
    void post_event(const std::string& type, const std::string& reason, const std::string& message,
                    const std::string& host);
    [[nodiscard]] std::string template_json(const Claims& claims) const;
    [[nodiscard]] Object vm_object() const;
    [[nodiscard]] Object vmi_object() const;
    [[nodiscard]] std::string vmi_conditions() const;
    [[nodiscard]] Object object_of(int id, const Launcher& pod) const;
    [[nodiscard]] Object object_of(int id, const Migration& migration) const;
    template <class Items>
    bool publish(const Items& items, Items& published);

    Stage& stage_;
    Storage& storage_;
    VmObjects published_;
    Object stored_document_;
    int generation_ = 1;
    unsigned queued_ = 0;  ///< one bit for each controller
    int guest_pod_ = 0;
    int last_guest_pod_ = 0;
    std::set<int> exited_pods_;
    Job job_;
};

}  // namespace scout::drain::disk_simulation
