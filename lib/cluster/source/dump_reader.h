// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/source/dump.h"
#include "cluster/source/dump_builder.h"
#include "cluster/source/dump_walk.h"

namespace scout::cluster {

/// Takes the objects of a dump. Blocking.
class DumpReader {
public:
    /// Is shown the text of each object, of whatever kind; `group` as DumpWalk::Decode has it.
    using Onlooker =
        std::function<Status(std::string_view text, std::string_view group, std::string_view kind)>;

    explicit DumpReader(const DumpLimits& limits, Onlooker onlooker = {},
                        Parts parts = object_parts);

    [[nodiscard]] Status read(const std::vector<std::filesystem::path>& paths,
                              const DumpProgress& progress) {
        return walk_.read(paths, progress);
    }
    /// Objects and lists that come from elsewhere.
    void read_json(const std::string& place, std::string text) { walk_.read_json(place, text); }
    [[nodiscard]] const Collection& collection() const noexcept { return walk_.collection(); }
    [[nodiscard]] Dump take();

private:
    [[nodiscard]] Result<bool> decode(kube::JsonObject& object, std::string_view group,
                                      std::string_view kind);

    /// A dump of `collect` from which objects were removed no longer has whole lists.
    void check_counts(Dump& dump) const;

    std::map<const KindObjects*, std::int64_t> counts_;
    DumpBuilder builder_;
    DumpWalk walk_;
    std::string aggregator_status_;
};

}  // namespace scout::cluster
