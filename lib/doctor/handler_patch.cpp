// SPDX-License-Identifier: Apache-2.0
#include "doctor/handler_patch.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "doctor/fixes.h"
#include "migration/remedy/remedy.h"
#include "migration/remedy/review.h"

namespace scout::doctor {
namespace {

using boost::json::array;
using boost::json::object;
using migration::StopCause;

constexpr std::string_view tolerations_path = "/spec/workloads/nodePlacement/tolerations";
constexpr std::string_view patches_path = "/spec/customizeComponents/patches";

/// Entries for one list of the KubeVirt object.
struct Addition {
    std::string_view path;
    array entries;
};

object json_operation(std::string_view op, std::string_view path, Object value) {
    return {{"op", op}, {"path", path}, {"value", std::move(value)}};
}

object handler_customization(std::string_view type, const Object& patch) {
    return {{"resourceType", "DaemonSet"},
            {"resourceName", "virt-handler"},
            {"type", type},
            {"patch", boost::json::serialize(patch)}};
}

/// `value` inside one object for each step of `path`.
Object nested_at(std::string_view path, Object value) {
    while (!path.empty()) {
        const auto slash = path.rfind('/');
        object parent;
        parent[path.substr(slash + 1)] = std::move(value);
        value = std::move(parent);
        path = path.substr(0, slash);
    }
    return value;
}

Object request_patch(const migration::StopCauses& causes) {
    object requests;
    if (causes.contains(StopCause::disk)) {
        requests["ephemeral-storage"] = "200Mi";
    }
    if (causes.contains(StopCause::memory)) {
        requests["memory"] = "325Mi";
    }
    array containers;
    containers.push_back(
        object{{"name", "virt-handler"}, {"resources", nested_at("/requests", requests)}});
    return nested_at("/spec/template/spec/containers", containers);
}

/// What the KubeVirt object still lacks. HyperConverged derives spec.workloads from its own spec,
/// so there the toleration is a patch too, and hides no later change of that spec.
std::vector<Addition> needed_additions(const Object& kubevirt, const migration::StopCauses& causes,
                                       bool hyperconverged) {
    const object toleration{{"operator", "Exists"}, {"effect", "NoExecute"}};
    Addition tolerations{tolerations_path, {}};
    Addition patches{patches_path, {}};
    const auto add = [&kubevirt](Addition& to, const Object& entry) {
        if (std::ranges::count(items(kubevirt, to.path), entry) == 0) {
            to.entries.push_back(entry);
        }
    };
    if (causes.contains(StopCause::disk) || causes.contains(StopCause::memory)) {
        add(patches, handler_customization("strategic", request_patch(causes)));
    }
    if (causes.contains(StopCause::taint) && hyperconverged) {
        array append;
        append.push_back(json_operation("add", "/spec/template/spec/tolerations/-", toleration));
        add(patches, handler_customization("json", append));
    } else if (causes.contains(StopCause::taint)) {
        add(tolerations, toleration);
    }
    std::vector<Addition> additions{std::move(tolerations), std::move(patches)};
    std::erase_if(additions, [](const Addition& each) { return each.entries.empty(); });
    return additions;
}

/// JSON patch operations that append to the list, or create it and its missing parents.
void append_operations(const Object& kubevirt, const Addition& addition, array& operations) {
    const auto path = addition.path;
    if (part(kubevirt, path).is_array()) {
        for (const auto& entry : addition.entries) {
            operations.push_back(json_operation("add", fmt::format("{}/-", path), entry));
        }
        return;
    }
    auto missing = path;
    while (missing.rfind('/') > 0 &&
           part(kubevirt, missing.substr(0, missing.rfind('/'))).is_null()) {
        missing = missing.substr(0, missing.rfind('/'));
    }
    operations.push_back(
        json_operation("add", missing, nested_at(path.substr(missing.size()), addition.entries)));
}

/// JSON as one word for a POSIX shell.
std::string json_argument(const Object& value) {
    std::string word = "'";
    for (const char each : boost::json::serialize(value)) {
        word += each == '\'' ? std::string{R"('\'')"} : std::string(1, each);
    }
    return word + "'";
}

std::string patch_command(const std::string& start, std::string_view type, const Object& patch) {
    return fmt::format("{} --type {} -p {}", start, type, json_argument(patch));
}

Fix patch_kubevirt(const Installation& installation, Object kubevirt,
                   const std::vector<Addition>& additions) {
    Fix fix{.text = "Patch the KubeVirt object."};
    const auto start = change_kubevirt(installation, "patch");
    array operations;
    // Dumps of scoutctl collect before 0.8 omit this field, so the patch must fail if it is in use.
    if (installation.input.collected && additions.back().path == patches_path &&
        part(kubevirt, "/spec/customizeComponents").is_null() &&
        part(kubevirt, "/spec").is_object()) {
        fix.text += " If the patch fails its test, run scoutctl doctor on the live cluster.";
        fix.commands.push_back(
            patch_command(start, "merge", nested_at("/spec/customizeComponents", object{})));
        kubevirt.at("spec").as_object()["customizeComponents"] = object{};
        operations.push_back(json_operation("test", patches_path, nullptr));
    }
    for (const auto& addition : additions) {
        append_operations(kubevirt, addition, operations);
    }
    fix.commands.push_back(patch_command(start, "json", operations));
    return fix;
}

Fix annotate_hyperconverged(const Installation& installation, Object kubevirt,
                            const Addition& patches) {
    Fix fix{.text =
                "Annotate the HyperConverged object, whose operator overwrites the "
                "KubeVirt object. It then reports an unsupported modification."};
    const auto* const owner = installation.input.find("HyperConverged", "kubevirt-hyperconverged",
                                                      namespace_of(kubevirt));
    boost::system::error_code error;
    const auto old = boost::json::parse(
        owner == nullptr ? ""
                         : text(*owner, "/metadata/annotations/kubevirt.kubevirt.io~1jsonpatch"),
        error);
    auto operations = old.is_array() ? old.get_array() : array{};
    if (owner == nullptr) {
        fix.text += " If the annotation exists already, run scoutctl doctor on the live cluster.";
    }
    if (!part(kubevirt, patches_path).is_array()) {
        // The operator always writes the parent. The annotation may create the list.
        const auto annotation = boost::json::serialize(operations);
        kubevirt = annotation.find("resourceName") == std::string::npos
                       ? nested_at("/spec/customizeComponents", object{})
                       : nested_at(patches_path, array{});
    }
    append_operations(kubevirt, patches, operations);
    fix.commands.push_back(fmt::format(
        "{}{} kubevirt.kubevirt.io/jsonpatch={}", change_kubevirt(installation, "annotate"),
        old.is_array() ? " --overwrite" : "", json_argument(operations)));
    return fix;
}

/// A list in a chart's values replaces the chart's own, so the patch repeats the present entries.
Fix patch_harvester_chart(const Installation& installation, const Object& kubevirt,
                          const std::vector<Addition>& additions) {
    if (installation.input.collected) {
        return {.text =
                    "The fix must repeat Harvester's own patches, which the dump omits. Check "
                    "the live cluster.",
                .commands = {installation.commands.action("doctor")}};
    }
    object spec;
    for (const auto& [path, entries] : additions) {
        const auto present = items(kubevirt, path);
        array all(present.begin(), present.end());
        all.insert(all.end(), entries.begin(), entries.end());
        const auto setting = nested_at(path, all);
        const auto& members = setting.at("spec").as_object();
        spec.insert(members.begin(), members.end());
    }
    return {.text =
                "Patch Harvester's chart, which manages the KubeVirt object. The "
                "patch repeats Harvester's own patches, so compare them after each "
                "upgrade.",
            .commands = {patch_command(
                installation.commands.kubectl(
                    "patch -n fleet-local managedcharts.management.cattle.io harvester"),
                "merge", nested_at("/spec/values/kubevirt/spec", spec))}};
}

/// Whichever object the fix changes, KubeVirt then patches virt-handler's DaemonSet.
Fix with_rollout_risks(const Installation& installation, Fix fix) {
    const remedy::Patch rollout{.object = {.kind = "DaemonSet",
                                           .ns = installation.kubevirt->meta.space.str(),
                                           .name = "virt-handler"},
                                .body = "{}"};
    auto advice = installation.adviser.advise({.text = fix.text.substr(0, fix.text.size() - 1),
                                               .actions = {rollout},
                                               .if_refused = "Run this check again later"});
    fix.text = advice.fix + ".";
    fix.cost = advice.cost;
    fix.risks = std::move(advice.risks);
    if (advice.cost == remedy::Cost::refused) {
        fix.commands.clear();
    }
    return fix;
}

}  // namespace

Fix keep_handler_running(const Installation& installation, const migration::StopCauses& causes) {
    const auto& meta = installation.kubevirt->meta;
    const auto* const found = installation.input.find("KubeVirt", meta.name, meta.space.view());
    const auto kubevirt = found == nullptr ? Object{} : *found;
    const bool hyperconverged = is_hyperconverged(meta.name);
    const auto additions = needed_additions(kubevirt, causes, hyperconverged);
    if (additions.empty()) {
        return {
            .text =
                "The KubeVirt object has the settings. Wait until its operator has "
                "replaced the virt-handler pods.",
            .commands = {installation.commands.kubectl(fmt::format(
                "-n {} rollout status daemonset/virt-handler", shell_word(meta.space.view())))}};
    }
    if (hyperconverged) {
        return with_rollout_risks(
            installation, annotate_hyperconverged(installation, kubevirt, additions.back()));
    }
    return with_rollout_risks(installation,
                              installation.input.distribution == Distribution::harvester
                                  ? patch_harvester_chart(installation, kubevirt, additions)
                                  : patch_kubevirt(installation, kubevirt, additions));
}

}  // namespace scout::doctor
