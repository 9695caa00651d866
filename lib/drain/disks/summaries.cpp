// SPDX-License-Identifier: Apache-2.0
#include "drain/disks/summaries.h"

#include <fmt/format.h>

namespace scout::drain::disks {
namespace {

std::string listed(const Record& record, Side side) {
    return fmt::format("{}", fmt::join(stored::claims_of(record, side), ", "));
}

Summary guest_summary(const View& view, const Record& record) {
    const bool runs = view.guest_side(record) != Side::unknown;
    return {.node = std::string{runs ? text(view.vmi, "/status/nodeName") : ""},
            .guest_ended = !view.is_alive() || !view.has_vmi_of(record),
            .stopped = is_stopped(view, record)};
}

}  // namespace

std::string phase_text(const std::string& vm, const Record& record) {
    switch (record.phase) {
        case Phase::holding:
            return fmt::format("{} has the run strategy Manual until its disks have moved", vm);
        case Phase::copying:
            return fmt::format("copying the disks of {} from {} to {}", vm,
                               listed(record, Side::old_claims), listed(record, Side::new_claims));
        case Phase::cancelling:
            return fmt::format("ending the copy of {}, because {}", vm, record.detail);
        case Phase::reverting:
            return fmt::format("{} names {} again", vm, listed(record, Side::old_claims));
        case Phase::finishing:
            return fmt::format("the data of {} is in {}", vm, listed(record, record.good));
        case Phase::undecided:
            return fmt::format("the disk move of {} is undecided", vm);
    }
    return {};
}

Summary open_summary(const std::string& vm, const View& view, const Record* record,
                     const Stop& stop) {
    auto out = record == nullptr || view.vm.is_null() ? Summary{} : guest_summary(view, *record);
    out.end = stop.end;
    out.reason = stop.reason;
    if (record == nullptr || stop.end == End::busy) {
        out.text = fmt::format("{}: {}", vm, stop.text);
    } else {
        out.text = fmt::format("the disk move of {} from {} (old) to {} (new) is {}: {}", vm,
                               listed(*record, Side::old_claims), listed(*record, Side::new_claims),
                               to_string(stop.end), stop.text);
    }
    return out;
}

Summary closed_summary(const std::string& vm, const View& view, const Record& record) {
    auto out = guest_summary(view, record);
    const bool moved = record.good == Side::new_claims;
    out.end = moved ? End::moved : End::reverted;
    out.reason = record.reason;
    out.text = fmt::format("{} {} {}, and {}", vm, moved ? "now uses" : "keeps",
                           listed(record, record.good),
                           out.node.empty() ? "does not run" : "runs on " + out.node);
    if (!record.detail.empty()) {
        const bool is_late = moved && (record.reason == "cancelled" || record.reason == "timeout");
        out.text += "; " + (is_late ? "it switched before the copy could be ended" : record.detail);
    }
    if (run_strategy_of(view.vm) != record.run_strategy) {
        out.text += fmt::format("; its run strategy is {}, and was {}", run_strategy_of(view.vm),
                                record.run_strategy);
    }
    for (const auto& disk : record.disks) {
        if (!view.has_made(record, disk)) {
            continue;
        }
        if (moved) {
            out.old_claims.push_back(disk.old_claim);
            const auto owners = items(view.claim(disk.old_claim), "/metadata/ownerReferences");
            if (!disk.old_template.empty() || !find_by(owners, "/kind", "DataVolume").is_null()) {
                out.data_volumes.push_back(disk.old_claim);
            }
        } else {
            (record.chosen ? out.old_claims : out.unused_claims).push_back(disk.new_claim);
        }
    }
    return out;
}

}  // namespace scout::drain::disks
