// SPDX-License-Identifier: Apache-2.0
#include "preflight/judge.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <set>
#include <utility>

#include <fmt/core.h>

#include "base/logging.h"
#include "cluster/model/find_vmi.h"
#include "cluster/placement/move_hindrances.h"
#include "cluster/policy/migration_numbers.h"
#include "preflight/model/connection_url.h"
#include "preflight/rules/cluster.h"
#include "preflight/rules/departure.h"
#include "preflight/rules/nodes.h"
#include "preflight/rules/path.h"
#include "preflight/rules/quota.h"
#include "preflight/rules/receiver.h"
#include "preflight/rules/sync.h"

namespace scout::preflight {
namespace {

void append(Findings& out, const Findings& more) {
    out.insert(out.end(), more.begin(), more.end());
}

cluster::MoveLimits move_limits(const Snapshot& of) {
    return cluster::move_limits(cluster::kubevirt_in_force(of.dump.objects.kubevirts));
}

/// As a pod of another namespace has to name it; empty: there is none.
std::string migration_network(Json kubevirt) {
    const auto name = kubevirt["spec.configuration.migrations.network"].text();
    return name.empty() || name.find('/') != std::string::npos ? name
                                                               : kubevirt.space() + "/" + name;
}

Answer answer_for_all(const Snapshot& offered, const Snapshot& target) {
    const auto kubevirt = target.kubevirt();
    Answer answer{.version = protocol_version,
                  .ca_bundle = target.ca_bundle(),
                  .sync_addresses = kubevirt["status.synchronizationAddresses"].texts(),
                  .migration_network = migration_network(kubevirt),
                  .parallel_migrations = move_limits(target).in_cluster};
    judge_cluster(target, "target", offered.kubevirt()["status.synchronizationAddresses"].texts(),
                  answer.shared);
    judge_configs(offered.kubevirt(), kubevirt, answer.shared);
    const Say say(answer.shared, category::readiness);
    if (const auto why = cluster::why_none_begins(target.dump.objects); !why.empty()) {
        say.fail("migration-limit", why);
    } else if (const auto running = cluster::running_moves(target.dump.objects, {}).in_cluster;
               running >= answer.parallel_migrations) {
        say.warn("migration-limit", fmt::format("the target is running {} migrations and its limit "
                                                "is {}: this migration will be queued",
                                                running, answer.parallel_migrations));
    }
    return answer;
}

void judge_names(std::vector<Arrival>& vms) {
    std::set<std::pair<std::string, std::string>> names;
    for (auto& vm : vms) {
        if (!names.emplace(vm.space, vm.name).second) {
            vm.say(category::readiness)
                .fail("name-taken", "another VM migrating to that namespace has the same name");
        }
    }
}

void judge_surroundings(Arrival& vm, const Snapshot& target, const Inquiry& inquiry) {
    if (const auto asked = inquiry.namespaces.find(vm.space); asked != inquiry.namespaces.end()) {
        append(vm.findings, asked->second);
    } else {
        vm.say(category::readiness)
            .warn("not-tried",
                  "admission and the permissions of KubeVirt's service accounts were not checked: "
                  "this requires a live cluster");
    }
    if (vm.from.vmi->phase == "Running" && vm.from.object["status.selinuxContext"].text().empty() &&
        target.kubevirt()["spec.configuration.migrations.matchSELinuxLevelOnMigration"] !=
            "false") {
        vm.say(category::vm_state)
            .at(vm.from.object["status.conditions"] ? Severity::fail : Severity::warning, "selinux",
                "the VMI has no status.selinuxContext, so the target cannot create a launcher pod: "
                "check virt-handler on the VM's node");
    }
}

/// What holds for every VM on the source's side. Answers what is known of the migration's path.
probe::Path judge_source(const Snapshot& source, const Answer& answer, const Evidence& evidence,
                         Findings& out) {
    auto far = answer.sync_addresses;
    far.insert(far.begin(), evidence.url);
    judge_cluster(source, "source", far, out);
    const auto kubevirt = source.kubevirt();
    const auto& seen = evidence.observed;
    const SyncSide here{source.ca_bundle(), kubevirt["status.synchronizationAddresses"].texts(),
                        migration_network(kubevirt), seen.from_source};
    const SyncSide there{answer.ca_bundle, answer.sync_addresses, answer.migration_network,
                         seen.from_target};
    judge_sync(parse_connection_url(evidence.url).map(&HostPort::text).value_or(""), here, there,
               evidence.limits, evidence.now, out);
    if (evidence.answer && answer.version != protocol_version) {
        Say(out, category::config)
            .warn("peer-version",
                  fmt::format("the target uses pre-flight protocol version {} and the source uses "
                              "version {}: only checks that both support were run",
                              answer.version, protocol_version));
    }
    return judge_migration_path(seen, {here.network, there.network}, evidence.limits, out)
               ? seen.path.value_or(probe::Path{})
               : probe::Path{};
}

/// KubeVirt takes 256 disks or networks, and no name is longer than a label's key.
bool is_modest(Json value, int depth = 0) {
    const auto items = value.items();
    const auto members = value.members();
    if (items.empty() && members.empty()) {
        return value.text().size() <= 1024;
    }
    return depth < 16 && items.size() <= 256 && members.size() <= 512 &&
           std::ranges::all_of(
               items, [depth](Json each) { return is_modest(each, depth + 1); }) &&
           std::ranges::all_of(
               members,
               [depth](const auto& each) {
                   return each.first.size() <= 320 && is_modest(each.second, depth + 1);
               });
}

Findings judge_leaving(const Departure& vm, const Snapshot& source,
                       const std::vector<Json>& unfinished) {
    Findings out;
    judge_departure(vm, source, out);
    judge_migrations(unfinished, {vm.object.space(), vm.object.name()}, vm.send, "source", out);
    return out;
}

/// Silence is no pass.
VmAnswer heard_of(const std::string& vmi, const Answer& answer) {
    const auto found = std::ranges::find(answer.vms, vmi, &VmAnswer::vmi);
    auto heard = found == answer.vms.end() ? VmAnswer{.vmi = vmi} : *found;
    append(heard.findings, answer.shared);
    for (const auto* name : category::all) {
        if (std::ranges::count(heard.findings, name, &Finding::category) == 0) {
            Say(heard.findings, name).warn("not-tried", "not checked by the target");
        }
    }
    return heard;
}

void count_results(Report& report) {
    std::map<Severity, std::size_t> counts;
    for (const auto& vm : report.vms) {
        ++counts[vm.pre_flight_check_result.overall_result];
    }
    report.overall_result = counts.empty() ? Severity::warning : counts.rbegin()->first;
    report.message = fmt::format("{} pass, {} with warnings, {} fail", counts[Severity::pass],
                                 counts[Severity::warning], counts[Severity::fail]);
}

}  // namespace

Offer make_offer(const Snapshot& source, std::vector<Departure> vms, const Wish& wish) {
    const auto unfinished = source.migrations();
    for (auto& vm : vms) {
        vm.stays = std::ranges::count(judge_leaving(vm, source, unfinished), Severity::fail,
                                      &Finding::severity) > 0;
    }
    return {protocol_version, offered_objects(source, vms), wish.target_space, wish.throughput,
            wish.same_space_only};
}

Result<Snapshot> open_offer(std::string objects) {
    SnapshotReader reader;
    reader.read_json("the offer", std::move(objects));
    auto offered = reader.take();
    if (const auto count = offered.dump.objects.vmis.size(); count == 0 || count > most_vms) {
        return fail(
            Errc::invalid,
            fmt::format("expected an offer of 1 to {} readable VMIs, found {}", most_vms, count));
    }
    for (const auto& [kind, named] : offered.documents) {
        for (const auto& [name, object] : named) {
            if (!is_modest(object.root())) {
                return fail(
                    Errc::invalid,
                    fmt::format(
                        "{} {} exceeds the limit on list length, string length or nesting depth",
                        resource_of(kind).kind, log_value(name.first + "/" + name.second)));
            }
        }
    }
    return offered;
}

Answer judge_target(const Snapshot& offered, const Snapshot& target, const Inquiry& inquiry,
                    const TargetTerms& terms) {
    auto answer = answer_for_all(offered, target);
    auto vms = arrivals(offered, target, terms.space);
    std::erase_if(vms, [&inquiry](const Arrival& vm) {
        return inquiry.refused.contains(cluster::full_name(vm.from.vmi->meta));
    });
    const auto unfinished = target.migrations();
    Storage storage(target, inquiry.pools);
    Quotas quotas(target);
    judge_names(vms);
    for (auto& vm : vms) {
        judge_receiver(vm);
        judge_migrations(unfinished, {vm.space, vm.name}, vm.receive, "target", vm.findings);
        judge_references(vm, offered, target);
        judge_surroundings(vm, target, inquiry);
        auto alone = vm;
        quotas.judge(alone, storage.judge(alone));
        vm.from.stays = alone.fails();
    }
    const auto nodes = judge_nodes(vms, offered, target, terms);

    for (auto& vm : vms) {
        const auto claims = storage.judge(vm);
        quotas.judge(vm, claims);
        if (!vm.fails()) {
            storage.book(claims);
            quotas.book(vm, claims);
        }
        answer.vms.push_back({cluster::full_name(vm.from.vmi->meta), nodes[answer.vms.size()],
                              std::move(vm.findings)});
    }
    for (const auto& [vmi, why] : inquiry.refused) {
        answer.vms.push_back({vmi, {}, why});
    }
    return answer;
}

Report make_report(const Snapshot& source, const std::vector<Departure>& vms,
                   const Evidence& evidence) {
    const Answer silence;
    const auto& answer = evidence.answer ? *evidence.answer : silence;
    Findings shared;
    auto path = judge_source(source, answer, evidence, shared);
    const auto unfinished = source.migrations();
    Report report;
    std::vector<migration::TimedMove> moves;
    for (const auto& vm : vms) {
        auto [name, node, findings] = heard_of(cluster::full_name(vm.vmi->meta), answer);
        append(findings, shared);
        append(findings, judge_leaving(vm, source, unfinished));
        judge_url(vm, evidence.url, findings);
        if (evidence.gone.contains(name)) {
            Say(findings, category::vm_state)
                .fail("not-running", "the VMI was deleted during the check");
        }
        judge_pod_network(vm.object["spec"], evidence.observed, findings);
        auto move = judge_stream(vm, source, path, evidence.limits, findings);
        path.dirty_bytes_per_second = path.resident_bytes = std::nullopt;
        auto result = sum_up(std::move(findings), evidence.url,
                             evidence.answer ? "" : evidence.answer.error().message, evidence.now);
        if (result.overall_result == Severity::fail) {
            node.clear();
        } else {
            moves.push_back(std::move(move));
        }
        report.vms.push_back({std::move(name), std::move(node), std::move(result)});
    }
    if (!path.throughput.empty() && !moves.empty()) {
        const auto time =
            migration::time_of_all(moves, move_limits(source).outbound, answer.parallel_migrations);
        report.expected_seconds = std::chrono::ceil<std::chrono::seconds>(time).count();
    }
    count_results(report);
    return report;
}

std::string url_of(const Wish& wish, const std::vector<Departure>& vms) {
    const auto sends = std::ranges::find_if(vms, [](const auto& vm) { return bool{vm.send}; });
    return wish.url.empty() && sends != vms.end() ? sends->send["spec.sendTo.connectURL"].text()
                                                  : wish.url;
}

Result<Settings> settings_of(const Snapshot& cluster) {
    const auto spec = cluster.find(Kind::config, {}, "default")["spec"];
    return from_json<Settings>(spec ? spec.text() : "{}").map_error([](Error&& error) {
        return std::move(error).within("ScoutConfig");
    });
}

Result<Report> check_offline(const Snapshot& source, const Snapshot& target, const Wish& wish,
                             Observed observed, const migration::CpuMap* map, WallTime now) {
    if (const auto url = parse_connection_url(wish.url); !url && !wish.url.empty()) {
        return fail(url.error());
    }
    const auto vms = choose(source, wish);
    const auto settings = settings_of(source);
    if (!vms || !settings) {
        return fail(vms ? settings.error() : vms.error());
    }
    auto answer = open_offer(make_offer(source, *vms, wish).objects)
                      .map([&target, &wish, map](const Snapshot& offered) {
                          return judge_target(offered, target, {}, {wish.target_space, map, true});
                      });
    auto url = url_of(wish, *vms);
    if (url.empty() && !observed.from_source.ports.empty()) {
        url = observed.from_source.ports.front().name;
    }
    return make_report(
        source, *vms,
        {std::move(url), std::move(answer), std::move(observed), settings->preflight, now});
}

}  // namespace scout::preflight
