// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/source/dump.h"
#include "cluster/source/dump_walk.h"
#include "cluster/source/twofold.h"

namespace scout::cluster {

/// The groups of kinds that are asked about beside the core group.
inline constexpr std::string_view kubevirt_group = "kubevirt.io";
inline constexpr std::string_view our_group = "virt-scout.io";

/// Takes the objects of a dump. Blocking.
class DumpReader {
public:
    /// Is shown the text of each object, of whatever kind; `group` as DumpWalk::Decode has it.
    using Onlooker =
        std::function<Status(std::string_view text, std::string_view group, std::string_view kind)>;

    explicit DumpReader(const DumpLimits& limits, Onlooker onlooker = {});

    [[nodiscard]] Status read(const std::vector<std::filesystem::path>& paths,
                              const DumpProgress& progress) {
        return walk_.read(paths, progress);
    }
    /// Objects and lists that come from elsewhere.
    void read_json(const std::string& place, std::string text) { walk_.read_json(place, text); }
    [[nodiscard]] const Collection& collection() const noexcept { return walk_.collection(); }
    [[nodiscard]] Dump take();

private:
    [[nodiscard]] Result<bool> decode(kube::JsonObject& object, std::string_view group,
                                      std::string_view kind);
    [[nodiscard]] Result<bool> decode_node(kube::JsonObject& object);
    [[nodiscard]] Result<bool> decode_pod(kube::JsonObject& object);
    [[nodiscard]] Result<bool> decode_storage(kube::JsonObject& object, std::string_view group,
                                              std::string_view kind);
    [[nodiscard]] Result<bool> decode_protecting(kube::JsonObject& object, std::string_view group,
                                                 std::string_view kind);
    void tell_all_but_one(const std::vector<kube::KubeVirt>& kubevirts);

    DumpWalk walk_;
    WallTime moment_;
    std::string aggregator_status_;
    KnownObjects<NodeAndRoom> nodes_;
    KnownObjects<kube::KubeVirt> kubevirts_;
    KnownObjects<VmiAndWishes> vmis_;
    KnownObjects<kube::Migration> migrations_;
    KnownObjects<LauncherAndPod> pods_;
    KnownObjects<kube::ComponentPod> components_;
    bool all_components_ = true;
    KnownObjects<CpuProfile> profiles_;
    KnownObjects<kube::MigrationPolicy> policies_;
    KnownObjects<kube::LabelledObject> namespaces_;
    KnownObjects<kube::Plugin> plugins_;
    KnownObjects<kube::ScoutConfig> configs_;
    KnownObjects<CsiNode> csi_nodes_;
    KnownObjects<VolumeClaim> claims_;
    KnownObjects<PersistentVolume> volumes_;
    KnownObjects<StorageClass> classes_;
    KnownObjects<VolumeAttachment> attachments_;
    KnownObjects<ResourceQuota> quotas_;
    KnownObjects<DisruptionBudget> budgets_;
};

}  // namespace scout::cluster
