// SPDX-License-Identifier: Apache-2.0
#include "migration/labels/label_rules.h"

#include <optional>
#include <string_view>

#include "base/text/number.h"
#include "base/text/shell_word.h"
#include "migration/cpu/cpu_truth.h"

namespace scout::migration {
namespace {

void check_host_model(Checked& node) {
    const auto& stock = node.stock;
    if (stock.host_models.size() > 1) {
        node.find(Severity::error, FindingCode::inconsistent,
                  "host-models " + join(stock.host_models) +
                      "; expected one, so host-model VMs on this node cannot be evaluated; " +
                      std::string{rewritten},
                  keyed(label::host_model, stock.host_models));
    } else if (stock.host_models.empty() && !stock.required.empty()) {
        node.find(Severity::error, FindingCode::inconsistent,
                  "the node has host-model-required-features labels but no host-model; " +
                      std::string{rewritten},
                  {std::string{label::host_model}, std::string{label::required_feature}});
    } else if (stock.host_models.empty()) {
        node.find(Severity::warning, FindingCode::missing_host_model,
                  "no host-model-cpu label: KubeVirt cannot migrate host-model VMs that start on "
                  "this node; check that /dev/kvm exists and restart virt-handler on this node",
                  {std::string{label::host_model}});
    }
}

/// Which of several vendors is the CPU's, by the model that the node's host-model is.
std::optional<std::string> right_vendor(const StockNode& stock, const CpuMap* map) {
    if (map == nullptr || stock.host_models.size() != 1) {
        return std::nullopt;
    }
    const auto* model = map->find(stock.host_models.front());
    const bool known = model != nullptr && contains(stock.vendors, model->vendor);
    return known ? std::optional{model->vendor} : std::nullopt;
}

/// The labeller never takes a vendor away (dossier §5.2).
void check_vendor(Checked& node, const CpuMap* map) {
    const auto& stock = node.stock;
    if (stock.vendors.empty() && !stock.host_models.empty()) {
        node.find(Severity::error, FindingCode::inconsistent,
                  "the node has a host-model but no CPU vendor label, although the labeller writes "
                  "both; no VM can migrate here from a node that has a vendor label; " +
                      std::string{rewritten},
                  {std::string{label::vendor}});
    }
    if (stock.vendors.size() < 2) {
        return;
    }
    const auto right = right_vendor(stock, map);
    const auto wrong = right ? subtract(stock.vendors, {*right}) : stock.vendors;
    const auto command = "kubectl label node " + shell_word(node.node.name) + " " +
                         shell_word(std::string{label::vendor} + wrong.front() + "-");
    node.find(Severity::error, FindingCode::inconsistent,
              "CPU vendors " + join(stock.vendors) +
                  "; expected one, because KubeVirt may require any of them on the target of a VM "
                  "that leaves this node; the labeller never removes a vendor label: remove " +
                  (right ? "the stale one (" + stock.host_models.front() + " is " + *right +
                               "): " + command
                         : "the one that does not match the CPU, for example: " + command),
              keyed(label::vendor, stock.vendors));
}

void check_models(Checked& node) {
    const auto& stock = node.stock;
    const auto unknown = subtract(stock.usable_models, stock.known_models);
    if (!unknown.empty()) {
        node.find(Severity::error, FindingCode::inconsistent,
                  "models labelled usable but not known: " + join(unknown) +
                      "; the labeller writes cpu-model-migration for every cpu-model; " +
                      std::string{rewritten},
                  keyed(label::known_model, unknown));
    }
    if (stock.host_models.size() == 1 && !contains(stock.known_models, stock.host_models.front())) {
        const auto& model = stock.host_models.front();
        node.find(Severity::warning, FindingCode::inconsistent,
                  "the host-model " + model +
                      " is not a known model on this node: host-model VMs that start here require "
                      "its cpu-model-migration label, so they cannot migrate back; the labeller "
                      "omits models listed in obsoleteCPUModels of the KubeVirt object",
                  {std::string{label::known_model} + model});
    }
}

/// Both lists come from the same hypervisor (dossier §5.1), so the node should pass its own.
void check_own_features(Checked& node) {
    const auto lacking = subtract(node.stock.required, node.stock.features);
    if (!lacking.empty() && !node.stock.host_models.empty()) {
        node.find(
            Severity::warning, FindingCode::inconsistent,
            "the host-model requires CPU features that the node itself has no label for: " +
                join(lacking) +
                "; host-model VMs that start here cannot migrate back or to an identical node; "
                "restart virt-handler on this node, and if the problem persists, compare the "
                "output of `virsh domcapabilities` and `virsh hypervisor-cpu-baseline --features`",
            keyed(label::cpu_feature, lacking));
    }
}

/// Labels that this KubeVirt object would not have written.
void check_obsolete_models(Checked& node, const LabelOptions& kubevirt) {
    const auto& stock = node.stock;
    FeatureSet excluded;
    for (const auto& model : unite(stock.known_models, stock.usable_models)) {
        if (is_obsolete(model, kubevirt)) {
            excluded.push_back(model);
        }
    }
    const std::string list = kubevirt.obsolete_models != nullptr
                                 ? "obsoleteCPUModels of the KubeVirt object"
                                 : "KubeVirt's built-in list of obsolete models";
    if (!excluded.empty()) {
        node.find(Severity::warning, FindingCode::stale,
                  "labels for models that " + list + " excludes: " + join(excluded) +
                      "; the labeller on this node has a different version or is not running: "
                      "check virt-handler on this node",
                  keyed(label::known_model, excluded));
    }
    const bool listed = stock.host_models.size() == 1 && kubevirt.obsolete_models != nullptr &&
                        kubevirt.obsolete_models->contains(stock.host_models.front());
    if (stock.host_models.size() == 1 && listed != stock.obsolete_host_model) {
        node.find(Severity::warning, FindingCode::stale,
                  "the host-model " + stock.host_models.front() +
                      (listed ? " is listed in obsoleteCPUModels of the KubeVirt object, but is "
                                "not labelled obsolete: "
                              : " is labelled obsolete, but obsoleteCPUModels of the KubeVirt "
                                "object does not list it: ") +
                      "the labeller has not applied the list; check virt-handler on this node",
                  {std::string{label::obsolete}});
    }
}

void check_obsolete(Checked& node) {
    if (node.stock.obsolete_host_model) {
        node.find(Severity::warning, FindingCode::obsolete,
                  "the host-model is obsolete (obsoleteCPUModels of the KubeVirt object): no "
                  "host-model VM can run on this node",
                  {std::string{label::obsolete}});
    }
}

void check_tsc(Checked& node) {
    const auto& labels = node.node.labels;
    const auto frequency = labels.find(label::tsc_frequency);
    const auto scalable = labels.find(label::tsc_scalable);
    std::string text;
    if ((frequency == labels.end()) != (scalable == labels.end())) {
        text = "only one of the two TSC labels; the labeller writes both";
    } else if (frequency != labels.end() && (!node.stock.tsc_hz || (scalable->second != "true" &&
                                                                    scalable->second != "false"))) {
        text = "TSC labels " + frequency->second + " and " + scalable->second +
               "; expected a whole number of Hz, and true or false";
    }
    if (!text.empty()) {
        node.find(Severity::error, FindingCode::inconsistent, text + "; " + std::string{rewritten},
                  {std::string{label::tsc_frequency}, std::string{label::tsc_scalable}});
    }
    std::vector<std::string> far;
    for (const auto& wanted : node.stock.tsc_labels) {
        const auto hz = whole_number(wanted);
        if (!hz || !node.stock.tsc_hz ||
            !tsc_acceptable(*hz, *node.stock.tsc_hz, node.stock.tsc_scalable)) {
            far.push_back(wanted);
        }
    }
    if (!far.empty()) {
        node.find(
            Severity::warning, FindingCode::stale,
            "scheduling labels for TSC frequencies that the node does not support: " + join(far) +
                " Hz; its own is " +
                (node.stock.tsc_hz ? std::to_string(*node.stock.tsc_hz) + " Hz" : "not labelled") +
                "; VMs pinned to these frequencies may be scheduled here and fail to start: remove "
                "the labels",
            keyed(label::tsc_scheduling, far));
    }
}

}  // namespace

void check_cpu_labels(Checked& node, const LabelCheckOptions& options) {
    check_host_model(node);
    check_vendor(node, options.map);
    check_models(node);
    check_own_features(node);
    check_obsolete(node);
    check_tsc(node);
    if (options.kubevirt != nullptr) {
        check_obsolete_models(node, *options.kubevirt);
    }
}

}  // namespace scout::migration
