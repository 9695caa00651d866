// SPDX-License-Identifier: Apache-2.0
#include "cli/output/render_gaps.h"

#include <algorithm>
#include <utility>

#include <boost/json/array.hpp>

#include "cli/output/json_parts.h"
#include "cli/output/render_json.h"
#include "cli/output/text.h"
#include "rehearsal/plan/drain_plan.h"

namespace scout::cli {
namespace {

constexpr const char* incomplete_input = "the input is incomplete";

const char* cause_code(cluster::Loss cause) {
    if (cause == cluster::Loss::unknown_group) {
        return "unknown-group";
    }
    return cause == cluster::Loss::missing ? "missing" : "unreadable";
}

}  // namespace

IncompleteForm incomplete_form(const ProtectionListing& answer) {
    return {.instead = answer.vms.empty() ? "unknown which VMs run" : "", .entry = {}};
}

IncompleteForm incomplete_form(const GuestsAnswer& answer) {
    return {.instead = answer.guests.empty() ? "unknown which VMs run" : "", .entry = {}};
}

IncompleteForm incomplete_form(const rehearsal::DrainPlan& answer) {
    return {.instead = answer.steps.empty() ? "unknown which VMs run on " + answer.node : "",
            .entry = {}};
}

void add_gaps(boost::json::value& answer, const Gaps& gaps, IncompleteForm form) {
    boost::json::array missing;
    for (const auto& gap : gaps) {
        missing.push_back(boost::json::object{{"kind", json_text_or_null(gap.kind)},
                                              {"cause", cause_code(gap.cause)},
                                              {"text", json_text(shortened(gap.text))}});
    }
    if (auto* list = answer.if_array()) {
        form.entry["missing"] = std::move(missing);
        list->push_back(std::move(form.entry));
        return;
    }
    auto& object = answer.as_object();
    if (!form.instead.empty() && object.contains("summary")) {
        object["summary"] = json_text(form.instead);
    }
    if (auto* uncertain = object.if_contains("uncertain");
        uncertain != nullptr && uncertain->is_bool()) {
        *uncertain = true;
    }
    object["missing"] = std::move(missing);
}

std::string gap_lines(const Gaps& gaps, const TableStyle& style) {
    std::string lines;
    for (const auto& gap : gaps) {
        if (&*std::ranges::find(gaps, gap.text, &cluster::Gap::text) == &gap) {
            lines += paint("incomplete: ", Tone::doubtful, style.colour) + shown(gap.text) + "\n";
        }
    }
    if (std::ranges::count(gaps, cluster::Loss::missing, &cluster::Gap::cause) > 0) {
        lines += "to make a complete dump: scoutctl collect -o FILE\n";
    }
    return lines;
}

}  // namespace scout::cli
