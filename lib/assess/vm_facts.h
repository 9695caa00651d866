// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "assess/assessment.h"
#include "assess/facts.h"
#include "base/clock.h"
#include "cluster/guard/guard.h"
#include "cluster/source/records.h"
#include "kube/kubevirt/records.h"
#include "kube/objects/meta.h"
#include "migration/remedy/causes.h"
#include "migration/remedy/messages.h"
#include "migration/remedy/remedy.h"

// What the parts of a VM's assessment share.
namespace scout::assess {

/// How long each step may take before it is a problem. docs/reference/check.md lists them.
namespace usual {
/// A controller acts on a change, or an error that is already reported goes away.
inline constexpr std::chrono::minutes reaction{2};
inline constexpr std::chrono::minutes start{5};
inline constexpr std::chrono::minutes readiness{10};
inline constexpr std::chrono::minutes migration_request{15};
inline constexpr std::chrono::minutes disk_preparation{10};
inline constexpr std::chrono::minutes image_pull{30};
inline constexpr std::chrono::hours disk_transfer{6};
}  // namespace usual

class VmIndex;

/// A VirtualMachine, a VMI or both, with the objects that belong to them.
struct VmFacts {
    const Facts* all = nullptr;
    const Roots* roots = nullptr;
    const VmIndex* index = nullptr;
    const cluster::VmRecord* vm = nullptr;  ///< may be null
    const kube::VmiRecord* vmi = nullptr;   ///< may be null
    /// The launcher pods with the VM's name, also those of earlier VMIs.
    std::vector<const kube::PodRecord*> launchers = {};
    std::vector<const kube::MoveRecord*> migrations = {};

    [[nodiscard]] const kube::ObjectMeta& meta() const {
        return vm == nullptr ? vmi->meta : vm->meta;
    }
    /// The pod that runs the VMI, or is to run it. May be null.
    [[nodiscard]] const kube::PodRecord* launcher() const;
    /// The VMI's condition, or else the VM's. May be null.
    [[nodiscard]] const kube::Condition* condition(std::string_view type) const;
    /// When the VMI entered its phase, or else when it was created.
    [[nodiscard]] std::optional<WallTime> phase_time() const;
    /// The latest time in the VM, its VMI, its migrations and their Events.
    [[nodiscard]] std::optional<WallTime> last_change() const;
    [[nodiscard]] bool is_migrating() const;
    /// Whether its owner wants a VMI to exist.
    [[nodiscard]] bool should_run() const;
    /// The conditions that report an error, and the newest Warning Events since that time.
    [[nodiscard]] std::vector<std::string> evidence(std::optional<WallTime> since) const;
    /// A scoutctl command with the VM as its argument.
    [[nodiscard]] remedy::Inspect query(std::string_view command) const;
    /// NAMESPACE/NAME
    [[nodiscard]] std::string name() const;
    /// Continues the remedy for a VM that is down.
    [[nodiscard]] remedy::Alternative then_start() const;
};

/// Finds objects by name. Refers to the records.
class VmIndex {
public:
    explicit VmIndex(const Facts& facts);

    /// Every VM and every VMI without one.
    template <class Visit>
    void each_vm(const Roots& roots, Visit visit) const {
        for (const auto& [name, objects] : vms_) {
            visit(facts_of(name, objects, roots));
        }
    }

    // Each returns null if the input has no such object.
    [[nodiscard]] const kube::StatusRecord* claim(const VmFacts& vm, std::string_view name) const;
    [[nodiscard]] const kube::StatusRecord* data_volume(const VmFacts& vm,
                                                        std::string_view name) const;
    [[nodiscard]] const kube::PodRecord* system_pod(const VmFacts& vm, std::string_view name) const;
    /// CDI's pod that fills the claim.
    [[nodiscard]] const kube::PodRecord* importer(const VmFacts& vm, std::string_view claim) const;
    /// The latest Event that says that the cluster took one of the VM's launcher pods away.
    [[nodiscard]] const kube::SeenEvent* eviction(const VmFacts& vm) const;
    /// The Events of the VM's launcher pods, also of those that are gone. The newest comes first.
    [[nodiscard]] std::vector<const kube::SeenEvent*> launcher_events(const VmFacts& vm) const;
    /// The status of the KubeVirt object in force.
    [[nodiscard]] const kube::StatusRecord* kubevirt() const { return kubevirt_; }
    /// When KubeVirt last changed its own state, or worked on a migration of an update.
    [[nodiscard]] std::optional<WallTime> last_update_step() const { return last_update_step_; }
    /// Why the VM is known not to migrate from its outdated launcher. Null if it is not, or if the
    /// dump has only records.
    [[nodiscard]] const std::string* launcher_conflict(const VmFacts& vm) const;

private:
    using Name = std::pair<std::string_view, std::string_view>;
    using Objects = std::pair<const cluster::VmRecord*, const kube::VmiRecord*>;

    void index_importers();
    void index_launcher_events();
    void index_launcher_conflicts();
    [[nodiscard]] VmFacts facts_of(const Name& name, const Objects& objects,
                                   const Roots& roots) const;

    const Facts* facts_;
    std::map<Name, Objects> vms_;
    std::multimap<Name, const kube::PodRecord*> launchers_;
    std::multimap<Name, const kube::MoveRecord*> migrations_;
    std::map<Name, const kube::PodRecord*> importers_;
    std::multimap<Name, const kube::SeenEvent*> launcher_events_;
    std::map<Name, std::string> launcher_conflicts_;
    const kube::StatusRecord* kubevirt_ = nullptr;
    std::optional<WallTime> last_update_step_;
};

/// Sets a state that is not a problem, unless the subject already has a problem.
void set_state(Subject& subject, State state, std::string_view status);

/// The row of a start's cause, which must exist.
[[nodiscard]] remedy::Match start_cause(std::string_view key, std::string name = {});
/// Sets the cause, the summary and the fix, and puts the deciding evidence first. Returns the exact
/// summary, which may have names. `pod` is the one that fails, and may be null.
std::string apply_cause(const remedy::Match& match, const kube::PodRecord* pod, Problem& problem);
/// apply_cause() for the first known message in the evidence. Returns false if there is none.
bool apply_signature(Problem& problem);
/// Keeps the cause, and takes only the fix of a known message.
void refine_fix(const VmFacts& vm, Problem& problem,
                remedy::Situation situation = remedy::Situation::start);
/// Adds the command for the log of a container that has failed, if the pod has one.
void add_log_command(const kube::PodRecord& pod, Problem& problem);

/// A VM that should run and has no VMI, or whose VMI has not reached the phase Running.
void assess_start(const VmFacts& vm, Subject& out);
void assess_running(const VmFacts& vm, Subject& out);
/// Recent crashes, failed migrations and recurring warnings, unless the VM already has an error.
void assess_history(const VmFacts& vm, Subject& out);
/// A VM that would start from another claim than the one that has its data. This replaces the
/// problems that are its effects.
void assess_disk_change(const VmFacts& vm, const cluster::Guard& guard, Subject& out);
/// The conditions of a running VM.
void assess_conditions(const VmFacts& vm, Subject& out);

/// Whether the disks of a VM that does not run yet are ready, being prepared, or faulty.
struct DiskState {
    bool preparing = false;
    std::optional<Problem> problem = {};
};
[[nodiscard]] DiskState disks_before_start(const VmFacts& vm);
/// The claims and hotplugged volumes of a running VM.
void assess_disks(const VmFacts& vm, Subject& out);

}  // namespace scout::assess
