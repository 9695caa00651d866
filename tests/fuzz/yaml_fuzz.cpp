// SPDX-License-Identifier: Apache-2.0
// YAML and manifests. Whatever the block parser accepts, libyaml must read in the same way.
#include <cstddef>
#include <cstdint>
#include <string>

#include "check/accept_rules.h"
#include "check/comparison.h"
#include "cluster/manifest/block_yaml.h"
#include "cluster/manifest/manifests.h"
#include "cluster/policy/policy_manifest.h"
#include "tests/cluster/manifest/yaml_documents.h"
#include "tests/fuzz/expect.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace scout;
    const std::string text(reinterpret_cast<const char*>(data), size);
    cluster::yaml_test::Documents fast;
    if (cluster::parse_block_yaml(text, fast.sink())) {
        cluster::yaml_test::Documents reference;
        fuzz::expect(parse_yaml_events(text, 1, reference.sink()).has_value());
        fuzz::expect(fast.complete == reference.complete);
    }
    const auto manifests =
        cluster::read_manifests(text, {.alias_bytes = 100'000, .mentioning = {}});
    for (const auto& [line, reason] : manifests.faults) {
        fuzz::expect(!reason.empty());
    }
    for (const auto role : {cluster::ManifestRole::object, cluster::ManifestRole::patch}) {
        static_cast<void>(cluster::read_policy_manifests("policies.yaml", text, role));
    }
    static_cast<void>(check::parse_accept_file(text, "accept.yaml", {}));
    static_cast<void>(check::parse_baseline(text));
    return 0;
}
