// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text/shared_map.h"
#include "cluster/model/disk_move_record.h"
#include "migration/core/verdict.h"
#include "migration/scheduler/label_selector.h"

namespace scout::cluster {

/// A refusal (`cannot`), something that the input does not show (`unknown`), or a note (`can`).
struct DiskIssue {
    migration::Verdict verdict = migration::Verdict::cannot;
    std::string code;          ///< listed in docs/reference/disk-checks.md
    std::string text;          ///< one clause
    std::string way_out = {};  ///< one clause; it never advises a restart or a stop
};

struct DiskIssues {
    std::vector<DiskIssue> issues = {};  ///< refusals first and notes last

    void add(DiskIssue issue);
    void refuse(std::string code, std::string text, std::string way_out = {});
    void note(std::string code, std::string text);
    /// Adds the unknown `missing-input`. `what` completes "the input lacks".
    void lack(std::string_view what);

    [[nodiscard]] migration::Verdict verdict() const {
        return issues.empty() ? migration::Verdict::can : issues.front().verdict;
    }
};

struct DiskSwap {
    std::string volume;
    std::string old_claim;
    std::string new_claim;  ///< unless a claim is reused
};

/// One disk and its new claim. Sizes are in bytes.
struct PlannedDisk {
    DiskSwap swap;
    std::string storage_class = {};
    std::string access_mode = {};
    bool is_block = false;
    std::int64_t bytes = 0;       ///< the most that is copied
    std::int64_t request = 0;     ///< of the new claim
    std::int64_t min_volume = 0;  ///< the smallest static volume that holds the disk
    SharedMap labels = {};
    migration::scheduling::LabelSelector selector = {};  ///< which existing volumes it may take
    bool is_owned = false;  ///< the VM owns the old claim, and so it will own the new one
    std::vector<std::string> reusable = {};  ///< fitting claims that a reverted move has left
};

/// How the disks of one VM move, to whichever node. Only the verdict `can` allows a move.
struct DiskPlan : DiskIssues {
    std::string ns = {};
    std::string name = {};
    std::string vm_uid = {};
    std::vector<PlannedDisk> disks = {};  ///< incomplete with another verdict
    std::string state_claim = {};         ///< of TPM or EFI state, if KubeVirt replaces it too

    [[nodiscard]] std::int64_t bytes() const;
    /// Whether every new claim is ReadWriteMany.
    [[nodiscard]] bool becomes_shared() const;
};

/// What ties a new claim to its node. With none of these, every node that the class serves reaches
/// it.
struct ClaimBinding {
    std::string volume = {};         ///< a static PersistentVolume
    std::string selected_node = {};  ///< for a provisioner that waits for a consumer
    std::string reused_claim = {};
};

/// Whether a plan's new claims fit on one node.
struct DiskFit : DiskIssues {
    std::string node = {};
    std::vector<ClaimBinding> bindings = {};  ///< one for each of DiskPlan::disks
};

/// The disks with the manifests of their new claims. These are plain claims, so CDI never imports
/// into them. The bindings steer every migration, also one that KubeVirt creates.
[[nodiscard]] std::vector<disk_move::Disk> record_disks(const DiskPlan& plan, const DiskFit& fit);

}  // namespace scout::cluster
