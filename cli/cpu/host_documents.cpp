// SPDX-License-Identifier: Apache-2.0
#include "cli/cpu/host_documents.h"

#include "cli/output/progress.h"

namespace scout::cli {

Result<HostDocuments> read_host_documents(Session& session, const std::vector<std::string>& paths) {
    const auto map = session.map();
    if (!map) {
        return fail(map.error());
    }
    const auto documents = expand_documents(paths);
    if (!documents) {
        return fail(documents.error());
    }
    const Progress progress("reading documents", session.progress());
    return HostDocuments{.hosts = load_hosts(*documents, *map), .map = *map};
}

}  // namespace scout::cli
