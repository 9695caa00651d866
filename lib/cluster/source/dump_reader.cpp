// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/dump_reader.h"

#include <algorithm>
#include <utility>

#include "cluster/source/collection.h"
#include "cluster/source/kinds.h"
#include "kube/json/json.h"

namespace scout::cluster {
namespace {

ListScope scope_of_networks(const DumpWalk& walk, const Collection& collection) {
    const auto collected = std::ranges::find(collection.kinds, network_kind, &CollectedKind::kind);
    return collected == collection.kinds.end() ? walk.coverage().network_scope(walk.files() == 1)
                                               : ListScope{.is_cluster = collected->error.empty()};
}

}  // namespace

DumpReader::DumpReader(const DumpLimits& limits, Onlooker onlooker, Parts parts)
    : builder_(parts),
      walk_(limits,
            [this, onlooker = std::move(onlooker)](kube::JsonObject& object, std::string_view group,
                                                   std::string_view kind) -> Result<bool> {
                if (onlooker) {
                    const auto text = object.raw();
                    const auto seen = text ? onlooker(*text, group, kind) : fail(text.error());
                    if (auto again = seen ? object.rewind() : seen; !again) {
                        return fail(std::move(again.error()));
                    }
                }
                return decode(object, group, kind);
            }) {}

void DumpReader::check_counts(Dump& dump) const {
    for (const auto& each : collection().kinds) {
        const auto* objects = builder_.find({}, each.kind);
        const auto read = counts_.find(objects);
        // Events expire, so their absence proves nothing anyway.
        if (objects != nullptr && each.kind != "Event" && each.error.empty() &&
            kube::display_name(objects->kind().resource) == each.resource &&
            (read == counts_.end() ? 0 : read->second) < each.objects) {
            dump.kinds.erase(std::string{collection_kind});
            dump.left_out.push_back({.place = each.resource,
                                     .reason = "the dump has fewer objects than were collected",
                                     .kind = each.kind,
                                     .loss = Loss::none});
        }
    }
}

Dump DumpReader::take() {
    for (auto& each : collection().losses()) {
        const auto* objects = builder_.find({}, each.kind);
        if (objects != nullptr && !objects->is_optional()) {
            walk_.leave_out(std::move(each));
        }
    }
    Dump dump{.objects = {},
              .left_out = walk_.take_left_out(),
              .files = walk_.files(),
              .moment = {},
              .other_kinds = walk_.other_kinds(),
              .kinds = walk_.kinds(),
              .aggregator_status = std::move(aggregator_status_)};
    check_counts(dump);
    const bool lists_vmis = dump.kinds.contains("VirtualMachineInstance") || has_whole_lists(dump);
    dump.partial_pods = walk_.coverage().has_partial_pods() ||
                        (!lists_vmis && walk_.coverage().may_lack_launchers());
    builder_.move_to(
        dump, scope_of_networks(walk_, dump.kinds.contains(collection_kind) || dump.files == 0
                                           ? collection()
                                           : Collection{}));
    dump.moment = std::max(dump.moment, collection().time);
    dump.latest = std::max(dump.latest, collection().time);
    dump.objects.moment = dump.moment;
    dump.objects.all_pods = has_all_pods(dump);
    return dump;
}

Result<bool> DumpReader::decode(kube::JsonObject& object, std::string_view group,
                                std::string_view kind) {
    if (kind == "AggregatorStatus") {
        const auto text = object.raw();
        if (!text) {
            return fail(text.error());
        }
        aggregator_status_ = *text;
        return false;  // It is not one of the cluster's objects.
    }
    auto* objects = builder_.find(group, kind);
    if (objects == nullptr) {
        return false;
    }
    ++counts_[objects];
    return objects->add(object).map([] { return true; });
}

}  // namespace scout::cluster
