// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cluster/source/dump.h"
#include "cluster/source/dump_reader.h"
#include "doctor/distribution.h"
#include "doctor/object.h"
#include "fleet/status.h"

namespace scout::doctor {

// Names from daemonset/.
inline constexpr const char* agent_name = "virt-scout-agent";
inline constexpr const char* aggregator_name = "virt-scout-aggregator";
inline constexpr const char* exporter_name = "virt-scout-exporter";
inline constexpr const char* ca_name = "virt-scout-ca";
inline constexpr const char* api_service_name = "v1alpha1.query.virt-scout.io";
inline constexpr const char* default_namespace = "virt-scout";

template <class Value>
using ByName = std::map<std::string, Value, std::less<>>;

/// What the checks know about a cluster.
struct Input {
    cluster::Dump dump;
    /// virt-scout's own objects by kind, then by "NAMESPACE/NAME".
    ByName<ByName<Object>> own;
    cluster::KindNames listed;     ///< kinds that were read, even if they have no objects
    ByName<std::string> failures;  ///< by kind: why it could not be read
    Distribution distribution = Distribution::other;
    ByName<NodeSystem> systems;  ///< by node
    WallTime heartbeat;          ///< the latest one of a kubelet
    Result<fleet::AggregatorStatus> status =
        fail(Errc::not_found, "the dump has no response to the aggregator's status query");
    bool live = false;
    bool collected = false;   ///< by `scoutctl collect`, which omits many fields
    std::string ns;           ///< from -n; only this namespace is searched for the installation
    std::string helm_access;  ///< " --kube-context NAME" and the like, quoted for a shell

    /// Why an object of this kind may exist although it is not here. Nothing: all were read.
    [[nodiscard]] std::optional<std::string> why_unread(std::string_view kind) const;
    [[nodiscard]] std::vector<const Object*> all(std::string_view kind) const;
    [[nodiscard]] const Object* find(std::string_view kind, std::string_view name,
                                     std::string_view in_namespace = {}) const;
};

/// The value of the label app.kubernetes.io/name.
[[nodiscard]] std::string app_of(const Object& object);

/// The HyperConverged operator gives its KubeVirt object this name, and reverts changes to it.
[[nodiscard]] inline bool is_hyperconverged(std::string_view kubevirt_name) {
    return kubevirt_name.ends_with("kubevirt-hyperconverged");
}

/// Builds the input from dump files, or from the API server's responses. Blocking.
class InputReader {
public:
    InputReader();
    ~InputReader() = default;
    InputReader(const InputReader&) = delete;
    InputReader& operator=(const InputReader&) = delete;
    InputReader(InputReader&&) = delete;
    InputReader& operator=(InputReader&&) = delete;

    /// Errors: those of cluster::read_dump().
    [[nodiscard]] Status read_files(const std::vector<std::filesystem::path>& paths,
                                    const cluster::DumpProgress& progress);
    /// One page of a LIST response.
    void add_list(const std::string& kind, std::string json);
    /// The API server does not serve this kind, so it has no objects.
    void add_unserved(const std::string& kind) { input_.listed.insert(kind); }
    void add_failure(const std::string& kind, std::string why);
    /// Whether HyperConverged manages a KubeVirt object that was read so far.
    [[nodiscard]] bool has_hyperconverged() const;
    [[nodiscard]] Input take();

private:
    [[nodiscard]] Status see(std::string_view json, std::string_view kind);
    void keep(std::string_view kind, Object object);

    Input input_;
    cluster::DumpReader reader_;
};

}  // namespace scout::doctor
