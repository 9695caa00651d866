// SPDX-License-Identifier: Apache-2.0
// For question_numbers.py: times the reading of a dump, and then `where` for its only VM.
#include <iostream>

#include <fmt/format.h>

#include "bench/report.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/scheduler/scheduling_objects.h"
#include "cluster/source/dump.h"

// NOLINTNEXTLINE(bugprone-exception-escape): an exception should end the benchmark
int main(int argc, char** argv) {
    using namespace scout;
    constexpr int runs = 5;
    if (argc != 2) {
        std::cerr << "usage: where_timer DUMP\n";
        return 2;
    }
    Result<cluster::Dump> dump;
    const double reading = bench::cpu_seconds(
        [&dump, argv] { dump = cluster::read_dump({argv[1]}, {}, {}, cluster::placement_parts); });
    if (!dump || dump->objects.vmis.size() != 1) {
        std::cerr << (dump ? "the dump must have one VMI" : dump.error().message) << '\n';
        return 1;
    }
    const auto& objects = dump->objects;
    migration::Placement placement;
    const double placing = bench::best_cpu_seconds(runs, [&objects, &placement] {
        placement = cluster::place_vmi(objects, objects.vmis.front(), nullptr);
    });
    if (placement.nodes.size() + 1 != objects.nodes.size()) {
        std::cerr << "the result lacks some of the other nodes\n";
        return 1;
    }
    bench::row(fmt::format("where a VM can go, {} nodes, {} pods", objects.nodes.size(),
                           objects.scheduling->pods.size()),
               bench::duration(placing), "reading the dump: " + bench::duration(reading),
               fmt::format("{:.2f}", placing / reading), "<= 1", placing <= reading);
}
