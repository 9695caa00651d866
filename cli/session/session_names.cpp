// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "cli/backend/labelled_objects.h"
#include "cli/session/session.h"
#include "cluster/model/find_vmi.h"
#include "cluster/source/collection.h"
#include "migration/placement/selector_syntax.h"

// Applies -n, -A, -l and the context's namespace.
namespace scout::cli {
namespace {

constexpr std::chrono::milliseconds list_timeout{60'000};

bool lacks_vmis(const std::vector<cluster::LeftOut>& left_out) {
    return std::ranges::any_of(left_out, [](const cluster::LeftOut& each) {
        return each.kind == "VirtualMachineInstance" && each.loss == cluster::Loss::unreadable;
    });
}

}  // namespace

std::string Session::context_ns() const {
    const bool uses_kubeconfig = asks_live() && (asks_cluster() || used_.objects);
    return uses_kubeconfig && access() ? access()->space : std::string{};
}

std::string Session::default_ns() const {
    if (!dump_.selection.ns.empty()) {
        return dump_.selection.ns;
    }
    return access() && !access()->space.empty() ? access()->space : "default";
}

void Session::warn_if_other_namespace(std::string_view text, std::string_view found) const {
    const auto slash = found.find('/');
    if (!asks_live() || slash == std::string_view::npos || text.ends_with(found)) {
        return;
    }
    const auto name = found.substr(slash + 1);
    if (const auto ns = default_ns(); text.ends_with(name) && found.substr(0, slash) != ns) {
        tell(fmt::format("warning: {} is not in namespace {}; using {}", name, ns, found));
    }
}

std::string Session::list_ns() const {
    const auto& selection = dump_.selection;
    if (selection.all_namespaces || !only_ns_.empty()) {
        return only_ns_;
    }
    // Command lines that worked in 0.6.0 list every namespace.
    const bool implied = selection.ns.empty() && automatic_ && !is_plugin_;
    return implied ? context_ns() : selection.ns;
}

Result<std::string> Session::vm(std::string_view text) const {
    return vm_name(text, dump_.selection.ns, context_ns(), [this, text](std::string_view name) {
        if (known_vms_) {
            return known_vms_->contains(name);
        }
        // "vms/web" may be in a namespace called vms. Any other name is taken to exist.
        return name != text || !has_vm_kind(text) || source_has_vm(std::string{text});
    });
}

bool Session::source_has_vm(const std::string& name) const {
    if (!asks_live()) {
        return false;
    }
    if (asks_cluster() && access()) {
        ApiServer server(*access(), clock());
        const auto vmis = list_labelled(server, kube::resources::virtual_machine_instances(),
                                        name.substr(0, name.find('/')), list_timeout);
        const auto named = [&name](const auto& vmi) {
            return cluster::full_name(vmi.meta) == name;
        };
        if (vmis && std::ranges::any_of(*vmis, named)) {
            return true;
        }
    }
    if (reads_objects() && !has_cluster_aggregator_) {
        return false;
    }
    const auto aggregator = open_aggregator(settings_.aggregator.value_or(cli::cluster_aggregator));
    if (!aggregator || asks_cluster()) {
        return aggregator && (*aggregator)->why(name).has_value();
    }
    const auto listed = (*aggregator)->guests({});
    return listed && std::ranges::count(listed->guests, name, &fleet::GuestLine::name) > 0;
}

Result<NameFilter> Session::vm_filter() {
    const auto ns = list_ns();
    listed_context_ns_ = !ns.empty() && dump_.selection.ns.empty();
    auto names = selected(kube::resources::virtual_machine_instances(), ns);
    if (!names) {
        return fail(std::move(names.error()));
    }
    return NameFilter{.ns = ns, .names = std::move(*names)};
}

Result<NameFilter> Session::node_filter() {
    auto names = selected(kube::resources::nodes(), {});
    if (!names) {
        return fail(std::move(names.error()));
    }
    return NameFilter{.ns = {}, .names = std::move(*names)};
}

Result<std::optional<NameSet>> Session::selected(const kube::Resource& resource,
                                                 const std::string& ns) {
    if (dump_.selection.selector.empty()) {
        return std::nullopt;
    }
    selector_used_ = true;
    const auto term = migration::parse_selector(dump_.selection.selector);
    if (!term) {
        return fail(Error{term.error()}.within("--selector"));
    }
    if (!asks_cluster()) {
        return fail(Errc::invalid,
                    "--selector needs Kubernetes labels, which this aggregator address does not "
                    "serve: use --aggregator kube:, --live or --from");
    }
    const auto objects = [this, &resource, &ns]() -> Result<LabelledObjects> {
        if (!asks_live()) {
            return read_labelled(dump_.paths, resource);
        }
        if (!access()) {
            return fail(access().error());
        }
        ApiServer server(*access(), clock());
        return list_labelled(server, resource, ns,
                             access()->request_timeout.value_or(list_timeout));
    }();
    if (!objects) {
        return fail(Error{objects.error()}.within("failed to read labels for --selector"));
    }
    NameSet names;
    for (const auto& [meta, labels] : *objects) {
        if (migration::matches(*term, labels, meta.name)) {
            names.insert(cluster::full_name(meta));
        }
    }
    return names;
}

Status Session::check_selector_used() const {
    if (dump_.selection.selector.empty() || selector_used_) {
        return {};
    }
    return fail(Errc::invalid,
                "--selector only filters lists of a cluster's VMs or nodes; it "
                "cannot be used with these arguments");
}

void Session::remember(const cluster::Dump& dump) {
    whole_lists_ =
        cluster::has_whole_lists(dump) &&
        std::ranges::count(dump.left_out, cluster::Loss::unreadable, &cluster::LeftOut::loss) == 0;
    const auto& records = dump.records;
    if (asks_live() && dump.objects.vmis.empty() && records.vmis.empty() &&
        lacks_vmis(dump.left_out)) {
        return;
    }
    auto& names = known_vms_.emplace();
    for (const auto& vmi : dump.objects.vmis) {
        names.insert(cluster::full_name(vmi.meta));
    }
    const auto add = [&names](const kube::SharedText& ns, std::string_view name) {
        names.insert(fmt::format("{}/{}", ns.view(), name));
    };
    for (const auto& vm : records.vms) {
        add(vm.meta.space, vm.meta.name);
    }
    for (const auto& vmi : records.vmis) {
        add(vmi.meta.space, vmi.meta.name);
    }
    // A VM that has ended may be known only by what refers to it.
    for (const auto& pod : records.launchers) {
        add(pod.meta.space, pod.meta.name);
        add(pod.meta.space, pod.vmi_name);
    }
    for (const auto& move : records.moves) {
        add(move.meta.space, move.vmi_name.view());
    }
    for (const auto& event : records.events) {
        if (event.kind.view().starts_with("VirtualMachine") || event.kind == "Pod") {
            add(event.space, event.name.view());
        }
    }
}

}  // namespace scout::cli
