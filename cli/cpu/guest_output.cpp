// SPDX-License-Identifier: Apache-2.0
#include "cli/cpu/guest_output.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/text/byte_text.h"
#include "cli/describe/vm_list.h"
#include "cli/listing/listing.h"
#include "cli/output/json_parts.h"
#include "cli/output/render_json.h"
#include "cli/output/render_table.h"
#include "cli/output/text.h"

namespace scout::cli {
namespace {

namespace json = boost::json;

std::string since_text(std::int64_t unix_ms) {
    return unix_ms <= 0 ? std::string{} : rfc3339(WallTime{std::chrono::milliseconds{unix_ms}});
}

std::string_view mode_text(migration::CpuMode mode) {
    switch (mode) {
        case migration::CpuMode::custom:
            return "custom";
        case migration::CpuMode::host_model:
            return "host-model";
        case migration::CpuMode::host_passthrough:
            return "host-passthrough";
        case migration::CpuMode::unstated:
            return {};
    }
    return {};
}

json::object json_guest_cpu(const migration::GuestCpu& cpu) {
    json::object object;
    object["mode"] = json_text_or_null(mode_text(cpu.mode));
    object["arch"] = json_text_or_null(cpu.arch);
    object["domain"] = json_text_or_null(cpu.virt_type);
    object["vendor"] = json_text_or_null(cpu.vendor);
    object["model"] = json_text_or_null(cpu.model);
    object["require"] = json_list(cpu.require);
    object["disable"] = json_list(cpu.disable);
    object["machine"] = json_text_or_null(cpu.machine);
    object["tscHz"] = cpu.tsc_hz ? json::value(*cpu.tsc_hz) : json::value(nullptr);
    object["vcpus"] = cpu.vcpus == 0 ? json::value(nullptr) : json::value(cpu.vcpus);
    object["ties"] = json_list_or_null(cpu.ties);
    return object;
}

/// The keys that an event and a listed guest share.
void add_guest(json::object& object, const GuestLine& guest) {
    object["uuid"] = json_text_or_null(guest.uuid);
    object["name"] = json_text(guest.name);
    object["state"] = json_text(guest.state);
    object["since"] = json_text_or_null(since_text(guest.since_unix_ms));
    object["foundBy"] = json_text_or_null(guest.found_by);
    object["node"] = json_text(guest.node);
}

std::vector<Cell> guest_row(const GuestLine& guest, bool wide) {
    constexpr std::uint64_t kib = 1024;
    std::vector<Cell> row{{.text = guest.name},
                          {.text = guest.node},
                          {.text = guest.state},
                          {.text = since_text(guest.since_unix_ms)}};
    if (wide) {
        row.insert(row.end(),
                   {{.text = guest.uuid},
                    {.text = guest.found_by},
                    {.text = guest.memory_kib == 0 ? "" : byte_text(guest.memory_kib * kib)},
                    {.text = guest.cpu.machine},
                    // Without an agent's report, the model is that of the VMI's spec.
                    guest.cpu_error.empty() || guest.uuid.empty()
                        ? Cell{.text = guest.cpu.model}
                        : Cell{.text = "unknown: " + guest.cpu_error, .tone = Tone::doubtful}});
    }
    return row;
}

}  // namespace

json::array json_guests(const std::vector<GuestLine>& guests) {
    json::array list;
    list.reserve(guests.size());
    for (const auto& guest : guests) {
        json::object object;
        add_guest(object, guest);
        object["memoryKib"] =
            guest.memory_kib == 0 ? json::value(nullptr) : json::value(guest.memory_kib);
        object["cpu"] = json_guest_cpu(guest.cpu);
        object["cpuError"] = json_text_or_null(shortened(guest.cpu_error));
        list.push_back(std::move(object));
    }
    return list;
}

std::string guest_rows(const std::vector<GuestLine>& guests, const TableStyle& style,
                       const check::Evaluation* overview) {
    std::vector<std::string> headers{"NAME",     "NODE",   "STATE",   "SINCE", "UUID",
                                     "FOUND-BY", "MEMORY", "MACHINE", "CPU"};
    std::vector<std::vector<Cell>> rows;
    rows.reserve(guests.size());
    for (const auto& guest : guests) {
        auto& row = rows.emplace_back(guest_row(guest, style.wide));
        if (overview != nullptr) {
            row.resize(headers.size());
            std::ranges::move(health_cells(*overview, guest.name), std::back_inserter(row));
        }
    }
    std::ranges::move(health_headers(), std::back_inserter(headers));
    return compact_table(std::move(headers), std::move(rows), 3).text(style);
}

json::value to_json(const GuestEvent& event) {
    auto object = json_answer();
    object["event"] = json_text(event.event);
    add_guest(object, event.guest);
    return object;
}

std::string to_table(const GuestEvent& event, const TableStyle& style) {
    const auto& guest = event.guest;
    auto line = fmt::format("{:7}  {}  {} on {}", event.event,
                            paint(shown(guest.name), Tone::strong, style.colour),
                            shown(guest.state), shown(guest.node));
    if (const auto since = since_text(guest.since_unix_ms); !since.empty()) {
        line += " since " + since;
    }
    return guest.found_by.empty() ? line
                                  : fmt::format("{} (found by {})", line, shown(guest.found_by));
}

}  // namespace scout::cli
