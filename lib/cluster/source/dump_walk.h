// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cluster/source/bundle_coverage.h"
#include "cluster/source/collection.h"
#include "cluster/source/distributions.h"
#include "cluster/source/dump.h"
#include "kube/json/padded_text.h"
#include "kube/json/shared_text.h"

namespace scout::kube {
class JsonObject;
class JsonReader;
struct ListDocument;
}  // namespace scout::kube

namespace scout::cluster {

struct DumpFile;

/// Finds the objects in the files of a dump, one file after the other, and keeps account of what
/// cannot be used. What an object means is its owner's business. Blocking.
class DumpWalk {
public:
    /// Takes one object; `group` is empty for the core group and for entries of typed lists, which
    /// do not say theirs. False: nobody asks about its kind.
    using Decode = std::function<Result<bool>(kube::JsonObject&, std::string_view group,
                                              std::string_view kind)>;

    DumpWalk(const DumpLimits& limits, Decode decode);
    ~DumpWalk();
    DumpWalk(const DumpWalk&) = delete;
    DumpWalk& operator=(const DumpWalk&) = delete;
    DumpWalk(DumpWalk&&) = delete;
    DumpWalk& operator=(DumpWalk&&) = delete;

    /// All files behind these paths. Errors: those of read_dump_files().
    [[nodiscard]] Status read(const std::vector<std::filesystem::path>& paths,
                              const DumpProgress& progress);
    /// Values one behind the other; the text may be moved to a larger place.
    void read_json(const std::string& place, std::string& text);
    void leave_out(const std::string& place, std::string reason);
    void leave_out(LeftOut left_out);

    [[nodiscard]] const KindNames& kinds() const noexcept { return kinds_; }
    /// Empty unless `scoutctl collect` wrote one of the files.
    [[nodiscard]] const Collection& collection() const noexcept { return collection_; }
    [[nodiscard]] const BundleCoverage& coverage() const { return bundle_; }
    /// Files that were read so far, also in vain.
    [[nodiscard]] std::size_t files() const noexcept { return files_; }
    [[nodiscard]] std::size_t other_kinds() const noexcept { return other_kinds_; }
    [[nodiscard]] std::vector<LeftOut> take_left_out();

private:
    void read_file(const DumpFile& file);
    /// JSON or YAML that begins at this line of the file.
    void read_text(const DumpFile& file, kube::PaddedText text, std::size_t line);
    void read_yaml_text(const DumpFile& file, std::string_view text, std::size_t line);
    void read_values(const std::string& place, kube::PaddedText text);
    /// `kind`: of an entry of a typed list, which need not say it again.
    void read_object(const std::string& place, kube::PaddedText text, std::string_view kind);
    void read_list(const std::string& place, const Result<kube::ListDocument>& list,
                   std::string_view kind);
    void leave_out_kindless(const std::string& place, std::string_view text,
                            std::string_view api_version, std::string_view name);
    /// Whether the text, which cannot be read, may be something other than Kubernetes objects.
    [[nodiscard]] bool is_foreign(std::string_view text) const;

    void read_item(const std::string& place, kube::PaddedText text, std::string_view group,
                   std::string_view kind);
    void keep_hyperconverged(const std::string& place, kube::PaddedText text);
    /// Reads the KubeVirt object that stands for a HyperConverged one, if the dump has no other.
    void read_hyperconverged();

    void keep_collection(const std::string& place);
    /// Marks the collected kinds from which objects were removed afterwards.
    void check_collection();

    DumpLimits limits_;
    Decode decode_;
    kube::TextPool texts_;
    std::unique_ptr<kube::JsonReader> reader_;
    std::vector<LeftOut> left_out_;
    KindNames kinds_;
    Collection collection_;
    std::map<std::string, std::int64_t, std::less<>> counts_;  ///< objects of each kind
    BundleCoverage bundle_;
    std::optional<std::pair<std::string, DerivedKubeVirt>> hyperconverged_;  ///< with its place
    std::size_t files_ = 0;
    std::size_t other_kinds_ = 0;
    std::size_t not_kept_ = 0;  ///< of what was left out
    unsigned lists_ = 0;        ///< that are being read, one in the other

    bool reads_pages_ = false;  ///< the caller of read_json() requests the next page itself

    // Of the file that is being read.
    bool may_be_foreign_ = false;   ///< it was found in a tree, which has other files too
    std::size_t items_before_ = 0;  ///< of the outermost list, already read
    std::function<void(std::size_t)> advance_;  ///< reports further bytes of JSON; may be empty
};

}  // namespace scout::cluster
