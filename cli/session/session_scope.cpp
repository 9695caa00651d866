// SPDX-License-Identifier: Apache-2.0
// Which part of a cluster an answer covers: the user's rights, and the namespace of -n.
#include <algorithm>
#include <chrono>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/backend/api_server.h"
#include "cli/backend/labelled_objects.h"
#include "cli/session/session.h"
#include "cluster/diagnosis/move_story.h"
#include "cluster/source/read.h"

namespace scout::cli {
namespace {

constexpr std::chrono::milliseconds namespaces_timeout{5000};

bool is_refused(const Result<cluster::Dump>& dump) {
    return !dump && dump.error().code == Errc::refused;
}

bool is_forbidden(const cluster::Dump& dump, std::string_view kind) {
    return std::ranges::any_of(dump.left_out, [kind](const cluster::LeftOut& each) {
        return each.forbidden && each.kind == kind;
    });
}

bool has_vms_in(const cluster::Dump& dump, const std::string& ns) {
    const auto any_in = [&ns](const auto& objects) {
        return std::ranges::any_of(objects,
                                   [&ns](const auto& each) { return each.meta.space == ns; });
    };
    const auto& records = dump.records;
    return any_in(dump.objects.vmis) || any_in(records.vms) || any_in(records.vmis) ||
           any_in(records.launchers) || any_in(records.moves) || any_in(records.events);
}

}  // namespace

std::string Session::fallback_ns() const {
    const auto& vm = needs_.objects.vm;
    if (const auto migration = cluster::parse_move_name(vm)) {
        return migration->ns.empty() ? default_ns() : migration->ns;
    }
    const auto name = vm_name(vm, {}, {}, [](std::string_view) { return false; }).value_or(vm);
    if (const auto slash = name.find('/'); slash != std::string::npos) {
        return name.substr(0, slash);
    }
    return dump_.selection.all_namespaces ? std::string{} : default_ns();
}

Result<cluster::Dump> Session::read_visible(const cluster::ApiSource& source,
                                            cluster::Parts parts) {
    if (!in_namespace_ || !parts.has(cluster::Part::records)) {
        return cluster::read_source(source, parts);
    }
    auto limited = source;
    limited.nodes_optional = true;
    auto dump = cluster::read_source(limited, parts);
    if (is_refused(dump) && !fallback_ns().empty()) {
        limited.ns = fallback_ns();
        dump = cluster::read_source(limited, parts);
    }
    const bool is_limited = dump && (!limited.ns.empty() || is_forbidden(*dump, "Node"));
    // The aggregator's history is a better answer than objects that lack a needed kind.
    const auto is_lacking = [&dump](const cluster::NeededKind& need) {
        return need.kind != "Node" && is_forbidden(*dump, need.kind);
    };
    if (is_refused(dump) ||
        (is_limited && has_history_ && std::ranges::any_of(needs_.objects.kinds, is_lacking))) {
        return cluster::read_source(source, parts);
    }
    if (is_limited) {
        limited_rights_ = true;
        only_ns_ = limited.ns;
    }
    return dump;
}

bool Session::sums_up_forbidden(cluster::Parts parts) const {
    const bool targets_are_optional =
        parts.has(cluster::Part::plugins) && !needs::checks_scheduling(needs_);
    return automatic_ || limited_rights_ || targets_are_optional;
}

std::string Session::unseen_text() const {
    const auto kinds = fmt::format("{}", fmt::join(forbidden_kinds_, ", "));
    if (only_ns_.empty()) {
        return kinds.empty() ? kinds
                             : "you are not allowed to list these kinds cluster-wide: " + kinds;
    }
    return fmt::format("you are not allowed to list objects outside namespace {}{}{}", only_ns_,
                       kinds.empty() ? "" : ", or these kinds: ", kinds);
}

void Session::tell_unseen() const {
    const auto text = used_.objects ? unseen_text() : std::string{};
    const bool is_in_answer =
        format_ != Format::name && std::ranges::count(input_gaps(), text, &cluster::Gap::text) > 0;
    if (!text.empty() && !is_in_answer && !std::exchange(unseen_told_, true)) {
        tell("left out: " + text);
    }
}

Status Session::check_namespace(const cluster::Dump& dump, cluster::Parts parts) const {
    const auto& ns = dump_.selection.ns;
    const auto& needed = needs_.objects.kinds;
    const bool is_about_vms =
        parts.has(cluster::Part::policies) ||
        std::ranges::count(needed, needs::any_vmis.kind, &cluster::NeededKind::kind) > 0;
    const auto may_hide_it = [](const cluster::LeftOut& each) {
        return each.loss == cluster::Loss::unreadable &&
               (each.kind.empty() || each.kind == "Namespace");
    };
    if (ns.empty() || !is_about_vms || has_vms_in(dump, ns) ||
        std::ranges::any_of(dump.left_out, may_hide_it)) {
        return {};
    }
    auto namespaces = dump.objects.namespaces;
    if (namespaces.empty() && asks_live() && access()) {
        ApiServer server(*access(), clock());
        namespaces = list_labelled(server, kube::resources::namespaces(), {}, namespaces_timeout)
                         .value_or(LabelledObjects{});
    }
    std::vector<std::string> names;
    names.reserve(namespaces.size());
    for (const auto& each : namespaces) {
        names.push_back(each.meta.name);
    }
    if (names.empty() || std::ranges::count(names, ns) > 0) {
        return {};
    }
    return fail(Errc::invalid,
                fmt::format("no namespace '{}'{}{}", ns, asks_live() ? "" : " in the dump",
                            suggestion(ns, names)));
}

}  // namespace scout::cli
