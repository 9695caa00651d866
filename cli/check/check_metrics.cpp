// SPDX-License-Identifier: Apache-2.0
#include "cli/check/check_metrics.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <prometheus/client_metric.h>
#include <prometheus/metric_family.h>
#include <prometheus/metric_type.h>
#include <prometheus/text_serializer.h>

#include "assess/codes.h"
#include "base/clock.h"
#include "base/utf8.h"
#include "check/accept_rules.h"
#include "check/check.h"
#include "check/evaluation.h"
#include "check/finding_keys.h"
#include "check/known_causes.h"
#include "check/report.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

using prometheus::MetricFamily;

constexpr std::size_t max_named_subjects = 20;
/// Longer than any kind, namespace and name that Kubernetes allows.
constexpr std::size_t max_subject_bytes = 400;

/// For each subject of one code, its causes.
using SubjectCauses = std::map<std::string, std::set<std::string>>;

MetricFamily gauge_family(std::string name, std::string help) {
    return {.name = std::move(name),
            .help = std::move(help),
            .type = prometheus::MetricType::Gauge,
            .metric = {}};
}

void add_sample(MetricFamily& family, std::vector<prometheus::ClientMetric::Label> labels,
                std::size_t value) {
    auto& metric = family.metric.emplace_back();
    metric.label = std::move(labels);
    metric.gauge.value = static_cast<double>(value);
}

std::string subject_label(std::string_view subject) {
    return valid_utf8(head_of(check::stable_subject(subject), max_subject_bytes));
}

/// A cause that the program does not define could come from an object, so it gets no series.
std::string cause_label(const std::string& cause) {
    static const auto known = check::known_causes();
    return std::ranges::count(known, cause) > 0 ? cause : "other";
}

SubjectCauses subjects_with_code(const check::Report& report, std::string_view code) {
    SubjectCauses subjects;
    for (const auto& finding : report.findings) {
        if (finding.code != code) {
            continue;
        }
        const auto cause = cause_label(finding.cause);
        for (const auto& subject : finding.subjects) {
            subjects[subject_label(subject)].insert(cause);
        }
        if (finding.subjects.empty()) {
            subjects[subject_label({})].insert(cause);
        }
    }
    return subjects;
}

/// Collects the series of the findings that are not accepted.
class FindingSeries {
public:
    void add(const assess::CodeInfo& info, const SubjectCauses& subjects) {
        const std::string code{info.name};
        add_sample(counts_, {{"code", code}, {"severity", std::string{to_string(info.severity)}}},
                   subjects.size());
        std::map<std::string, std::size_t> by_cause;
        std::size_t named = 0;
        for (const auto& [subject, causes] : subjects) {
            for (const auto& cause : causes) {
                ++by_cause[cause];
            }
            if (named < max_named_subjects) {
                ++named;
                add_sample(names_,
                           {{"code", code}, {"cause", *causes.begin()}, {"subject", subject}}, 1);
            }
        }
        for (const auto& [cause, count] : by_cause) {
            add_sample(causes_, {{"code", code}, {"cause", cause}}, count);
        }
        add_sample(omitted_, {{"code", code}}, subjects.size() - named);
    }

    [[nodiscard]] MetricFamilies families() const { return {counts_, causes_, names_, omitted_}; }

private:
    MetricFamily counts_ = gauge_family("virt_scout_check_subjects",
                                        "Subjects with a finding that is not accepted, by code.");
    MetricFamily causes_ =
        gauge_family("virt_scout_check_cause_subjects",
                     "Subjects with a finding that is not accepted, by code and cause.");
    MetricFamily names_ = gauge_family("virt_scout_check_subject_info",
                                       "Names the first subjects of each code, with one cause.");
    MetricFamily omitted_ =
        gauge_family("virt_scout_check_omitted_subjects",
                     "Subjects that virt_scout_check_subject_info does not name, by code.");
};

MetricFamily accepted_series(const check::Report& report) {
    auto family = gauge_family("virt_scout_check_accepted_subjects",
                               "Subjects with an accepted finding, by code.");
    std::map<std::string_view, std::set<std::string_view>> subjects;
    for (const auto& each : report.accepted) {
        subjects[each.code].insert(each.subject);
    }
    for (const auto& info : assess::code_infos) {
        add_sample(family, {{"code", std::string{info.name}}}, subjects[info.name].size());
    }
    return family;
}

MetricFamily unused_accept_series(const check::Report& report) {
    auto family = gauge_family("virt_scout_check_unused_accepts",
                               "Entries of accept files and annotations that accept nothing.");
    for (const std::string state : {"expired", "unmatched", "invalid"}) {
        const auto count =
            std::ranges::count(report.unused_accepts, state, &check::UnusedAccept::state);
        add_sample(family, {{"state", state}}, static_cast<std::size_t>(count));
    }
    return family;
}

}  // namespace

check::Options metrics_options(check::AcceptRules accept) {
    return {.with_details = false, .accept = std::move(accept), .lists_effects = true};
}

bool is_complete(const check::Report& report) {
    return std::ranges::count(report.findings, check::Severity::unknown,
                              &check::Finding::severity) == 0;
}

MetricFamilies finding_metrics(const check::Evaluation& input, const check::Report& report) {
    FindingSeries series;
    for (const auto& info : assess::code_infos) {
        series.add(info, subjects_with_code(report, info.name));
    }
    auto families = series.families();
    families.push_back(accepted_series(report));
    families.push_back(unused_accept_series(report));
    const auto restarting =
        std::ranges::count_if(input.assessment().subjects, &check::is_restarting);
    families.push_back(single_gauge(
        "virt_scout_check_restarting",
        "Nodes and components that are restarting, and are within the usual time for it.",
        static_cast<double>(restarting)));
    return families;
}

MetricFamily single_gauge(std::string name, std::string help, double value) {
    auto family = gauge_family(std::move(name), std::move(help));
    family.metric.emplace_back().gauge.value = value;
    return family;
}

MetricFamilies result_metrics(bool complete, WallTime time) {
    const auto seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch();
    return {single_gauge("virt_scout_check_complete",
                         "1 if everything could be checked. Otherwise findings may be missing.",
                         complete ? 1 : 0),
            single_gauge("virt_scout_check_timestamp_seconds",
                         "Unix time of the objects that were last checked, or 0.",
                         static_cast<double>(seconds.count()))};
}

std::string check_metrics_text(const check::Evaluation& input, const check::Report& report) {
    const prometheus::TextSerializer serializer;
    return serializer.Serialize(finding_metrics(input, report)) +
           serializer.Serialize(result_metrics(is_complete(report), input.now()));
}

}  // namespace scout::cli
