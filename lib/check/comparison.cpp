// SPDX-License-Identifier: Apache-2.0
#include "check/comparison.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include "assess/codes.h"
#include "base/result.h"
#include "check/check.h"
#include "check/evaluation.h"
#include "check/finding_keys.h"
#include "check/findings.h"
#include "check/report.h"
#include "cluster/manifest/manifests.h"
#include "cluster/manifest/text_encoding.h"
#include "kube/json/json_pointer.h"

namespace scout::check {
namespace {

using ChangeKey = std::tuple<std::string, std::string, std::string>;

ChangeKey change_key(const std::string& code, const std::string& cause, std::string_view subject) {
    return {code, cause, stable_subject(subject)};
}

ChangeKey change_key(const Change& change) {
    return change_key(change.code, change.cause, change.subject);
}

std::set<ChangeKey> change_keys(const std::vector<Change>& changes) {
    std::set<ChangeKey> keys;
    for (const auto& each : changes) {
        keys.insert(change_key(each));
    }
    return keys;
}

void add_changes(const Finding& finding, std::vector<Change>& out) {
    Change change{.code = finding.code, .cause = finding.cause, .severity = finding.severity};
    // A finding with subjects can have a detail about the whole cluster too.
    if (finding.subjects.empty() ||
        (!finding.details.empty() && finding.details.front().subject.empty())) {
        out.push_back(change);
    }
    for (const auto* subjects : {&finding.subjects, &finding.affected}) {
        change.is_affected = subjects == &finding.affected;
        for (const auto& subject : *subjects) {
            change.subject = subject;
            out.push_back(change);
        }
    }
}

Result<Finding> parse_earlier_finding(const boost::json::value& value) {
    namespace pointer = kube::pointer;
    Finding finding;
    finding.code = pointer::text(value, "/code");
    finding.cause = pointer::text(value, "/cause");
    if (finding.code.empty() || finding.cause.empty() ||
        !pointer::at(value, "/subjects").is_array()) {
        return fail(Errc::invalid, "a finding lacks its code, cause or subjects");
    }
    const auto code = parse_code(finding.code);
    finding.severity = code ? info_of(*code).severity : Severity::unknown;
    for (const auto& [path, out] :
         {std::pair{"/subjects", &finding.subjects}, std::pair{"/affected", &finding.affected}}) {
        for (const auto& each : pointer::items(value, path)) {
            if (!each.is_string()) {
                return fail(Errc::invalid, "a subject of a finding is not a string");
            }
            out->emplace_back(pointer::text(each, ""));
        }
    }
    if (pointer::at(value, "/details/0/subject") == "") {
        finding.details.emplace_back();
    }
    return finding;
}

/// Decides whether the absence of an earlier finding shows that it is resolved.
class Doubts {
public:
    Doubts(const Report& report, const std::vector<Change>& current,
           const std::set<ChangeKey>& earlier)
        : is_general_(report.hides_unknown) {
        for (const auto& each : current) {
            note(each, !earlier.contains(change_key(each)));
        }
        for (const auto& each : report.accepted) {
            note({.code = each.code,
                  .cause = each.cause,
                  .severity = each.severity,
                  .subject = each.subject},
                 !earlier.contains(change_key(each.code, each.cause, each.subject)));
        }
    }

    [[nodiscard]] bool covers(const Change& earlier) const {
        const auto found = hiding_.find(stable_subject(earlier.subject));
        return is_general_ || (found != hiding_.end() && found->second <= earlier.severity);
    }

private:
    /// A subject's problem is reported under the most harmful code that explains it.
    void note(const Change& current, bool is_new) {
        const bool is_unknown = current.severity == Severity::unknown;
        if (current.subject.empty()) {
            is_general_ = is_general_ || is_unknown;
        } else if (is_new || is_unknown || current.is_affected) {
            const auto severity = is_unknown ? Severity::error : current.severity;
            auto& worst = hiding_.emplace(stable_subject(current.subject), severity).first->second;
            worst = std::min(worst, severity);
        }
    }

    bool is_general_;
    std::map<std::string, Severity> hiding_;  ///< the worst earlier finding that may be hidden
};

/// False if nothing is left.
bool keep_new_subjects(Finding& finding, const std::set<ChangeKey>& added) {
    const auto is_old = [&finding, &added](const std::string& subject) {
        return !added.contains(change_key(finding.code, finding.cause, subject));
    };
    std::erase_if(finding.affected, is_old);
    if (std::ranges::all_of(finding.details, is_old, &Detail::subject)) {
        return !finding.affected.empty();  // A known problem affects further subjects.
    }
    std::erase_if(finding.subjects, is_old);
    std::erase_if(finding.details, [&is_old](const Detail& each) { return is_old(each.subject); });
    return true;
}

}  // namespace

Result<Baseline> parse_baseline(std::string_view text) {
    namespace pointer = kube::pointer;
    std::string converted;
    const auto read = cluster::read_manifests(cluster::as_utf8(text, converted));
    if (!read.faults.empty()) {
        return fail(Errc::invalid, read.faults.front().second);
    }
    if (read.documents.size() != 1) {
        return fail(Errc::invalid,
                    fmt::format("expected one report, found {} documents", read.documents.size()));
    }
    const auto& root = read.documents.front().second;
    if (!pointer::at(root, "/findings").is_array() || !pointer::has(root, "/platform") ||
        pointer::at(root, "/schema") != 1) {
        return fail(Errc::invalid,
                    "expected the output of 'scoutctl check -o json', of 0.8.0 or later");
    }
    Baseline baseline;
    baseline.topic =
        pointer::has(root, "/kubevirtUpgrade") ? Topic::kubevirt_upgrade : Topic::cluster;
    if (const auto time = pointer::text(root, "/time"); !time.empty()) {
        baseline.time = std::string{time};
    }
    for (const auto& each : pointer::items(root, "/findings")) {
        const auto finding = parse_earlier_finding(each);
        if (!finding) {
            return fail(finding.error());
        }
        add_changes(*finding, baseline.findings);
    }
    return baseline;
}

Comparison compare(const Baseline& baseline, const Report& report, const Evaluation& input,
                   const Options& options) {
    std::vector<Change> current;
    for (const auto& finding : report.findings) {
        add_changes(finding, current);
    }
    Comparison out{.since = baseline.time};
    const auto earlier = change_keys(baseline.findings);
    for (const auto& each : current) {
        // A risk to many VMs is one finding of the cluster. 0.8.0 named each VM.
        const auto same = earlier.lower_bound({each.code, each.cause, ""});
        const bool had_cause = same != earlier.end() && std::get<0>(*same) == each.code &&
                               std::get<1>(*same) == each.cause;
        if (earlier.contains(change_key(each)) || (each.subject.empty() && had_cause)) {
            ++out.unchanged;
        } else {
            out.added.push_back(each);
        }
    }
    auto present = change_keys(current);
    for (const auto& each : report.accepted) {
        present.insert(change_key(each.code, each.cause, each.subject));
    }
    const Doubts doubts(report, current, earlier);
    for (const auto& each : baseline.findings) {
        const auto code = parse_code(each.code);
        const bool is_selected =
            is_in_namespace(each.subject, input.ns) && code && options.selects(*code, each.cause);
        if (is_selected && !present.contains(change_key(each)) &&
            !present.contains(change_key(each.code, each.cause, ""))) {
            (doubts.covers(each) ? out.unconfirmed : out.resolved).push_back(each);
        }
    }
    return out;
}

Report new_findings(Report report, const Comparison& comparison, const Evaluation& input) {
    const auto added = change_keys(comparison.added);
    for (auto& finding : std::exchange(report.findings, {})) {
        const auto code = parse_code(finding.code);
        if (code && (is_missing_input(*code, finding.cause) || keep_new_subjects(finding, added))) {
            summarize(finding, *code, input);
            report.findings.push_back(std::move(finding));
        }
    }
    return report;
}

}  // namespace scout::check
