// SPDX-License-Identifier: Apache-2.0
#include "preflight/model/snapshot.h"

#include <algorithm>

#include <boost/json.hpp>

#include "base/crypto/digest.h"
#include "cluster/source/dump_reader.h"
#include "kube/client/resource_version.h"

namespace scout::preflight {
namespace {

struct KindRow {
    kube::Resource resource;
    std::string_view kept;  ///< beside its metadata; empty: cluster::Objects tell enough
};

constexpr std::string_view whole = "spec status";
constexpr std::string_view of_metadata =
    "metadata.name metadata.namespace metadata.uid metadata.resourceVersion metadata.labels "
    "metadata.deletionTimestamp metadata.ownerReferences ";
constexpr std::string_view of_pod =
    "spec.nodeName spec.nodeSelector spec.tolerations spec.priority spec.priorityClassName "
    "spec.overhead "
    "spec.containers.name spec.containers.resources spec.containers.ports spec.initContainers.name "
    "spec.initContainers.resources spec.initContainers.restartPolicy status.phase "
    "status.conditions.type "
    "status.conditions.status";

// NOLINTNEXTLINE(readability-function-size): one table
const std::map<Kind, KindRow>& rows() {
    namespace known = kube::resources;
    constexpr const char* storage = "storage.k8s.io";
    constexpr const char* cdi = "cdi.kubevirt.io";
    constexpr const char* devices = "resource.k8s.io";
    static const std::map<Kind, KindRow> all{
        {Kind::attachment, {{storage, "v1", "volumeattachments", "VolumeAttachment", false}}},
        {Kind::capacity,
         {{storage, "v1", "csistoragecapacities", "CSIStorageCapacity"},
          "storageClassName capacity maximumVolumeSize"}},
        {Kind::claim, {{"", "v1", "persistentvolumeclaims", "PersistentVolumeClaim"}, whole}},
        {Kind::config, {known::scout_configs(), "spec"}},
        {Kind::config_map, {known::config_maps(), "digest data.ca-bundle"}},
        {Kind::cpu_profile, {known::cpu_profiles()}},
        {Kind::csi_node, {{storage, "v1", "csinodes", "CSINode", false}}},
        {Kind::data_volume, {{cdi, "v1beta1", "datavolumes", "DataVolume"}, "spec status.phase"}},
        {Kind::kubevirt, {known::kubevirts(), whole}},
        {Kind::limit_range, {{"", "v1", "limitranges", "LimitRange"}, "spec"}},
        {Kind::migration, {known::migrations(), "metadata.creationTimestamp spec status.phase"}},
        {Kind::migration_policy, {known::migration_policies()}},
        {Kind::network,
         {{"k8s.cni.cncf.io", "v1", "network-attachment-definitions",
           "NetworkAttachmentDefinition"},
          "metadata.annotations spec"}},
        {Kind::network_policy,
         {{"networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy"}, "spec"}},
        {Kind::node, {known::nodes()}},
        {Kind::pod, {known::pods(), of_pod}},
        {Kind::priority_class,
         {{"scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass", false}, "kind"}},
        {Kind::quota, {{"", "v1", "resourcequotas", "ResourceQuota"}, whole}},
        {Kind::resource_claim, {{devices, "v1", "resourceclaims", "ResourceClaim"}, "spec"}},
        {Kind::resource_claim_template,
         {{devices, "v1", "resourceclaimtemplates", "ResourceClaimTemplate"}, "spec"}},
        {Kind::secret, {known::secrets(), "digest"}},
        {Kind::service_account, {{"", "v1", "serviceaccounts", "ServiceAccount"}, "kind"}},
        {Kind::space, {known::namespaces(), "status"}},
        {Kind::storage_class,
         {{storage, "v1", "storageclasses", "StorageClass", false}, "metadata.annotations"}},
        {Kind::storage_profile,
         {{cdi, "v1beta1", "storageprofiles", "StorageProfile", false}, "status"}},
        {Kind::vm, {{"kubevirt.io", "v1", "virtualmachines", "VirtualMachine"}, "spec"}},
        {Kind::vmi, {known::virtual_machine_instances(), "metadata.annotations spec status stays"}},
        {Kind::volume, {{"", "v1", "persistentvolumes", "PersistentVolume", false}}}};
    return all;
}

/// Sixteen bits: enough to see a difference, too few to confirm a guessed password by.
std::string digest_of(Json object) {
    std::map<std::string, std::string> sorted;
    for (const auto* part : {"data", "binaryData"}) {
        for (const auto& [key, value] : object[part].members()) {
            sorted[key] = value.text();
        }
    }
    return sha256_hex(boost::json::serialize(boost::json::value_from(sorted))).substr(0, 4);
}

/// A dump that `scoutctl collect` wrote proves absence as an API server does, except for Secrets
/// and ConfigMaps, which it leaves out.
void take_collection(const cluster::Collection& collection, Snapshot& snapshot) {
    for (const auto& each : collection.kinds) {
        std::erase_if(snapshot.dump.left_out,
                      [&each](const auto& lost) { return lost.place == each.resource; });
        for (const auto& [kind, row] : rows()) {
            if (!each.error.empty() && row.resource.kind == each.kind) {
                snapshot.unread.emplace(kind, each.error);
            }
        }
    }
    if (!collection.kinds.empty() && cluster::has_whole_lists(snapshot.dump)) {
        snapshot.live = true;
        snapshot.closed = {{Kind::secret, {}}, {Kind::config_map, {}}};
    }
}

}  // namespace

const kube::Resource& resource_of(Kind kind) {
    return rows().at(kind).resource;
}

Json Snapshot::find(Kind kind, const std::string& space, const std::string& name) const {
    if (const auto of_kind = documents.find(kind); of_kind != documents.end()) {
        const auto found = of_kind->second.find({space, name});
        return found == of_kind->second.end() ? Json{} : found->second.root();
    }
    return {};
}

std::vector<Json> Snapshot::all(Kind kind, const std::string& space) const {
    std::vector<Json> out;
    if (const auto of_kind = documents.find(kind); of_kind != documents.end()) {
        const auto& named = of_kind->second;
        for (auto each = named.lower_bound({space, {}});
             each != named.end() && (space.empty() || each->first.first == space); ++each) {
            out.push_back(each->second.root());
        }
    }
    return out;
}

bool Snapshot::knows(Kind kind, const std::string& space) const {
    return live ? !unread.contains(kind) && !closed.contains({kind, space}) &&
                      !closed.contains({kind, {}})
                : !all(kind, space).empty();
}

Json Snapshot::kubevirt() const {
    const auto found = all(Kind::kubevirt);
    const auto in_force = std::ranges::find_if(
        found, [&found](Json each) { return each["status.phase"] || found.size() == 1; });
    return in_force == found.end() ? Json{} : *in_force;
}

std::string Snapshot::ca_bundle() const {
    return find(Kind::config_map, kubevirt().space(), kubevirt_ca)["data.ca-bundle"].text();
}

std::vector<Json> Snapshot::pods_of(std::string_view component) const {
    auto pods = all(Kind::pod, kubevirt().space());
    std::erase_if(pods, [component](Json pod) { return pod.label("kubevirt.io") != component; });
    return pods;
}

std::vector<Json> Snapshot::migrations(const std::string& space) const {
    auto found = all(Kind::migration, space);
    std::erase_if(found,
                  [](Json each) { return kube::is_final_phase(each["status.phase"].text()); });
    return found;
}

SnapshotReader::SnapshotReader()
    : reader_(std::make_unique<cluster::DumpReader>(
          cluster::DumpLimits{}, std::bind_front(&SnapshotReader::keep, this))) {}

SnapshotReader::~SnapshotReader() = default;

Status SnapshotReader::read_files(const std::vector<std::filesystem::path>& paths) {
    return reader_->read(paths, {});
}

void SnapshotReader::read_json(const std::string& place, std::string text) {
    reader_->read_json(place, std::move(text));
}

Snapshot SnapshotReader::take() {
    made_.dump = reader_->take();
    take_collection(reader_->collection(), made_);
    return std::move(made_);
}

Status SnapshotReader::keep(std::string_view text, std::string_view group, std::string_view kind) {
    const auto row = std::ranges::find_if(rows(), [group, kind](const auto& each) {
        return each.second.resource.kind == kind &&
               (group.empty() || each.second.resource.group == group);
    });
    if (row == rows().end() || row->second.kept.empty() ||
        (row->first == Kind::pod && text.find(R"("kubevirt.io)") == std::string_view::npos)) {
        return {};
    }
    const auto parsed = Document::parse(text);
    const auto object = parsed.root();
    if (object.name().empty()) {
        return fail(Errc::invalid, "expected JSON with metadata.name");
    }
    auto kept = object.only(std::string{of_metadata}.append(row->second.kept));
    kept.as_object()["kind"] = kind;
    if (row->first == Kind::secret || row->first == Kind::config_map) {
        kept.as_object().emplace("digest", digest_of(object));
    }
    auto& place = made_.documents[row->first][{object.space(), object.name()}];
    constexpr std::string_view version = "metadata.resourceVersion";
    if (kube::compare_versions(object[version].text(), place.root()[version].text()) !=
        kube::VersionOrder::older) {
        place = Document(std::move(kept));
    }
    return {};
}

}  // namespace scout::preflight
