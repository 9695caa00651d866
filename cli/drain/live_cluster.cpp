// SPDX-License-Identifier: Apache-2.0
#include "cli/drain/live_cluster.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/json/object.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "cli/backend/run_task.h"
#include "cluster/migrate/move_calls.h"
#include "cluster/source/kinds.h"
#include "drain/lookup.h"
#include "drain/plan_review.h"
#include "kube/client/decode_text.h"
#include "kube/client/query.h"
#include "kube/json/json_pointer.h"
#include "kube/kubevirt/launcher_pod.h"

namespace scout::cli {
namespace {

using OutcomeCode = drain::Outcome::Code;

/// Short, because the holds are not renewed meanwhile.
constexpr kube::CallOptions drain_call{.limit = std::chrono::seconds{5}};
/// A webhook may take this long by default.
constexpr std::chrono::seconds admission_limit{10};

OutcomeCode outcome_code(const kube::ApiError& error) {
    static const std::map<unsigned, OutcomeCode> codes{{401, OutcomeCode::unauthorized},
                                                       {403, OutcomeCode::unauthorized},
                                                       {404, OutcomeCode::not_found},
                                                       {409, OutcomeCode::conflict}};
    if (kube::may_pass(error)) {
        return OutcomeCode::unavailable;
    }
    // Admission answers with 403 too.
    const bool is_admission = std::ranges::any_of(
        std::array{"denied the request", "denied request", "exceeded quota"},
        [&error](const char* words) { return error.text.find(words) != std::string::npos; });
    return is_admission || !codes.contains(error.status) ? OutcomeCode::rejected
                                                         : codes.at(error.status);
}

/// The kind of each path to read.
std::map<std::string, std::string> sync_paths(const drain::op::Sync& sync) {
    std::map<std::string, std::string> out;
    const auto add = [&out](const char* kind, const std::vector<std::string>& names) {
        for (const auto& name : names) {
            out.emplace(kube::object_path(resource_of_kind(kind), drain::object_name(name)), kind);
        }
    };
    add("Node", sync.nodes);
    add("VirtualMachineInstance", sync.vmis);
    add("VirtualMachine", sync.vms);
    add("VirtualMachineInstanceMigration", sync.migrations);
    add("PersistentVolumeClaim", sync.claims);
    for (const auto& node : sync.launchers_on) {
        kube::Query query;
        query.add("labelSelector", kube::launcher_selector)
            .add("fieldSelector", "spec.nodeName=" + node);
        out.emplace(kube::collection_path(kube::resources::pods(), {}) + query.text(), "Pod");
    }
    return out;
}

std::string migration_body(const drain::op::CreateMigration& create) {
    boost::json::object metadata{{"name", create.name}};
    if (!create.drained.empty()) {
        metadata["annotations"].emplace_object()[drain::migration_annotation] = create.drained;
    }
    boost::json::object spec{{"vmiName", create.vmi.name}};
    if (!create.hostname.empty()) {
        spec["addedNodeSelector"].emplace_object()["kubernetes.io/hostname"] = create.hostname;
    }
    return boost::json::serialize(boost::json::object{{"apiVersion", "kubevirt.io/v1"},
                                                      {"kind", "VirtualMachineInstanceMigration"},
                                                      {"metadata", std::move(metadata)},
                                                      {"spec", std::move(spec)}});
}

std::string node_patch_body(const drain::op::PatchNode& patch) {
    boost::json::object body;
    auto& metadata = body["metadata"].emplace_object();
    auto& value = metadata["annotations"].emplace_object()[patch.annotation];
    if (!patch.value.empty()) {
        value = patch.value;
    }
    if (!patch.version.empty()) {
        metadata["resourceVersion"] = patch.version;
    }
    if (const auto& unschedulable = patch.unschedulable) {
        body["spec"].emplace_object()["unschedulable"] = *unschedulable;
    }
    return boost::json::serialize(body);
}

/// Gives an Event of events.k8s.io the field names of the core group.
void add_core_fields(boost::json::object& event) {
    for (const auto& [core, own] : {std::pair{"involvedObject", "regarding"},
                                    {"message", "note"},
                                    {"source", "deprecatedSource"},
                                    {"firstTimestamp", "deprecatedFirstTimestamp"},
                                    {"lastTimestamp", "deprecatedLastTimestamp"},
                                    {"count", "deprecatedCount"}}) {
        auto value = std::move(event[own]);
        event[core] = std::move(value);
    }
}

/// The kinds on which the gates, the guard and the watch for losses depend.
cluster::KindVersions deciding_kinds() {
    cluster::KindVersions out;
    for (const auto* kind :
         {"Node", "Pod", "VirtualMachine", "VirtualMachineInstance",
          "VirtualMachineInstanceMigration", "PodDisruptionBudget", "Volume", "Replica"}) {
        out.try_emplace(kind);
    }
    return out;
}

}  // namespace

const kube::Resource& resource_of_kind(std::string_view kind) {
    return std::ranges::find(cluster::known_kinds(), kind,
                             [](const auto& each) { return std::string_view{each.resource.kind}; })
        ->resource;
}

kube::Resource vm_resource() {
    return resource_of_kind("VirtualMachine");
}

kube::Resource vm_actions_resource() {
    auto resource = vm_resource();
    resource.group = "subresources.kubevirt.io";
    return resource;
}

LiveCluster::LiveCluster(Session& session) : session_(&session) {
    session.follow(*watches_);
}

Status LiveCluster::connect() {
    auto access = access_to_change(session_->input().access);
    if (!access) {
        return fail(std::move(access.error()));
    }
    access_ = std::move(*access);
    server_ = std::make_unique<ApiServer>(access_, session_->clock());
    return {};
}

Status LiveCluster::connect(cluster::Dump first, cluster::Parts parts) {
    parts_ = parts;
    dump_ = std::make_shared<const cluster::Dump>(std::move(first));
    observe_vmis();
    return connect();
}

void LiveCluster::observe_vmis() {
    watches_->observe("VirtualMachineInstance", [this](kube::JsonObject& object, bool is_deleted) {
        if (auto vmi = kube::decode_aside(object, &kube::decode_vmi)) {
            if (is_deleted && !vmi->deletion) {
                vmi->deletion = WallTime::max();
            }
            vmi_changes_.push_back(std::move(*vmi));
        }
    });
}

/// An empty node or a healthy volume must not be the effect of a list that failed.
drain::Outcome LiveCluster::take(cluster::Dump dump) {
    for (const auto& [kind, version] : deciding_kinds()) {
        is_incomplete_ = dump_->kinds.contains(kind) && !dump.kinds.contains(kind);
        if (is_incomplete_) {
            const auto lost = std::ranges::find(dump.left_out, kind, &cluster::LeftOut::kind);
            const bool is_reported = lost != dump.left_out.end();
            return {.code = is_reported && lost->forbidden ? OutcomeCode::unauthorized
                                                           : OutcomeCode::unavailable,
                    .message = fmt::format("the kind {} cannot be read{}", kind,
                                           is_reported ? ": " + lost->reason : "")};
        }
    }
    dump.objects.running_cpus = dump_->objects.running_cpus;
    dump_ = std::make_shared<const cluster::Dump>(std::move(dump));
    return {};
}

std::shared_ptr<const cluster::Dump> LiveCluster::snapshot() {
    // Copying a large cluster may take a fifth of the time.
    constexpr int pause_factor = 4;
    if (watches_->poll() && now() >= next_snapshot_) {
        const auto start = now();
        static_cast<void>(take(watches_->snapshot(session_->clock().wall())));
        next_snapshot_ = now() + (now() - start) * pause_factor;
    }
    return dump_;
}

drain::Observation LiveCluster::observe() {
    auto cluster = snapshot();
    return {.now = now(),
            .cluster = std::move(cluster),
            .vmi_changes = std::exchange(vmi_changes_, {}),
            .is_stale = (is_incomplete_ || watches_->is_broken()) && now() >= next_list_,
            .wall = session_->clock().wall()};
}

/// The kubeconfig's current context may be another one by now.
void LiveCluster::read_credentials() {
    auto request = session_->input().access;
    request.context = access_.context;
    auto access = access_to_change(request);
    const auto credentials = [](const kube::ClusterAccess& each) {
        return std::tie(each.token, each.token_file, each.client_certificate.text,
                        each.client_key.text, each.authority.text);
    };
    if (access && access->server.url == access_.server.url &&
        credentials(*access) != credentials(access_)) {
        access_ = std::move(*access);
        server_ = std::make_unique<ApiServer>(access_, session_->clock());
    }
}

drain::Outcome LiveCluster::failure(const kube::ApiError& error) {
    const auto code = outcome_code(error);
    if (code == OutcomeCode::unauthorized || error.status == 0) {
        read_credentials();
    }
    return {.code = code, .message = error.error.message};
}

drain::Outcome LiveCluster::list_again() {
    read_credentials();
    auto watches = std::make_unique<cluster::ClusterWatches>();
    auto dump = watches->read(
        {.access = access_, .clock = session_->clock(), .limit = std::chrono::minutes{5}}, parts_);
    next_list_ = now() + std::chrono::seconds{5};
    if (!dump) {
        return {.code = dump.error().code == Errc::refused ? OutcomeCode::unauthorized
                                                           : OutcomeCode::unavailable,
                .message = dump.error().message};
    }
    // The old watch of VMIs may still show how one has ended.
    static_cast<void>(watches_->poll());
    auto outcome = take(std::move(*dump));
    if (outcome.is_ok()) {
        watches_ = std::move(watches);
        observe_vmis();
    }
    return outcome;
}

drain::Outcome LiveCluster::perform(const drain::op::Sync& sync) {
    auto versions = deciding_kinds();
    if (sync.events) {
        versions.try_emplace("Event");
    }
    for (const auto& [path, kind] : sync_paths(sync)) {
        const auto response = run_task(server_->loop, server_->client.get_path(path, drain_call));
        cluster::raise_version(versions[kind], response.value_or(""));
        if (!response && outcome_code(response.error()) != OutcomeCode::not_found &&
            dump_->kinds.contains(kind)) {
            return failure(response.error());
        }
    }
    if (!is_incomplete_ && watches_->catch_up(versions)) {
        return take(watches_->snapshot(session_->clock().wall()));
    }
    pause(std::chrono::ceil<std::chrono::milliseconds>(std::max(next_list_, now()) - now()));
    return list_again();
}

drain::Outcome LiveCluster::perform(const drain::op::PatchNode& patch) {
    const kube::Target node{.resource = kube::resources::nodes(),
                            .object = {.space = {}, .name = patch.node}};
    auto response = run_task(server_->loop,
                             server_->client.merge_patch(node, node_patch_body(patch), drain_call));
    auto outcome = response ? drain::Outcome{} : failure(response.error());
    if (outcome.code == OutcomeCode::conflict) {
        response = run_task(server_->loop, server_->client.get(node, drain_call));
    }
    if (auto decoded = kube::decode_answer(std::move(response), &kube::decode_node)) {
        outcome.node = std::move(*decoded);
    }
    return outcome;
}

drain::Outcome LiveCluster::perform(const drain::op::CreateMigration& create) {
    const auto ns = create.vmi.space.str();
    cluster::MoveCalls calls(server_->client);
    const auto others = run_task(server_->loop, calls.unfinished(ns, create.vmi.name));
    const auto vmi = others ? run_task(server_->loop, calls.vmi(ns, create.vmi.name))
                            : tl::unexpected(others.error());
    if (!vmi) {
        return failure(vmi.error());
    }
    if (!others->empty() || vmi->meta.version != create.vmi.version) {
        return {.code = OutcomeCode::conflict};
    }
    const auto made = run_task(server_->loop, calls.make(ns, migration_body(create)));
    return made ? drain::Outcome{} : failure(made.error());
}

drain::Outcome LiveCluster::perform(const drain::op::DeleteMigration& remove) {
    const auto& meta = remove.migration;
    const auto done = run_task(
        server_->loop,
        server_->client.remove({.resource = kube::resources::migrations(),
                                .object = {.space = meta.space.str(), .name = meta.name}},
                               {.uid = meta.uid, .resource_version = meta.version}, drain_call));
    return done ? drain::Outcome{} : failure(done.error());
}

drain::Outcome LiveCluster::ask_vm_to(const std::string& vm, const char* action) {
    const auto done =
        run_task(server_->loop, server_->client.command({.resource = vm_actions_resource(),
                                                         .object = drain::object_name(vm),
                                                         .subresource = action},
                                                        "{}"));
    return done ? drain::Outcome{} : failure(done.error());
}

drain::Outcome LiveCluster::perform(const drain::op::StopVm& stop) {
    return ask_vm_to(stop.vm, "stop");
}

drain::Outcome LiveCluster::perform(const drain::op::StartVm& start) {
    return ask_vm_to(start.vm, "start");
}

drain::Outcome LiveCluster::perform(const drain::op::EvictPod& evict) {
    constexpr unsigned too_many_requests = 429;
    const auto& pod = evict.pod;
    const auto done = run_task(
        server_->loop,
        server_->client.evict({.space = pod.space.str(), .name = pod.name}, {.uid = pod.uid}));
    if (!done && done.error().status == too_many_requests) {
        return {.code = OutcomeCode::rejected, .message = done.error().text};
    }
    return done ? drain::Outcome{} : failure(done.error());
}

drain::Outcome LiveCluster::read_objects(const kube::Resource& resource,
                                         const drain::op::ReadObjects& read) {
    kube::Query query;
    query.add("labelSelector", read.label_selector).add("fieldSelector", read.field_selector);
    auto& client = server_->client;
    const auto response = run_task(
        server_->loop,
        read.name.empty()
            ? client.get_path(kube::collection_path(resource, read.ns) + query.text(), drain_call)
            : client.get({.resource = resource, .object = {.space = read.ns, .name = read.name}},
                         drain_call));
    if (!response) {
        return failure(response.error());
    }
    boost::json::parse_options options;
    options.max_depth = 128;
    boost::system::error_code ignored;
    auto body = boost::json::parse(*response, ignored, {}, options);
    const auto* items = kube::pointer::at(body, "/items").if_array();
    drain::Outcome out;
    if (read.name.empty() && items != nullptr &&
        std::ranges::all_of(*items, &boost::json::value::is_object)) {
        out.objects = *items;
    } else if (!read.name.empty() && kube::pointer::text(body, "/metadata/name") == read.name) {
        out.objects.push_back(std::move(body));
    } else {
        return {.code = OutcomeCode::unavailable,
                .message = fmt::format("the response has no valid {}", resource.plural)};
    }
    return out;
}

/// Events have two API groups, and the user may have the right to either.
drain::Outcome LiveCluster::perform(const drain::op::ReadObjects& read) {
    auto resource = resource_of_kind(read.kind);
    if (read.kind != "Event") {
        return read_objects(resource, read);
    }
    constexpr std::string_view subject = "involvedObject";
    auto renamed = read;
    if (renamed.field_selector.starts_with(subject)) {
        renamed.field_selector.replace(0, subject.size(), "regarding");
    }
    auto outcome = read_objects(resource, renamed);
    for (auto& event : outcome.objects) {
        add_core_fields(event.as_object());
    }
    resource.group.clear();
    return outcome.code == OutcomeCode::unauthorized ? read_objects(resource, read) : outcome;
}

drain::Outcome LiveCluster::perform(const drain::op::CreateObject& create, bool dry_run) {
    const auto done = run_task(
        server_->loop,
        server_->client.create(
            {.resource = resource_of_kind(create.kind), .object = {.space = create.ns}},
            boost::json::serialize(create.body), {.limit = admission_limit, .dry_run = dry_run}));
    return done ? drain::Outcome{} : failure(done.error());
}

drain::Outcome LiveCluster::perform(const drain::op::PatchObject& patch, bool dry_run) {
    const auto repeated = server_->client.repeated();
    const auto done =
        run_task(server_->loop,
                 server_->client.merge_patch({.resource = resource_of_kind(patch.kind),
                                              .object = {.space = patch.ns, .name = patch.name}},
                                             boost::json::serialize(patch.body),
                                             {.limit = admission_limit, .dry_run = dry_run}));
    if (!done && server_->client.repeated() != repeated) {
        // It may conflict with its own first attempt.
        return {.code = OutcomeCode::unavailable, .message = failure(done.error()).message};
    }
    return done ? drain::Outcome{} : failure(done.error());
}

boost::json::value LiveCluster::find(std::string kind, std::string ns, std::string name) {
    auto outcome = perform(drain::op::ReadObjects{
        .kind = std::move(kind), .ns = std::move(ns), .name = std::move(name)});
    return outcome.objects.empty() ? boost::json::value() : std::move(outcome.objects.front());
}

}  // namespace scout::cli
