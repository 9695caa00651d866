// SPDX-License-Identifier: Apache-2.0
#include "cluster/policy/policy_lint.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <system_error>
#include <tuple>
#include <utility>

#include "cluster/model/name_list.h"
#include "cluster/model/node_state.h"
#include "cluster/policy/kustomizations.h"
#include "cluster/policy/migration_numbers.h"
#include "cluster/policy/move_policy.h"
#include "cluster/policy/policy_answer.h"
#include "cluster/policy/policy_manifest.h"
#include "cluster/policy/tuned_policy.h"
#include "cluster/source/dump_files.h"

namespace scout::cluster {
namespace {

/// Policies that stand for others to be compared with.
struct Placed {
    PolicyPlace place;
    migration::PolicySelectors selectors;
};

void tell_loser(const Placed& policy, const std::string& winner,
                std::vector<PolicyFinding>& findings) {
    findings.push_back(
        policy.place.finding("equal-selectors", LintSeverity::warn,
                             "selects " + to_text(policy.selectors) + ", as " + winner + " does"));
    findings.push_back(policy.place.finding(
        "unreachable", LintSeverity::warn,
        "is never applied: among policies with equal selectors, KubeVirt uses the first by name, " +
            winner + "; add another label to its selectors, or remove it"));
}

/// KubeVirt takes one of them always, whatever the VM, and says nothing.
void compare_selectors(const std::vector<Placed>& policies, std::vector<PolicyFinding>& findings) {
    std::map<std::tuple<migration::Labels, migration::Labels>, std::vector<const Placed*>> groups;
    std::map<std::string_view, const Placed*> names;
    for (const auto& each : policies) {
        const auto [first, fresh] = names.try_emplace(each.place.policy, &each);
        if (fresh) {
            groups[{each.selectors.space, each.selectors.vmi}].push_back(&each);
        } else {
            findings.push_back(each.place.finding("same-name", LintSeverity::warn,
                                                  "another policy with this name is in " +
                                                      first->second->place.text() +
                                                      "; the one applied last takes effect"));
        }
    }
    for (const auto& [selectors, group] : groups) {
        const auto* wins = group.front();
        for (const auto* each : group) {
            wins = each->place.policy < wins->place.policy ? each : wins;
        }
        for (const auto* each : group) {
            if (each != wins) {
                tell_loser(*each, wins->place.policy, findings);
            }
        }
    }
}

/// Why no object can have such labels; empty: one can.
std::string impossible_label(const migration::Labels& labels) {
    for (const auto& [key, value] : labels) {
        if (auto why = label_fault(key, value); !why.empty()) {
            return why;
        }
    }
    return {};
}

void find_impossible(const std::vector<Placed>& policies, std::vector<PolicyFinding>& findings) {
    for (const auto& each : policies) {
        auto why = impossible_label(each.selectors.vmi);
        why = why.empty() ? impossible_label(each.selectors.space) : why;
        if (!why.empty()) {
            findings.push_back(
                each.place.finding("unreachable", LintSeverity::warn, "is never applied: " + why));
        }
    }
}

bool is_same(const migration::Labels& one, const kube::Labels& other) {
    return std::equal(one.begin(), one.end(), other.begin(), other.end(),
                      [](const auto& a, const auto& b) {
                          return a.first == b.first.view() && a.second == b.second.view();
                      });
}

/// The same of one policy beside those of the cluster.
void compare_with(const std::vector<const kube::MigrationPolicy*>& others, const Placed& policy,
                  std::vector<PolicyFinding>& findings) {
    std::vector<std::string> equal;
    for (const auto* each : others) {
        if (each->meta.name != policy.place.policy && each->selectors && !is_move_policy(*each) &&
            is_same(policy.selectors.space, each->selectors->space) &&
            is_same(policy.selectors.vmi, each->selectors->vmi)) {
            equal.push_back(each->meta.name);
        }
    }
    std::sort(equal.begin(), equal.end());
    if (equal.empty()) {
        return;
    }
    if (equal.front() < policy.place.policy) {
        tell_loser(policy, equal.front(), findings);
        return;
    }
    findings.push_back(
        policy.place.finding("equal-selectors", LintSeverity::warn,
                             "overrides " + first_names(equal, 3) +
                                 " for as long as it exists: among policies with equal selectors, "
                                 "KubeVirt uses the first by name"));
}

/// Names of the policies that choose a VMI, whether or not another one goes before.
std::set<std::string_view> choosing(const Objects& objects,
                                    const std::vector<migration::MigrationPolicy>& policies) {
    auto spaces = space_labels(objects);
    std::set<std::string_view> chosen;
    for (const auto& vmi : objects.vmis) {
        const auto& of_space = spaces[vmi.meta.space.view()];
        for (const auto& match :
             migration::matching_policies(policies, plain_labels(vmi.labels), of_space)) {
            chosen.insert(match.policy->name);
        }
    }
    return chosen;
}

/// A Go template's action where YAML expects a node: at the start of a line, an entry or a value.
bool has_template_action(std::string_view text) {
    for (auto at = text.find("{{"); at != std::string_view::npos; at = text.find("{{", at + 2)) {
        const auto last = at == 0 ? std::string_view::npos : text.find_last_not_of(" \t", at - 1);
        if (last == std::string_view::npos || text[last] == '\n' || text[last] == ':' ||
            text[last] == '-') {
            return true;
        }
    }
    return false;
}

/// A manifest may have "{{" in its strings, so a file that can be judged is judged.
bool is_helm_template(const std::string& place, std::string_view text,
                      const PolicyManifests& read) {
    if (text.find("{{") == std::string_view::npos) {
        return false;
    }
    const bool in_chart = ("/" + place).find("/templates/") != std::string::npos;
    const bool looks_so = in_chart || has_template_action(text);
    if (read.policies == 0 && read.findings.empty()) {
        return looks_so;
    }
    return std::ranges::any_of(read.findings, [looks_so](const PolicyFinding& each) {
        return (looks_so && each.code == "yaml") || each.policy.find("{{") != std::string::npos ||
               each.text.find("{{") != std::string::npos;
    });
}

/// The nearest folder above the file that has a Chart.yaml; empty if none has.
std::string chart_of(const std::filesystem::path& file) {
    for (auto folder = file; folder.has_relative_path();) {
        folder = folder.parent_path();
        std::error_code error;
        if (std::filesystem::exists(folder / "Chart.yaml", error)) {
            return folder.empty() ? "." : folder.string();
        }
    }
    return {};
}

/// Reads manifests, and keeps of them what is compared in the end.
class Linter {
public:
    void read(const DumpFile& file) {
        ++lint_.files;
        if (!file.text) {
            files_.emplace_back().as_object.findings.push_back(
                PolicyPlace{.file = file.place, .policy = {}}.finding(
                    "unreadable", LintSeverity::refused, file.text.error().message));
            return;
        }
        const auto text = file.text->view();
        kustomizations_.add(file.place, text);
        const bool has_policy = text.find("MigrationPolicy") != std::string_view::npos;
        auto manifests = has_policy || file.named
                             ? read_policy_manifests(file.place, text, ManifestRole::object)
                             : PolicyManifests{};
        if (is_helm_template(file.place, text, manifests)) {
            ++lint_.templates;
            lint_.chart = lint_.chart.empty() ? chart_of(file.place) : lint_.chart;
            return;
        }
        auto as_patch = manifests.policies == 0
                            ? PolicyManifests{}
                            : read_policy_manifests(file.place, text, ManifestRole::patch);
        files_.push_back({.place = file.place,
                          .as_object = std::move(manifests),
                          .as_patch = std::move(as_patch)});
    }
    [[nodiscard]] PolicyLint take() {
        std::vector<Placed> policies;
        std::vector<Placed> patches;
        std::size_t patched = 0;
        for (auto& file : files_) {
            const bool is_patch =
                file.as_patch.policies > 0 && kustomizations_.is_patch(file.place);
            if (!is_patch) {
                accept_patched_selectors(file);
            }
            auto& manifests = is_patch ? file.as_patch : file.as_object;
            (is_patch ? patched : lint_.policies) += manifests.policies;
            std::ranges::move(manifests.findings, std::back_inserter(lint_.findings));
            for (auto& [place, selectors] : manifests.usable) {
                (is_patch ? patches : policies)
                    .push_back({.place = std::move(place), .selectors = std::move(selectors)});
            }
        }
        // A patch counts as a policy only if it is checked without its base.
        lint_.policies = lint_.policies == 0 ? patched : lint_.policies;
        find_impossible(policies, lint_.findings);
        find_impossible(patches, lint_.findings);
        compare_selectors(policies, lint_.findings);
        return std::move(lint_);
    }

private:
    /// Both readings are kept, because a later file may list this one as a patch.
    struct File {
        std::string place;
        PolicyManifests as_object;
        PolicyManifests as_patch;
    };

    /// A base needs no selectors if patches add them. Its spec must still be a map.
    void accept_patched_selectors(File& file) const {
        std::erase_if(file.as_object.findings, [this, &file](const PolicyFinding& finding) {
            const auto is_same_finding = [&finding](const PolicyFinding& other) {
                return other.code == finding.code && other.line == finding.line;
            };
            return finding.code == "no-selectors" &&
                   std::ranges::none_of(file.as_patch.findings, is_same_finding) &&
                   kustomizations_.patches_selectors(file.place, finding.policy);
        });
    }

    PolicyLint lint_;
    std::vector<File> files_;
    Kustomizations kustomizations_;
};

/// One with an expiry: others do not hold until then, or for ever.
std::optional<PolicyFinding> judge_tune(const PolicyPlace& place,
                                        const kube::MigrationPolicy& policy) {
    if (!is_tuned(policy)) {
        return std::nullopt;
    }
    if (const auto end = tune_end(policy)) {
        return place.finding("tuned", LintSeverity::warn,
                             "is valid until " + rfc3339(*end) + ", then an aggregator removes it");
    }
    return place.finding("tune-expiry", LintSeverity::warn,
                         "is never removed automatically: expected a time such as "
                         "2026-11-30T18:00:00Z in its annotation " +
                             std::string{expires_annotation} + ", found " +
                             (policy.expires.empty() ? "none" : "'" + policy.expires + "'"));
}

}  // namespace

std::string_view to_string(LintSeverity severity) noexcept {
    return severity == LintSeverity::refused ? "refused" : "warn";
}

Result<PolicyLint> lint_policy_files(const std::vector<std::filesystem::path>& paths,
                                     const DumpProgress& progress, const DumpLimits& limits) {
    Linter linter;
    auto read = read_dump_files(paths, limits, progress,
                                [&linter](const DumpFile& file) { linter.read(file); });
    if (!read) {
        return fail(std::move(read.error()));
    }
    return linter.take();
}

std::vector<PolicyFinding> lint_new_policy(
    const boost::json::value& policy, const std::vector<const kube::MigrationPolicy*>& others) {
    PolicyManifests read;
    judge_policy({}, 0, policy, read);
    std::vector<Placed> placed;
    placed.reserve(read.usable.size());
    for (auto& [place, selectors] : read.usable) {
        placed.push_back({.place = std::move(place), .selectors = std::move(selectors)});
    }
    find_impossible(placed, read.findings);
    for (const auto& each : placed) {
        compare_with(others, each, read.findings);
    }
    return std::move(read.findings);
}

PolicyLint lint_policies(const Objects& objects) {
    PolicyLint lint{.findings = {}, .policies = objects.policies.size()};
    auto plain = plain_policies(objects.policies);
    const auto* const kubevirt = kubevirt_in_force(objects.kubevirts);
    const auto chosen = choosing(objects, plain);
    std::vector<Placed> placed;
    for (std::size_t i = 0; i < plain.size(); ++i) {
        auto& policy = plain[i];
        const PolicyPlace place{.file = {}, .policy = policy.name};
        for (auto& finding : judge_numbers(place, objects.policies[i].settings, kubevirt)) {
            lint.findings.push_back(std::move(finding));
        }
        if (auto finding = judge_tune(place, objects.policies[i])) {
            lint.findings.push_back(*std::move(finding));
        }
        if (!policy.selectors) {
            lint.findings.push_back(place.finding("no-selectors", LintSeverity::warn,
                                                  "has no selectors: it is never applied"));
            continue;
        }
        if (!chosen.contains(policy.name)) {
            lint.findings.push_back(
                place.finding("chooses-none", LintSeverity::warn,
                              "matches no existing VMI: " + to_text(*policy.selectors)));
            lint.findings.back().needs = policy.selectors->space.empty()
                                             ? Inputs{Input::vmis}
                                             : Inputs{Input::vmis, Input::namespaces};
        }
        placed.push_back({.place = place, .selectors = *std::move(policy.selectors)});
    }
    find_impossible(placed, lint.findings);
    compare_selectors(placed, lint.findings);
    return lint;
}

}  // namespace scout::cluster
