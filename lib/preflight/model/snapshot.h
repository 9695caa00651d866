// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/source/dump.h"
#include "kube/client/resource.h"
#include "preflight/model/json.h"

namespace scout::cluster {
class DumpReader;
}

namespace scout::preflight {

/// The kinds that pre-flight reads.
enum class Kind : std::uint8_t {
    attachment,
    capacity,
    claim,
    config,
    config_map,
    cpu_profile,
    csi_node,
    data_volume,
    kubevirt,
    limit_range,
    migration,
    migration_policy,
    network,
    network_policy,
    node,
    pod,
    priority_class,
    quota,
    resource_claim,
    resource_claim_template,
    secret,
    service_account,
    space,
    storage_class,
    storage_profile,
    vm,
    vmi,
    volume,
};
[[nodiscard]] const kube::Resource& resource_of(Kind kind);

/// Holds the authorities of KubeVirt, its current one first, in the key ca-bundle.
inline constexpr const char* kubevirt_ca = "kubevirt-ca";

/// One cluster at one moment, from its API server or a dump. Of Secrets and ConfigMaps it has a
/// `digest` in place of their data. Any thread.
struct Snapshot {
    cluster::Dump dump;
    std::map<Kind, std::map<std::pair<std::string, std::string>, Document>> documents;
    bool live = false;                   ///< all that is needed was asked for
    std::map<Kind, std::string> unread;  ///< listed in vain, and why
    /// Namespaces in which single objects could not be read.
    std::set<std::pair<Kind, std::string>> closed;

    [[nodiscard]] Json find(Kind kind, const std::string& space, const std::string& name) const;
    /// Of that namespace, or of all; in the order of their names.
    [[nodiscard]] std::vector<Json> all(Kind kind, const std::string& space = {}) const;
    /// What is not found is not there. A dump without any of a kind may just not have been told.
    [[nodiscard]] bool knows(Kind kind, const std::string& space = {}) const;

    /// The one that is in force.
    [[nodiscard]] Json kubevirt() const;
    [[nodiscard]] std::string ca_bundle() const;
    /// Of KubeVirt itself: "virt-handler".
    [[nodiscard]] std::vector<Json> pods_of(std::string_view component) const;
    /// Those that have not ended.
    [[nodiscard]] std::vector<Json> migrations(const std::string& space = {}) const;
};

/// Makes one. Blocking.
class SnapshotReader {
public:
    SnapshotReader();
    ~SnapshotReader();
    SnapshotReader(const SnapshotReader&) = delete;
    SnapshotReader& operator=(const SnapshotReader&) = delete;
    SnapshotReader(SnapshotReader&&) = delete;
    SnapshotReader& operator=(SnapshotReader&&) = delete;

    /// Errors: those of cluster::read_dump().
    [[nodiscard]] Status read_files(const std::vector<std::filesystem::path>& paths);
    /// Objects and lists; what cannot be used is left out.
    void read_json(const std::string& place, std::string text);
    /// With its documents alone.
    [[nodiscard]] Snapshot& so_far() noexcept { return made_; }
    [[nodiscard]] Snapshot take();

private:
    [[nodiscard]] Status keep(std::string_view text, std::string_view group, std::string_view kind);

    Snapshot made_;
    std::unique_ptr<cluster::DumpReader> reader_;
};

}  // namespace scout::preflight
