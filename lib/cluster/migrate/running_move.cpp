// SPDX-License-Identifier: Apache-2.0
#include "cluster/migrate/running_move.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <system_error>
#include <utility>

#include "base/text/percent.h"
#include "cluster/model/query_api.h"
#include "kube/json/json.h"
#include "kube/json/padded_text.h"

namespace scout::cluster {
namespace {

using kube::Field;
using kube::Nested;

constexpr std::size_t most_bytes = std::size_t{64} << 10U;
constexpr std::size_t longest_why = 1024;

/// protobuf writes numbers of 64 bits as texts.
std::optional<std::uint64_t> number(const std::string& text) {
    std::uint64_t value = 0;
    const auto* const end = text.data() + text.size();
    const auto [last, wrong] = std::from_chars(text.data(), end, value);
    return wrong == std::errc{} && last == end ? std::optional{value} : std::nullopt;
}

}  // namespace

std::string running_move_path(const std::string& space, const std::string& vmi) {
    return std::string{query_api} + "/namespaces/" + percent_encode(space) +
           "/virtualmachineinstances/" + percent_encode(vmi) + "/migration";
}

Result<RunningMove> read_running_move(std::string json) {
    if (json.size() > most_bytes) {
        return fail(Errc::invalid, "expected at most " + std::to_string(most_bytes) +
                                       " bytes, found " + std::to_string(json.size()));
    }
    kube::TextPool texts;
    kube::JsonReader reader{texts};
    auto object = reader.parse(kube::PaddedText::of(json));
    if (!object) {
        return fail(std::move(object.error()));
    }
    migration::MoveJob job;
    std::string total;
    std::string remaining;
    std::string copied;
    std::string written;
    std::string disk_copied;
    std::string disk_total;
    std::string age;
    RunningMove out;
    auto read = object->read(
        Nested{"job", Field{"vmiUid", job.vmi_uid}, Field{"migrationUid", job.move_uid},
               Field{"sourceStopped", job.source_stopped}, Field{"totalBytes", total},
               Field{"remainingBytes", remaining}, Field{"copiedBytesPerSecond", copied},
               Field{"dirtiedBytesPerSecond", written}, Field{"diskCopiedBytes", disk_copied},
               Field{"diskTotalBytes", disk_total}},
        Field{"vmi", out.vmi}, Field{"ageMs", age}, Field{"why", out.why});
    if (!read) {
        return fail(std::move(read.error()));
    }
    if (!job.vmi_uid.empty()) {
        job.total = number(total);
        job.remaining = number(remaining);
        job.copy_rate = number(copied);
        job.dirty_rate = number(written);
        if (const auto size = number(disk_total).value_or(0); size > 0) {
            job.disks = migration::DiskProgress{
                .copied = std::min(number(disk_copied).value_or(0), size), .total = size};
        }
        out.job = std::move(job);
    }
    constexpr std::uint64_t longest_age = 3'600'000;
    const auto ms = std::min(number(age).value_or(0), longest_age);
    out.age = std::chrono::milliseconds{static_cast<std::int64_t>(ms)};
    out.why.resize(std::min(out.why.size(), longest_why));
    return out;
}

}  // namespace scout::cluster
