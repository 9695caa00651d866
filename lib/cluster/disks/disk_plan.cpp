// SPDX-License-Identifier: Apache-2.0
#include "cluster/disks/disk_plan.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "cluster/scheduler/storage_objects.h"

namespace scout::cluster {
namespace disks {
namespace {

int issue_rank(const DiskIssue& issue) {
    using migration::Verdict;
    return issue.verdict == Verdict::cannot ? 0 : (issue.verdict == Verdict::unknown ? 1 : 2);
}

boost::json::object claim_metadata(const DiskPlan& plan, const PlannedDisk& disk,
                                   const ClaimBinding& binding) {
    boost::json::object labels;
    for (const auto& [key, value] : disk.labels) {
        labels[key.view()] = value.view();
    }
    boost::json::object annotations;
    if (!binding.selected_node.empty()) {
        annotations[selected_node_annotation] = binding.selected_node;
    }
    // Argo CD deletes an object that has its label and is not in Git.
    if (labels.contains("app.kubernetes.io/instance") ||
        labels.contains("argocd.argoproj.io/instance")) {
        annotations["argocd.argoproj.io/sync-options"] = "Prune=false";
    }
    boost::json::object out{{"name", disk.swap.new_claim},
                            {"namespace", plan.ns},
                            {"labels", std::move(labels)},
                            {"annotations", std::move(annotations)}};
    if (disk.is_owned) {
        out["ownerReferences"].emplace_array().emplace_back(
            boost::json::object{{"apiVersion", "kubevirt.io/v1"},
                                {"kind", "VirtualMachine"},
                                {"name", plan.name},
                                {"uid", plan.vm_uid}});
    }
    return out;
}

boost::json::object claim_selector(const migration::scheduling::LabelSelector& selector) {
    boost::json::object labels;
    for (const auto& [key, value] : selector.labels) {
        labels[key] = value;
    }
    boost::json::array expressions;
    for (const auto& each : selector.expressions) {
        expressions.emplace_back(boost::json::object{
            {"key", each.key},
            {"operator", each.op},
            {"values", boost::json::array(each.values.begin(), each.values.end())}});
    }
    return {{"matchLabels", std::move(labels)}, {"matchExpressions", std::move(expressions)}};
}

boost::json::object claim_spec(const PlannedDisk& disk, const ClaimBinding& binding) {
    constexpr std::int64_t unit = 1 << 20;
    boost::json::object out{{"storageClassName", disk.storage_class},
                            {"volumeMode", disk.is_block ? "Block" : "Filesystem"}};
    out["accessModes"].emplace_array().emplace_back(disk.access_mode);
    out["resources"].emplace_object()["requests"].emplace_object()["storage"] =
        disk.request % unit == 0 ? fmt::format("{}Mi", disk.request / unit)
                                 : std::to_string(disk.request);
    if (!binding.volume.empty()) {
        out["volumeName"] = binding.volume;
    }
    if (!disk.selector.empty()) {
        out["selector"] = claim_selector(disk.selector);
    }
    return out;
}

}  // namespace
}  // namespace disks

void DiskIssues::add(DiskIssue issue) {
    if (std::ranges::count(issues, issue.text, &DiskIssue::text) == 0) {
        const auto place =
            std::ranges::upper_bound(issues, disks::issue_rank(issue), {}, &disks::issue_rank);
        issues.insert(place, std::move(issue));
    }
}

void DiskIssues::refuse(std::string code, std::string text, std::string way_out) {
    add({.code = std::move(code), .text = std::move(text), .way_out = std::move(way_out)});
}

void DiskIssues::note(std::string code, std::string text) {
    add({.verdict = migration::Verdict::can, .code = std::move(code), .text = std::move(text)});
}

void DiskIssues::lack(std::string_view what) {
    add({.verdict = migration::Verdict::unknown,
         .code = "missing-input",
         .text = fmt::format("the input lacks {}", what),
         .way_out = "read the cluster with the right to list that, or collect a new dump"});
}

std::int64_t DiskPlan::bytes() const {
    constexpr std::int64_t max_sum = std::int64_t{1} << 60U;
    std::int64_t sum = 0;
    for (const auto& disk : disks) {
        sum = std::min(sum + disk.bytes, max_sum);
    }
    return sum;
}

bool DiskPlan::becomes_shared() const {
    return !disks.empty() && std::ranges::all_of(disks, [](const PlannedDisk& disk) {
        return disk.access_mode == "ReadWriteMany";
    });
}

std::vector<disk_move::Disk> record_disks(const DiskPlan& plan, const DiskFit& fit) {
    std::vector<disk_move::Disk> out;
    for (std::size_t i = 0; i < std::min(plan.disks.size(), fit.bindings.size()); ++i) {
        const auto& disk = plan.disks[i];
        const auto& binding = fit.bindings[i];
        out.push_back({.volume = disk.swap.volume,
                       .old_claim = disk.swap.old_claim,
                       .new_claim = binding.reused_claim});
        if (binding.reused_claim.empty()) {
            out.back().new_claim = disk.swap.new_claim;
            out.back().manifest = boost::json::serialize(
                boost::json::object{{"apiVersion", "v1"},
                                    {"kind", "PersistentVolumeClaim"},
                                    {"metadata", disks::claim_metadata(plan, disk, binding)},
                                    {"spec", disks::claim_spec(disk, binding)}});
        }
    }
    return out;
}

}  // namespace scout::cluster
