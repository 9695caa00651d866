// SPDX-License-Identifier: Apache-2.0
#include "simulation/model/cluster_model.h"

#include <algorithm>
#include <utility>

#include "simulation/api/server.h"
#include "simulation/model/fields.h"
#include "simulation/model/kubelet_pod.h"
#include "simulation/model/manifests.h"
#include "simulation/model/migration_controller.h"
#include "simulation/model/virt_api.h"
#include "simulation/model/virt_handler.h"
#include "simulation/model/vmi_controllers.h"

namespace scout::simulation {

namespace {

constexpr Duration user_retry{1'000};
constexpr std::string_view user_migration_prefix = "user-";

void apply_change(std::vector<ApiObjectPtr>& objects, const ApiChange& change) {
    const auto found = std::ranges::find(objects, change.object->uid, &ApiObject::uid);
    if (found == objects.end()) {
        objects.push_back(change.object);
    } else if (change.removed) {
        objects.erase(found);
    } else {
        *found = change.object;
    }
}

std::string_view creator_of(const ApiObject& migration) {
    if (is_evacuation(migration)) {
        return "kubevirt";
    }
    return migration.name.starts_with(user_migration_prefix) ? "user" : "virt-scout";
}

}  // namespace

/// Everything that works on one VM. Nothing is removed, because scheduled events point to it.
struct ClusterModel::Workers {
    struct Handler {
        Handler(NodeModel& node, VmModel& model) : lifecycle(node, model), migration(node, model) {}
        void wake() {
            lifecycle.wake();
            migration.wake();
        }
        HandlerLifecycle lifecycle;
        HandlerMigration migration;
    };

    Workers(ModelContext& context, VmModel& model)
        : vm(model), vmi(context, model), evacuation(context, model) {}

    void wake_controllers() {
        vmi.wake();
        for (const auto& migration : vm.migrations) {
            if (!is_final(*migration)) {
                migrations.at(migration->uid).wake();
            }
        }
    }

    VmModel& vm;
    VmiController vmi;
    EvacuationController evacuation;
    std::map<std::string, MigrationController> migrations;  ///< by UID
    std::map<std::string, KubeletPod> pods;                 ///< by UID
    std::map<std::string, Handler> handlers;                ///< by node
};

ClusterModel::ClusterModel(Scheduler& scheduler, ApiServer& api, Trace& trace, ClusterSpec spec)
    : context_{.scheduler = scheduler, .api = api, .trace = trace, .spec = std::move(spec)} {
    auto& store = api.store();
    store.create(ApiKind::namespaces, namespace_manifest());
    store.create(ApiKind::kubevirts, kubevirt_manifest(context_.spec));
    store.create(ApiKind::pods, component_manifest("virt-api", "control-plane"));
    store.create(ApiKind::pods, component_manifest("virt-controller", "control-plane"));
    for (const auto& name : context_.spec.nodes) {
        nodes_.emplace(name, NodeModel{.context = context_, .name = name});
        store.create(ApiKind::nodes, node_manifest(name));
        store.create(ApiKind::pods, component_manifest("virt-handler", name));
    }
    store.observe([this](const ApiChange& change) { on_change(change); });
    api.virt_api = [this](ApiReview& review) { return serve_virt_api(context_, review); };
}

ClusterModel::~ClusterModel() = default;

std::string ClusterModel::guest_node(const std::string& vm) const {
    auto* const pod = guest_pod(vm);
    return pod != nullptr ? pod->launcher().node().name : std::string{};
}

KubeletPod* ClusterModel::guest_pod(const std::string& vm) const {
    auto& workers = *workers_.at(vm);
    return workers.vm.guest != nullptr ? &workers.pods.at(workers.vm.guest->pod_uid()) : nullptr;
}

std::vector<std::string> ClusterModel::leftovers() const {
    std::vector<std::string> found;
    for (const auto& [name, model] : context_.vms) {
        if (model.vmi && !is_final(*model.vmi) && !evacuation_mark(*model.vmi).empty()) {
            found.push_back("the evacuation mark of " + name);
        }
        if (const auto migration = unfinished_migration(model)) {
            found.push_back("the migration " + migration->name + " of " + name);
        }
    }
    for (const auto& [key, policy] : context_.api.store().all(ApiKind::policies)) {
        if (policy->name.starts_with("virt-scout-")) {
            found.push_back("the policy " + policy->name);
        }
    }
    return found;
}

void ClusterModel::add_vm(const VmSpec& spec) {
    auto& store = context_.api.store();
    auto& model = context_.vms[spec.name] = {.spec = spec, .uid = "uid-" + spec.name};
    workers_.emplace(spec.name, std::make_unique<Workers>(context_, model));
    auto pod = launcher_manifest(model, spec.node);
    object_at(pod, {"status"})["phase"] = "Running";
    if (spec.prestop) {
        add_hook(pod);
    }
    store.create(ApiKind::pods, std::move(pod));
    store.create(ApiKind::vmis, vmi_manifest(model));
    if (spec.post_copy_after) {
        store.create(ApiKind::policies, post_copy_policy_manifest(spec, *spec.post_copy_after));
    }
    for (unsigned i = 0; i < spec.earlier_failures; ++i) {
        auto migration = evacuation_manifest(model);
        set_phase(migration, "Failed", context_.timestamp());
        store.create(ApiKind::migrations, std::move(migration));
    }
}

void ClusterModel::send(const ApiRequest& request) {
    context_.api.call(request, [this, request](const ApiReply& reply) {
        if (reply.status == 0 || reply.status >= 500) {
            context_.scheduler.after(user_retry, [this, request] { send(request); });
        }
    });
}

void ClusterModel::evict(const std::string& vm, std::chrono::seconds grace) {
    if (auto* const pod = guest_pod(vm)) {
        node(guest_node(vm)).eviction_grace = grace;
        pod->evict();
    }
}

void ClusterModel::delete_pod(const std::string& vm, std::optional<std::chrono::seconds> grace) {
    if (const auto* const pod = guest_pod(vm)) {
        auto request = request_for(ApiVerb::remove, ApiKind::pods, pod->object());
        if (grace) {
            request.grace_seconds = grace->count();
        }
        send(request);
    }
}

void ClusterModel::drain(const std::string& vm) {
    if (const auto* const pod = guest_pod(vm)) {
        send(request_for(ApiVerb::evict, ApiKind::pods, pod->object()));
    }
}

void ClusterModel::crash(const std::string& vm) {
    if (auto* const pod = guest_pod(vm)) {
        pod->launcher().crash_guest();
    }
}

void ClusterModel::hang_launcher(const std::string& vm, bool hangs) {
    for (const auto& [pod, launcher] : context_.vms.at(vm).launchers) {
        launcher->set_hanging(hangs && launcher->has_guest());
    }
}

void ClusterModel::migrate(const std::string& vm, const std::string& target) {
    auto migration = migration_manifest(context_.vms.at(vm), user_migration_prefix);
    if (!target.empty()) {
        object_at(migration, {"spec", "addedNodeSelector"})["kubernetes.io/hostname"] = target;
    }
    send({.verb = ApiVerb::create,
          .kind = ApiKind::migrations,
          .ns = vm_namespace,
          .body = std::move(migration)});
}

void ClusterModel::cancel_migration(const std::string& vm) {
    if (const auto migration = unfinished_migration(context_.vms.at(vm))) {
        send(request_for(ApiVerb::remove, ApiKind::migrations, *migration));
    }
}

void ClusterModel::delete_vmi(const std::string& vm) {
    send({.verb = ApiVerb::remove, .kind = ApiKind::vmis, .ns = vm_namespace, .name = vm});
}

void ClusterModel::set_handler_running(const std::string& node, bool runs) {
    auto& model = nodes_.at(node);
    if (std::exchange(model.handler_runs, runs) == runs) {
        return;
    }
    for (const auto& [uid, pod] : model.pod_folders) {
        pod->launcher().lose_proxy();
    }
    for (const auto& [name, workers] : workers_) {
        if (const auto found = workers->handlers.find(node); found != workers->handlers.end()) {
            found->second.lifecycle.restart();
            found->second.migration.restart();
        }
    }
    sync_handler_pod(model);
}

void ClusterModel::set_migratable(const std::string& vm, bool migratable) {
    context_.vms.at(vm).spec.migratable = migratable;
    context_.api.store().update(ApiKind::vmis, vm_namespace, vm, [migratable](auto& vmi) {
        set_condition(vmi, "LiveMigratable", {{"status", migratable ? "True" : "False"}});
    });
}

void ClusterModel::add_drain_taint(const std::string& node) {
    context_.tainted_nodes.insert(node);
    context_.api.store().update(ApiKind::nodes, {}, node, [](boost::json::object& json) {
        const boost::json::object taint{{"key", "kubevirt.io/drain"}, {"effect", "NoSchedule"}};
        object_at(json, {"spec"})["taints"].emplace_array().emplace_back(taint);
    });
    for (const auto& [name, workers] : workers_) {
        workers->evacuation.wake();
    }
}

void ClusterModel::sync_handler_pod(const NodeModel& node) {
    if (!context_.api.reachable()) {
        context_.scheduler.after(user_retry, [this, &node] { sync_handler_pod(node); });
    } else if (node.handler_runs) {
        context_.api.store().create(ApiKind::pods, component_manifest("virt-handler", node.name));
    } else {
        context_.api.store().remove(ApiKind::pods, kubevirt_namespace, "virt-handler-" + node.name,
                                    0);
    }
}

void ClusterModel::record(Happened what, const VmModel& vm, const ApiObjectPtr& migration,
                          std::string_view detail) {
    context_.trace.record({.what = what,
                           .vm = vm.spec.name,
                           .node = std::string{vm.vmi ? vmi_node(*vm.vmi) : ""},
                           .object = migration ? migration->name : "",
                           .detail = std::string{detail}});
}

void ClusterModel::on_change(const ApiChange& change) {
    const auto owner = [this, &change](JsonKeys keys) -> Workers& {
        return *workers_.at(std::string{string_at(change.object->json, keys)});
    };
    if (change.kind == ApiKind::vmis) {
        on_vmi(owner({"metadata", "name"}), change);
    } else if (change.kind == ApiKind::migrations) {
        on_migration(owner({"spec", "vmiName"}), change);
    } else if (change.kind == ApiKind::pods && change.object->ns == vm_namespace) {
        on_pod(owner({"metadata", "annotations", "kubevirt.io/domain"}), change);
    }
}

void ClusterModel::on_vmi(Workers& workers, const ApiChange& change) {
    auto& model = workers.vm;
    const auto& now = *change.object;
    const auto& before = change.before ? *change.before : now;
    model.vmi = change.removed ? nullptr : change.object;
    if (vmi_node(now) != vmi_node(before)) {
        record(Happened::vmi_switched, model);
    }
    if (is_final(now) && !is_final(before)) {
        record(Happened::vmi_ended, model, {}, phase_of(now));
    }
    if (now.deleting && !before.deleting) {
        record(Happened::vmi_deleted, model);
    }
    if (string_at(migration_state(now), {"migrationUid"}) !=
        string_at(migration_state(before), {"migrationUid"})) {
        record(Happened::handed_off, model, unfinished_migration(model));
    }
    const auto update_caches = [this, &workers, vmi = model.vmi] {
        workers.vm.cached_vmi = vmi;
        for (auto& [name, handler] : workers.handlers) {
            handler.wake();
        }
        workers.wake_controllers();
        wake_evacuations(workers.vm);
    };
    if (context_.spec.cache_lag == Duration{}) {
        update_caches();
    } else {
        workers.wake_controllers();
        context_.scheduler.after(context_.spec.cache_lag, update_caches);
    }
}

void ClusterModel::on_pod(Workers& workers, const ApiChange& change) {
    auto& model = workers.vm;
    const auto& pod = change.object;
    apply_change(model.pods, change);
    workers.wake_controllers();
    if (!change.before && model.vmi) {
        record(Happened::slot_taken, model, unfinished_migration(model), pod_node(*pod));
    }
    const auto host = nodes_.find(pod_node(*pod));
    if (host == nodes_.end()) {
        return;
    }
    if (change.before) {
        workers.pods.at(pod->uid).on_change(change);
        return;
    }
    auto& handler = workers.handlers.try_emplace(host->first, host->second, model).first->second;
    const auto notify = [&handler] { handler.wake(); };
    auto& launcher = workers.pods.try_emplace(pod->uid, host->second, model, pod, notify)
                         .first->second.launcher();
    handler.lifecycle.set_launcher(launcher);
    model.launchers.emplace(pod->name, &launcher);
}

void ClusterModel::on_migration(Workers& workers, const ApiChange& change) {
    auto& model = workers.vm;
    const auto& migration = change.object;
    apply_change(model.migrations, change);
    auto& controller =
        workers.migrations.try_emplace(migration->uid, context_, model).first->second;
    controller.set_object(change.removed ? nullptr : migration);
    controller.wake();
    const bool ended = is_final(*migration);
    if (!change.before && !ended) {
        record(Happened::migration_created, model, migration, creator_of(*migration));
    } else if (change.before && !is_final(*change.before) && (ended || change.removed)) {
        record(Happened::migration_ended, model, migration, ended ? phase_of(*migration) : "");
        wake_pending_migrations();
    }
    wake_evacuations(model);
}

/// The evacuation controller works on whole nodes.
void ClusterModel::wake_evacuations(const VmModel& changed) {
    for (const auto& [name, workers] : workers_) {
        const auto& vmi = workers->vm.vmi;
        if (vmi && changed.vmi && vmi_node(*vmi) == vmi_node(*changed.vmi) &&
            must_leave(context_, *vmi)) {
            workers->evacuation.wake();
        }
    }
}

/// Evacuations come first. Age does not count.
void ClusterModel::wake_pending_migrations() {
    if (!context_.spec.fills_slots_at_once) {
        return;
    }
    for (const bool evacuations : {true, false}) {
        for (const auto& [name, workers] : workers_) {
            const auto migration = unfinished_migration(workers->vm);
            if (migration && phase_of(*migration) == "Pending" &&
                is_evacuation(*migration) == evacuations) {
                workers->migrations.at(migration->uid).wake();
            }
        }
    }
}

}  // namespace scout::simulation
