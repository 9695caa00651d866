// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "base/clock.h"
#include "cluster/source/dump.h"
#include "drain/record.h"
#include "kube/kubevirt/vmi.h"
#include "kube/objects/meta.h"
#include "kube/objects/node.h"

/// The input and the output of the controller. VMs are named NAMESPACE/NAME.
namespace scout::drain {

struct Observation {
    SteadyTime now = {};
    /// With drain_parts(). The pointer changes whenever the objects do.
    std::shared_ptr<const cluster::Dump> cluster = {};
    /// Each state of a VMI since the last observation. A deleted VMI has a deletion time.
    std::vector<kube::Vmi> vmi_changes = {};
    std::map<std::string, int> exit_codes = {};  ///< of commands that have just ended, by node
    bool is_stale = false;                       ///< a watch has broken
    bool is_interrupted = false;
    WallTime wall = {};
};

namespace op {

/// Nothing is to be done until the cluster changes or time passes.
struct Wait {};

/// Brings the next observation up to date, and asks the API server itself about these objects.
struct Sync {
    std::vector<std::string> nodes = {};
    std::vector<std::string> launchers_on = {};  ///< nodes
    std::vector<std::string> vmis = {};
    std::vector<std::string> vms = {};
    std::vector<std::string> migrations = {};
    std::vector<std::string> claims = {};
    bool events = false;  ///< they must be up to date too
};

struct PatchNode {
    std::string node;
    std::string version;  ///< the patch conflicts with any other; empty for no such condition
    std::string annotation;
    std::string value;  ///< empty removes the annotation
    std::optional<bool> unschedulable = std::nullopt;
};

/// It conflicts if the VMI has changed, or has an unfinished migration.
struct CreateMigration {
    kube::ObjectMeta vmi;
    std::string name;
    std::string hostname;  ///< of the target; empty for any node
    std::string drained;   ///< the node; empty outside a drain
};

/// It conflicts if the migration has changed.
struct DeleteMigration {
    kube::ObjectMeta migration;
};

struct StopVm {
    std::string vm;
};

struct StartVm {
    std::string vm;
};

struct EvictPod {
    kube::ObjectMeta pod;
};

struct RunCommand {
    std::string node;
};

/// Asks the API server itself, and no cache, for whole objects: the named one, or a list.
struct ReadObjects {
    std::string kind;
    std::string ns;
    std::string name = {};
    std::string label_selector = {};
    std::string field_selector = {};
};

/// It conflicts if the name is taken.
struct CreateObject {
    std::string kind;
    std::string ns;
    boost::json::object body;
};

/// A JSON merge patch. It conflicts unless the object has the body's metadata.resourceVersion.
struct PatchObject {
    std::string kind;
    std::string ns;
    std::string name;
    boost::json::object body;
};

struct Exit {
    int code = 0;
};

}  // namespace op

using Operation =
    std::variant<op::Wait, op::Sync, op::PatchNode, op::CreateMigration, op::DeleteMigration,
                 op::StopVm, op::StartVm, op::EvictPod, op::RunCommand, op::ReadObjects,
                 op::CreateObject, op::PatchObject, op::Exit>;

struct Outcome {
    enum class Code : std::uint8_t {
        ok,
        unavailable,   ///< the operation may have taken effect all the same
        unauthorized,  ///< the credentials or the rights were refused
        conflict,
        not_found,
        rejected,
    };
    Code code = Code::ok;
    std::string message = {};
    std::optional<kube::Node> node = std::nullopt;  ///< after a PatchNode or its conflict
    std::int64_t pid = 0;                           ///< of a RunCommand
    boost::json::array objects = {};                ///< of a ReadObjects

    [[nodiscard]] bool is_ok() const { return code == Code::ok; }
};

/// Something that has happened in a run. docs/reference/json.md lists the events.
struct Event {
    std::string_view event;
    std::string node = {};
    std::string vmi = {};
    std::string target = {};
    std::string text = {};
    boost::json::object more = {};  ///< further JSON keys
};

/// The process in which the controller runs.
struct Host {
    Holder holder;
    std::function<bool(std::int64_t pid)> is_alive;
    std::function<void(const Event&)> emit;
};

}  // namespace scout::drain
