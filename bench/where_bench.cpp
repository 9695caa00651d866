// SPDX-License-Identifier: Apache-2.0
// Where VMs of a large cluster can go: one as an aggregator answers it once the objects are
// gathered, and as scoutctl shows that; and all of them.
#include <memory>
#include <string>
#include <utility>

#include "aggregator/query/placement_queries.h"
#include "aggregator/query/query_paths.h"
#include "bench/fleet.h"
#include "bench/fleet_objects.h"
#include "bench/report.h"
#include "cli/placement/where_table.h"
#include "cluster/placement/vm_placement.h"
#include "cluster/placement/vm_reach.h"
#include "wire/messages/convert.h"
#include "wire/messages/json.h"

namespace {

using namespace scout;
using bench::duration;

constexpr int runs = 7;
constexpr std::int64_t gibi = std::int64_t{1} << 30;

struct Size {
    std::size_t nodes = 0;
    std::size_t classes = 0;
    std::size_t vms = 0;
    std::size_t other_pods = 0;  ///< on each node; 0: neither they are known nor what nodes have
};

kube::SharedText text(std::string_view value) {
    return kube::SharedText{value};
}

std::string times(double ours, double peer) {
    return std::to_string(ours / peer).substr(0, 4) + " x";
}

void add_vm(std::size_t number, cluster::Objects& objects, cluster::SchedulingObjects& told) {
    const auto name = "vm-" + std::to_string(number);
    const auto& node = objects.nodes[number % objects.nodes.size()].meta.name;
    const kube::ObjectMeta meta{.space = text("shop"), .name = name, .uid = name, .version = "1"};
    objects.vmis.push_back({.meta = meta,
                            .phase = text("Running"),
                            .node = text(node),
                            .architecture = text("amd64"),
                            .cpu_model = text("host-model")});
    auto& launcher = objects.launchers.emplace_back();
    launcher.meta = meta;
    launcher.node = text(node);
    launcher.phase = text("Running");
    launcher.vmi_name = launcher.vmi_uid = name;
    told.wishes.push_back(
        {.meta = meta, .pod = {.tolerations = {{.key = "dedicated", .op = "Exists"}}}});
    auto& pod = told.pods.emplace_back();
    pod.meta = meta;
    pod.launcher = true;
    pod.pod = {
        .space = "shop",
        .name = name,
        .node = node,
        .labels = {{"kubevirt.io/created-by", name}},
        .requests = {{"cpu", 2000}, {"memory", static_cast<std::int64_t>(1 + number % 16) * gibi}}};
}

/// Every seventh node has a taint that no VM tolerates. Each has what its own guests ask for.
kube::Node make_node(bench::Node made, std::size_t number) {
    constexpr auto required = migration::label::required_feature;
    for (const auto& [key, value] : decltype(made.labels){made.labels}) {
        if (key.starts_with(required)) {
            made.labels.insert(
                made.labels.end(),
                {std::string{migration::label::cpu_feature} + key.substr(required.size()), value});
        }
    }
    auto node = bench::node_object(made, number);
    if (number % 7 == 0) {
        node.taints.push_back({.key = text("gpu"), .effect = text("NoSchedule")});
    }
    return node;
}

cluster::Objects make_cluster(const Size& size) {
    cluster::Objects objects;
    cluster::SchedulingObjects told{.all_pods = size.other_pods > 0};
    for (auto& made : bench::make_fleet(size.nodes, size.classes)) {
        const auto& meta =
            objects.nodes.emplace_back(make_node(std::move(made), objects.nodes.size())).meta;
        if (told.all_pods) {
            told.rooms.push_back(
                {meta, {{{"cpu", 64'000}, {"memory", 256 * gibi}, {"pods", 110}}}});
        }
        told.pods.insert(
            told.pods.end(), size.other_pods,
            {.pod = {
                 .node = meta.name, .labels = {{"app", "other"}}, .requests = {{"memory", gibi}}}});
    }
    for (std::size_t i = 0; i < size.vms; ++i) {
        add_vm(i, objects, told);
    }
    objects.scheduling = std::make_shared<const cluster::SchedulingObjects>(std::move(told));
    return objects;
}

aggregator::QueryInputs question(const cluster::Objects& objects) {
    aggregator::QueryInputs asked;
    asked.question =
        aggregator::parse_question(
            "/apis/query.virt-scout.io/v1alpha1/namespaces/shop/virtualmachineinstances/vm-0/where",
            "")
            .value();
    asked.question.may_see_nodes = true;
    asked.map = std::make_shared<const migration::CpuMap>(bench::make_map());
    for (const auto& node : objects.nodes) {
        asked.nodes.push_back(std::make_shared<const kube::Node>(node));
    }
    asked.vmis.push_back(std::make_shared<const kube::Vmi>(objects.vmis.front()));
    asked.launchers.push_back(std::make_shared<const kube::LauncherPod>(objects.launchers.front()));
    asked.scheduling = objects.scheduling;
    return asked;
}

bool measure_one() {
    auto asked = question(make_cluster({.nodes = 5'000, .classes = 40, .vms = 1}));
    std::string answer;
    const auto respond = [&] { answer = aggregator::respond_vmi_where(asked).value_or(""); };
    const double by_node = bench::best_cpu_seconds(runs, respond);
    asked.question.options.emplace("grouped", "true");
    const double grouped = bench::best_cpu_seconds(runs, respond);
    bench::row("where one VM can go of 5,000 nodes, aggregator", duration(grouped),
               duration(by_node) + " told node by node", times(grouped, by_node), "< 50 ms",
               grouped < 0.05);
    std::string table;
    const double shown = grouped + bench::best_cpu_seconds(runs, [&] {
                             wire::v1::WhereResponse message;
                             if (wire::from_json(answer, message)) {
                                 table = cli::where_table(
                                     wire::from_wire(message).value_or(migration::Placement{}), {});
                             }
                         });
    bench::row("the same, read and made a table of by scoutctl", duration(shown),
               duration(grouped) + " in the aggregator", times(shown, grouped), "< 150 ms",
               shown < 0.15);
    return table.find(" of 4999 nodes") != std::string::npos;
}

/// With one class no node is ruled out by its CPU.
bool measure_all(std::size_t classes) {
    const auto objects =
        make_cluster({.nodes = 1'000, .classes = classes, .vms = 5'000, .other_pods = 20});
    const auto map = bench::make_map();
    cluster::ClusterReach reach;
    const double all = bench::best_cpu_seconds(2, [&] { reach = reach_of_all(objects, &map); });
    const double one = bench::best_cpu_seconds(
        runs, [&] { static_cast<void>(place_vmi(objects, objects.vmis.front(), &map)); });
    const double each = one * static_cast<double>(objects.vmis.size());
    bench::row("where 5,000 VMs can go of 1,000 nodes, classes: " + std::to_string(classes),
               duration(all), duration(each) + " for 5,000 times one", times(all, each), "< 5 s",
               all < 5);
    return reach.vms.size() == objects.vmis.size() && reach.vms.front().can > 0;
}

}  // namespace

int main() {
    return measure_one() && measure_all(40) && measure_all(1) ? 0 : 1;
}
