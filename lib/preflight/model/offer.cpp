// SPDX-License-Identifier: Apache-2.0
#include "preflight/model/offer.h"

#include <array>
#include <set>
#include <string_view>
#include <utility>

#include <boost/json.hpp>
#include <fmt/core.h>

#include "cluster/model/find_vmi.h"
#include "migration/placement/selector_syntax.h"

namespace scout::preflight {
namespace {

namespace json = boost::json;

constexpr std::string_view of_vmi =
    "metadata.labels spec.architecture spec.nodeSelector spec.affinity spec.tolerations "
    "spec.topologySpreadConstraints spec.schedulerName spec.resourceClaims spec.priorityClassName "
    "spec.networks "
    "spec.domain.cpu spec.domain.memory spec.domain.resources spec.domain.machine "
    "spec.domain.features "
    "spec.domain.launchSecurity.*.policy spec.domain.firmware.bootloader spec.domain.firmware.uuid "
    "spec.domain.devices.disks spec.domain.devices.gpus spec.domain.devices.hostDevices "
    "spec.domain.devices.tpm "
    "spec.domain.devices.filesystems spec.domain.devices.interfaces.name "
    "spec.domain.devices.interfaces.model "
    "spec.domain.devices.interfaces.macAddress spec.domain.devices.interfaces.pciAddress "
    "spec.domain.devices.interfaces.bridge spec.domain.devices.interfaces.masquerade "
    "spec.domain.devices.interfaces.sriov spec.domain.devices.interfaces.binding "
    "spec.accessCredentials.*.source spec.volumes.*.name spec.volumes.name "
    "spec.volumes.*.claimName "
    "spec.volumes.*.secretName spec.volumes.*.optional spec.volumes.*.secretRef "
    "spec.volumes.*.networkDataSecretRef "
    "spec.volumes.sysprep status.phase status.nodeName status.machine status.memory "
    "status.topologyHints "
    "status.selinuxContext status.conditions.type status.conditions.status "
    "status.migrationState.migrationUid spec.domain.devices.rng spec.volumes.serviceAccount "
    "spec.volumes.ephemeral spec.domain.devices.networkInterfaceMultiqueue "
    "spec.domain.devices.blockMultiQueue spec.domain.devices.autoattachVSOCK";
constexpr std::string_view of_claim =
    "spec.accessModes spec.resources spec.storageClassName spec.volumeMode status.capacity";
constexpr std::string_view of_kubevirt =
    "spec.configuration.migrations.disableTLS spec.configuration.cpuModel status.phase "
    "status.observedKubeVirtVersion status.synchronizationAddresses";

/// Each object once.
class Bag {
public:
    json::object* put(Json object, std::string_view paths) {
        if (!object) {
            return nullptr;
        }
        auto& kept =
            objects_[fmt::format("{}/{}/{}", object["kind"].text(), object.space(), object.name())];
        kept = object.only(
            fmt::format("kind metadata.name metadata.namespace metadata.uid {}", paths));
        return kept.if_object();
    }

    void put(const kube::Node& node) {
        if (auto& kept = objects_[node.meta.name]; kept.is_null()) {
            json::object labels;
            for (const auto& [key, value] : node.labels) {
                if (migration::is_of_kubevirt(key.view()) || key == migration::label::arch) {
                    labels[key.view()] = value.view();
                }
            }
            kept = {{"kind", "Node"}, {"metadata", {{"name", node.meta.name}, {"labels", labels}}}};
        }
    }

    [[nodiscard]] std::string text() const {
        std::string items;
        for (const auto& [key, object] : objects_) {
            items.append(items.empty() ? "" : ",").append(json::serialize(object));
        }
        return R"({"kind":"List","items":[)" + items + "]}";
    }

private:
    std::map<std::string, json::value> objects_;
};

Result<std::vector<const kube::Vmi*>> selected(const cluster::Objects& objects, const Wish& wish) {
    const auto term = wish.selector.empty() ? migration::NodeSelectorTerm{}
                                            : migration::parse_selector(wish.selector);
    if (!term) {
        return fail(term.error());
    }
    std::vector<const kube::Vmi*> out;
    for (const auto& vmi : objects.vmis) {
        if (vmi.phase == "Running" && (wish.space.empty() || vmi.meta.space == wish.space) &&
            (term->empty() || migration::matches(*term, vmi.labels, {}))) {
            out.push_back(&vmi);
        }
    }
    return out;
}

Result<std::vector<const kube::Vmi*>> named(const cluster::Objects& objects, const Wish& wish) {
    std::set<const kube::Vmi*> out;
    for (const auto& name : wish.names) {
        const auto vmi =
            cluster::find_vmi(objects, wish.space.empty() ? name : wish.space + "/" + name);
        if (!vmi) {
            return fail(vmi.error());
        }
        out.insert(*vmi);
    }
    return std::vector(out.begin(), out.end());
}

}  // namespace

std::vector<Departure> departures(const Snapshot& source,
                                  const std::vector<const kube::Vmi*>& vmis) {
    std::map<std::pair<std::string, std::string>, Departure> beside;
    for (const auto move : source.migrations()) {
        if (move["spec.sendTo"] && !move.is_deleted()) {
            beside[{move.space(), move["spec.vmiName"].text()}].send = move;
        }
    }
    for (const auto move : source.all(Kind::migration)) {
        constexpr std::string_view made = "metadata.creationTimestamp";
        if (move["status.phase"] == "Succeeded" && (move["spec.sendTo"] || move["spec.receive"])) {
            auto& last = beside[{move.space(), move["spec.vmiName"].text()}].crossed;
            last = move[made].text() < last[made].text() ? last : move;
        }
    }
    for (const auto claim : source.all(Kind::claim)) {
        beside[{claim.space(), claim.label(state_label).text()}].state_claim = claim;
    }
    std::vector<Departure> out;
    for (const auto* vmi : vmis) {
        const auto space = vmi->meta.space.str();
        auto& one = out.emplace_back(beside[{space, vmi->meta.name}]);
        one.vmi = vmi;
        one.launcher = cluster::launcher_of(source.dump.objects, *vmi);
        one.node = cluster::find_node(source.dump.objects, vmi->node.view()).value_or(nullptr);
        one.object = source.find(Kind::vmi, space, vmi->meta.name);
        one.stays = one.object["stays"] == "true";
        one.pod = one.launcher == nullptr ? Json{}
                                          : source.find(Kind::pod, space, one.launcher->meta.name);
        for (const auto volume : one.object["spec.volumes"].items()) {
            if (const auto claim = claim_of(volume); !claim.empty()) {
                one.claims[volume["name"].text()] = source.find(Kind::claim, space, claim);
            }
        }
    }
    return out;
}

Result<std::vector<Departure>> choose(const Snapshot& source, const Wish& wish) {
    const auto vmis = (wish.names.empty() ? selected : named)(source.dump.objects, wish);
    if (!vmis) {
        return fail(vmis.error());
    }
    if (vmis->empty() || vmis->size() > most_vms) {
        return fail(
            vmis->empty() ? Errc::not_found : Errc::invalid,
            fmt::format(
                "expected 1 to {} running VMs that match the namespace and selector, found {}",
                most_vms, vmis->size()));
    }
    return departures(source, *vmis);
}

std::string offered_objects(const Snapshot& source, const std::vector<Departure>& vms) {
    Bag bag;
    bag.put(source.kubevirt(), of_kubevirt);
    for (const auto& vm : vms) {
        if (auto* kept = bag.put(vm.object, of_vmi); kept != nullptr && vm.stays) {
            (*kept)["stays"] = true;
        }
        bag.put(vm.pod, "metadata.labels spec status.phase");
        bag.put(vm.send, "spec.vmiName spec.sendTo.migrationID");
        bag.put(vm.state_claim, fmt::format("metadata.labels.{} {}", state_label, of_claim));
        if (vm.node != nullptr) {
            bag.put(*vm.node);
        }
        for (const auto& [volume, claim] : vm.claims) {
            bag.put(claim, of_claim);
        }
        for (const auto& each : references(vm.object["spec"], vm.object.space())) {
            const auto object = source.find(each.kind, each.space, each.name);
            if (auto* kept = bag.put(object, each.kind == Kind::claim ? of_claim : "digest");
                kept != nullptr && each.kind == Kind::network) {
                (*kept)["spec"] = {{"config", fmt::format(R"({{"mtu":{}}})", mtu_of(object))}};
                (*kept)["metadata"].as_object()["annotations"] =
                    json::object{{network_resource, object.annotation(network_resource).text()}};
            }
        }
    }
    return bag.text();
}

std::vector<Reference> references(Json spec, const std::string& space) {
    struct Way {
        const char* list;
        const char* path;
        Kind kind;
    };
    constexpr std::array<Way, 14> ways{
        {{"volumes", "serviceAccount.serviceAccountName", Kind::service_account},
         {"volumes", "ephemeral.persistentVolumeClaim.claimName", Kind::claim},
         {"volumes", "secret.secretName", Kind::secret},
         {"volumes", "configMap.name", Kind::config_map},
         {"volumes", "sysprep.secret.name", Kind::secret},
         {"volumes", "sysprep.configMap.name", Kind::config_map},
         {"volumes", "cloudInitNoCloud.secretRef.name", Kind::secret},
         {"volumes", "cloudInitNoCloud.networkDataSecretRef.name", Kind::secret},
         {"volumes", "cloudInitConfigDrive.secretRef.name", Kind::secret},
         {"volumes", "cloudInitConfigDrive.networkDataSecretRef.name", Kind::secret},
         {"accessCredentials", "sshPublicKey.source.secret.secretName", Kind::secret},
         {"accessCredentials", "userPassword.source.secret.secretName", Kind::secret},
         {"resourceClaims", "resourceClaimName", Kind::resource_claim},
         {"resourceClaims", "resourceClaimTemplateName", Kind::resource_claim_template}}};
    std::vector<Reference> out;
    for (const auto& [list, path, kind] : ways) {
        for (const auto item : spec[list].items()) {
            out.push_back({kind, space, item[path].text(),
                           item["secret"].or_else(item["configMap"])["optional"] == "true"});
        }
    }
    for (const auto network : spec["networks"].items()) {
        out.push_back(network_of(network, space));
    }
    out.push_back({Kind::priority_class, {}, spec["priorityClassName"].text()});
    std::erase_if(out, [](const Reference& each) { return each.name.empty(); });
    return out;
}

Reference network_of(Json network, const std::string& space) {
    const auto name = network["multus.networkName"].text();
    const auto slash = name.find('/');
    return {Kind::network, slash == std::string::npos ? space : name.substr(0, slash),
            name.substr(slash + 1)};
}

std::string claim_of(Json volume) {
    return volume["persistentVolumeClaim.claimName"].or_else(volume["dataVolume.name"]).text();
}

bool is_copied(Json spec, std::string_view volume) {
    const auto disk = spec["domain.devices.disks"].find("name", volume);
    return !spec["domain.devices.filesystems"].find("name", volume) && !disk["cdrom"] &&
           disk["disk"].or_else(disk["lun"])["readonly"] != "true";
}

std::int64_t size_of(Json claim) {
    return claim["status.capacity.storage"]
        .or_else(claim["spec.resources.requests.storage"])
        .amount();
}

std::int64_t mtu_of(Json network) {
    const auto config = Document::parse(network["spec.config"].text());
    auto mtu = config.root()["mtu"];
    for (const auto plugin : config.root()["plugins"].items()) {
        mtu = plugin["mtu"].or_else(mtu);
    }
    return mtu.amount();
}

}  // namespace scout::preflight
