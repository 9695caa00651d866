// SPDX-License-Identifier: Apache-2.0
#include "tests/drain/disks/vm.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>

#include "tests/drain/disks/documents.h"

namespace scout::drain::disk_simulation {

namespace {

/// The VM admitter's rules that a move can break.
bool is_valid_vm(const boost::json::value& vm) {
    const auto volumes = pointer::items(vm, "/spec/template/spec/volumes");
    for (const auto& each : pointer::items(vm, "/spec/dataVolumeTemplates")) {
        if (std::ranges::none_of(volumes, [&each](const auto& volume) {
                return pointer::text(volume, "/dataVolume/name") ==
                       pointer::text(each, "/metadata/name");
            })) {
            return false;
        }
    }
    return pointer::has(vm, "/spec/running") != pointer::has(vm, "/spec/runStrategy") &&
           std::ranges::all_of(volumes,
                               [](const auto& each) { return each.as_object().size() == 2; });
}

}  // namespace

Vm::Vm(Stage& stage, Storage& storage, std::string vm_name, const std::string& node)
    : name(std::move(vm_name)), stage_(stage), storage_(storage) {
    const auto& layout = stage.layout;
    std::string templates;
    for (int i = 0; i < layout.disks; ++i) {
        newest.push_back(name + "-d" + std::to_string(i));
        const bool has_template = layout.has_templates && i != 1;
        auto& claim = storage.provide(newest.back(), node, has_template ? name : "");
        claim.content = Content::newest;
        claim.has_held_data = true;
        if (has_template) {
            append(templates, fill(R"({"metadata":{"name":"$"},"spec":{"source":{"blank":{}},)"
                                   R"("storage":{"resources":{"requests":{"storage":"1Gi"}}}}})",
                                   {newest.back()}));
        }
    }
    document = boost::json::parse(
        fill(R"({"metadata":{"name":"$"},"spec":{$,$"template":{"spec":$}}})",
             {name,
              layout.strategy == "running" ? R"("running":true)"
                                           : fill(R"("runStrategy":"$")", {layout.strategy}),
              templates.empty() ? "" : fill(R"("dataVolumeTemplates":[$],)", {templates}),
              template_json(newest)}));
    read_document();
    create_vmi();
    vmi.pod = stage.new_id();
    pods[vmi.pod] = {.claims = newest, .vmi = vmi.id, .node = node, .phase = "Running"};
    boot();
    update_status(vmi);
    publish();
}

void Vm::read_document() {
    spec = {
        .strategy = std::string{pointer::text(document, "/spec/runStrategy")},
        .migrates_volumes = pointer::text(document, "/spec/updateVolumesStrategy") == "Migration",
        .hostname = std::string{pointer::text(document, "/spec/template/spec/hostname")}};
    if (spec.strategy.empty()) {
        spec.strategy = pointer::is_true(document, "/spec/running") ? "Always" : "Halted";
    }
    for (const auto& volume : pointer::items(document, "/spec/template/spec/volumes")) {
        spec.claims.emplace_back(pointer::text(volume, pointer::has(volume, "/dataVolume")
                                                           ? "/dataVolume/name"
                                                           : "/persistentVolumeClaim/claimName"));
    }
    stored_document_ = stored_form("VirtualMachine", document);
    stage_.store.put(vm_object());
}

void Vm::commit(bool is_news) {
    // With how slow each is.
    static constexpr std::array controllers{
        std::pair{&Vm::sync_vm, 1},         std::pair{&Vm::sync_vmi, 1},
        std::pair{&Vm::update_workload, 6}, std::pair{&Vm::sync_migrations, 1},
        std::pair{&Vm::sync_source, 2},     std::pair{&Vm::sync_target, 2},
        std::pair{&Vm::sync_pods, 2},       std::pair{&Vm::sync_domain, 2}};
    if (!publish() && !is_news) {
        return;
    }
    for (unsigned i = 0; i < controllers.size(); ++i) {
        if ((queued_ & (1U << i)) == 0) {
            queued_ |= 1U << i;
            stage_.after(controllers[i].second * stage_.reaction_time(), [this, i] {
                queued_ &= ~(1U << i);
                (this->*controllers[i].first)();
                commit(false);
            });
        }
    }
}

Outcome Vm::patch(const boost::json::value& body) {
    auto next = document;
    merge_patch(next, body);
    if (!is_valid_vm(next)) {
        stage_.harm("invalid-vm", name);
        return {.code = Outcome::Code::rejected, .message = "the VM is invalid"};
    }
    const bool changes_spec = next.at("spec") != document.at("spec");
    generation_ += changes_spec ? 1 : 0;
    document = std::move(next);
    read_document();
    if (changes_spec) {
        stage_.log(name + " spec " + spec.strategy + " " + spec.claims.front());
        commit();
    }
    return {};
}

bool Vm::has_open_migration() const {
    return std::ranges::any_of(migrations,
                               [](const auto& each) { return !each.second.is_final(); });
}

/// MigrationCreateAdmitter
Outcome Vm::migrate(Migration migration) {
    if (has_open_migration() ||
        stage_.store.find("VirtualMachineInstanceMigration", migration.name) != nullptr) {
        return {.code = Outcome::Code::conflict, .message = "in-flight migration detected"};
    }
    if (vmi.id == 0 || vmi.is_final() || !vmi.is_migratable) {
        return {.code = Outcome::Code::rejected, .message = "Cannot migrate VMI"};
    }
    migration.created = stage_.now;
    migrations[stage_.new_id()] = std::move(migration);
    commit();
    return {};
}

void Vm::delete_migration(int id) {
    if (auto& migration = migrations.at(id); migration.deleted == 0) {
        migration.deleted = stage_.now;
        commit();
    }
}

bool Vm::set_running(bool running) {
    const auto member = pointer::has(document, "/spec/running")
                            ? fill(R"("running":$)", {running ? "true" : "false"})
                            : fill(R"("runStrategy":"$")", {running ? "Always" : "Halted"});
    return patch(boost::json::parse(fill(R"({"spec":{$}})", {member}))).is_ok();
}

/// StopVMRequestHandler
bool Vm::stop() {
    if (spec.strategy == "Always" || spec.strategy == "Once") {
        return set_running(false);
    }
    if (spec.strategy == "Halted" || vmi.id == 0 || vmi.is_final()) {
        return false;
    }
    status.stop_request = vmi.id;
    status.start_request = false;
    commit();
    return true;
}

/// StartVMRequestHandler
bool Vm::start() {
    if ((vmi.id != 0 && !vmi.is_final()) || status.needs_recovery) {
        return false;
    }
    if (spec.strategy == "Halted") {
        return set_running(true);
    }
    const bool takes_requests =
        spec.strategy == "Manual" || (spec.strategy == "RerunOnFailure" && vmi.phase != "Failed");
    if (!takes_requests || status.stop_request != 0 || status.start_request) {
        return false;
    }
    status.stop_request = vmi.id;
    status.start_request = true;
    commit();
    return true;
}

/// RestartVMRequestHandler
bool Vm::restart() {
    if (status.change == Change::active || spec.strategy == "Halted" || spec.strategy == "Once" ||
        vmi.id == 0 || status.stop_request != 0 || status.start_request) {
        return false;
    }
    status.stop_request = vmi.id;
    status.start_request = true;
    commit();
    return true;
}

}  // namespace scout::drain::disk_simulation
