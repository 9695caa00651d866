// SPDX-License-Identifier: Apache-2.0
#include "cluster/source/read.h"

#include <utility>

#include "cluster/source/api_reader.h"
#include "cluster/source/dump_reader.h"

namespace scout::cluster {

Result<Dump> read_dump(const std::vector<std::filesystem::path>& paths,
                       const DumpProgress& progress, const DumpLimits& limits, Parts parts) {
    DumpReader reader(limits, {}, parts);
    if (auto read = reader.read(paths, progress); !read) {
        return fail(std::move(read.error()));
    }
    return reader.take();
}

Result<Dump> read_source(const DumpSource& source, Parts parts) {
    if (const auto* files = std::get_if<FileSource>(&source)) {
        return read_dump(files->paths, files->progress, {}, parts);
    }
    return read_api_server(std::get<ApiSource>(source), parts);
}

}  // namespace scout::cluster
