// SPDX-License-Identifier: Apache-2.0
#include "cli/backend/labelled_objects.h"

#include <utility>

#include "cluster/source/decoded_objects.h"
#include "cluster/source/dump_walk.h"
#include "kube/client/decode_text.h"

namespace scout::cli {

Result<LabelledObjects> list_labelled(ApiServer& server, const kube::Resource& resource,
                                      const std::string& ns, std::chrono::milliseconds timeout) {
    auto body = server.get_once(
        kube::collection_path(resource, ns), timeout,
        "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json");
    if (!body) {
        return fail(std::move(body.error().error));
    }
    LabelledObjects objects;
    const auto take = [&objects](Result<kube::LabelledObject> object) -> Status {
        if (!object) {
            return fail(std::move(object.error()));
        }
        objects.push_back(std::move(*object));
        return {};
    };
    if (auto read = kube::decode_items(*body, &kube::decode_labelled, take); !read) {
        return fail(std::move(read.error()));
    }
    return objects;
}

Result<LabelledObjects> read_labelled(const std::vector<std::string>& paths,
                                      const kube::Resource& resource,
                                      const cluster::DumpLimits& limits) {
    LabelledObjects labelled;
    cluster::DumpDraft draft;
    cluster::DecodedAs<kube::LabelledObject> objects(
        {.decode = &kube::decode_labelled,
         .target = [&labelled](cluster::DumpDraft& /*draft*/) -> LabelledObjects& {
             return labelled;
         }});
    cluster::DumpWalk walk(
        limits,
        [&draft, &objects, &resource](kube::JsonObject& object, std::string_view group,
                                      std::string_view kind) -> Result<bool> {
            if (kind != resource.kind || (!group.empty() && group != resource.group)) {
                return false;
            }
            return objects.add(object, draft).map([] { return true; });
        });
    if (auto read = walk.read({paths.begin(), paths.end()}, {}); !read) {
        return fail(std::move(read.error()));
    }
    objects.move_to(draft);
    return labelled;
}

}  // namespace scout::cli
