// SPDX-License-Identifier: Apache-2.0
#include "drain/disks/view_reader.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "drain/lookup.h"

namespace scout::drain::disks {

ViewReader::ViewReader(std::string_view vm)
    : ns_(split_name(vm).first), name_(split_name(vm).second) {}

std::optional<op::ReadObjects> ViewReader::next(const Record* record) const {
    std::vector<op::ReadObjects> reads{
        {.kind = "VirtualMachine", .ns = ns_, .name = name_},
        {.kind = "VirtualMachineInstanceMigration",
         .ns = ns_,
         .label_selector = "kubevirt.io/vmi-name=" + name_},
        {.kind = "VirtualMachineInstance", .ns = ns_, .name = name_}};
    if (const auto uid = text(view_.vmi, "/metadata/uid"); !uid.empty()) {
        reads.push_back({.kind = "Pod",
                         .ns = ns_,
                         .label_selector = fmt::format("kubevirt.io/created-by={}", uid)});
    }
    if (record != nullptr) {
        const bool has_ended = !view_.is_alive() || !view_.has_vmi_of(*record);
        if (has_ended || record->phase == Phase::holding || record->phase == Phase::finishing ||
            annotation(view_.vm, stored::record_annotation).empty()) {
            for (const auto& disk : record->disks) {
                reads.push_back(
                    {.kind = "PersistentVolumeClaim", .ns = ns_, .name = disk.old_claim});
                reads.push_back(
                    {.kind = "PersistentVolumeClaim", .ns = ns_, .name = disk.new_claim});
            }
        }
        if (has_ended) {
            reads.push_back({.kind = "Event",
                             .ns = ns_,
                             .field_selector = "involvedObject.uid=" + record->vmi_uid});
        }
    }
    return reads_ < reads.size() ? std::optional{std::move(reads[reads_])} : std::nullopt;
}

void ViewReader::take(const op::ReadObjects& read, const json::array& objects,
                      const Record* record) {
    ++reads_;
    for (const auto& each : objects) {
        if (read.kind == "VirtualMachine") {
            view_.vm = each;
        } else if (read.kind == "VirtualMachineInstance") {
            view_.vmi = each;
        } else if (read.kind == "PersistentVolumeClaim") {
            view_.claims.push_back(each);
        } else if (read.kind == "Pod" && text(each, "/metadata/labels/kubevirt.io~1created-by") ==
                                             text(view_.vmi, "/metadata/uid")) {
            view_.pods.push_back(each);
        } else if (record != nullptr && read.kind == "Event" &&
                   text(each, "/involvedObject/uid") == record->vmi_uid) {
            view_.events.push_back(each);
        } else if (text(each, "/spec/vmiName") == name_ && !is_final(each)) {
            view_.migrations.push_back(each);
        }
    }
}

void ViewReader::restart() {
    reads_ = 0;
    view_ = {};
}

}  // namespace scout::drain::disks
