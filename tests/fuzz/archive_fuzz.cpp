// SPDX-License-Identifier: Apache-2.0
// Compressed and nested dump archives: each file is read within the limits, or has an error.
#include <cstddef>
#include <cstdint>

#include "cluster/source/dump_files.h"
#include "tests/fuzz/expect.h"
#include "tests/fuzz/memory_file.h"

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace scout;
    const fuzz::MemoryFile file{{reinterpret_cast<const char*>(data), size}};
    // Small enough for the fuzzer to exceed.
    constexpr cluster::DumpLimits limits{
        .file_bytes = 100'000, .files = 20, .archive_bytes = 1'000'000, .archive_entries = 50};
    std::size_t files = 0;
    const auto count = [&files](const cluster::DumpFile& each) {
        ++files;
        fuzz::expect(!each.place.empty());
        fuzz::expect_value_or_message(each.text);
    };
    fuzz::expect_value_or_message(cluster::read_dump_files({file.path()}, limits, {}, count));
    // Each entry is visited at most once, and once more if it is a damaged archive.
    fuzz::expect(files <= 2 * (limits.archive_entries + 1));
    return 0;
}
