// SPDX-License-Identifier: Apache-2.0
#include "cli/policy/policy_tune.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <spdlog/fmt/chrono.h>
#include <spdlog/fmt/fmt.h>

#include "base/text/duration.h"
#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/output/text.h"
#include "cli/policy/tune_output.h"
#include "cli/session/dry_run_flag.h"
#include "cli/session/printed_commands.h"
#include "cluster/advice/adviser.h"
#include "cluster/model/find_vmi.h"
#include "cluster/policy/tune_calls.h"
#include "kube/client/resource.h"
#include "migration/core/label_syntax.h"

namespace scout::cli {
namespace {

using namespace std::chrono_literals;
using cluster::TunePlan;

constexpr const char* tune_heading = "Options of policy tune";
constexpr const char* tune_command = "policy tune";
constexpr std::chrono::milliseconds min_tune_duration = 1min;
constexpr std::chrono::milliseconds max_tune_duration = std::chrono::hours{24 * 7};
constexpr const char* namespace_label = "kubernetes.io/metadata.name";

Status expect(bool holds, const std::string& what) {
    return holds ? Status{} : fail(Errc::invalid, std::string{tune_command} + ": expected " + what);
}

bool names_field(const TuneOptions& tune) {
    return !tune.bandwidth.empty() || tune.completion_seconds_per_gib || tune.auto_converge ||
           tune.post_copy || tune.workload_disruption;
}

Status check_fields(const TuneOptions& tune) {
    if (auto named = expect(names_field(tune),
                            "a field to set: --bandwidth, --completion-timeout, --auto-converge, "
                            "--post-copy or --workload-disruption");
        !named) {
        return named;
    }
    return expect(tune.completion_seconds_per_gib.value_or(0) >= 0,
                  "--completion-timeout of 0 seconds or more, found " +
                      std::to_string(tune.completion_seconds_per_gib.value_or(0)));
}

/// The context's namespace selects nothing: the user must say which VMs the policy is for.
Status check_choice(const TuneOptions& tune, const std::vector<std::string>& vms,
                    const Selection& flags) {
    if (!flags.ns.empty() && (tune.all || flags.all_namespaces)) {
        return fail(Errc::invalid,
                    fmt::format("policy tune: {} selects VMs in every namespace and cannot be "
                                "combined with -n; use -n alone for the VMs in namespace {}",
                                tune.all ? "--all" : "-A", flags.ns));
    }
    const bool by_labels = (vms.empty() && !flags.ns.empty()) || !tune.namespace_selector.empty() ||
                           !tune.selector.empty();
    const auto ways = vms.size() + (tune.all ? 1U : 0U) + (by_labels ? 1U : 0U);
    return expect(
        ways == 1,
        "one choice of VMs: a VM's name; any of -n, --namespace-selector and -l; or --all");
}

Result<std::chrono::milliseconds> lasting(const TuneOptions& tune) {
    if (auto given = expect(!tune.duration.empty(), "--for with a duration, such as 2h"); !given) {
        return fail(std::move(given.error()));
    }
    auto lasts = parse_duration(tune.duration);
    if (!lasts) {
        return fail(std::move(lasts.error()).within("policy tune --for"));
    }
    if (auto fits = expect(*lasts >= min_tune_duration && *lasts <= max_tune_duration,
                           "--for from 1m to 7d, found " + shown(tune.duration));
        !fits) {
        return fail(std::move(fits.error()));
    }
    return lasts;
}

Status check_name(const std::string& name) {
    const bool fits = name.empty() ||
                      (migration::is_dns_subdomain(name) && !name.starts_with("virt-scout-move-"));
    return expect(fits, std::string{"--name to be "} + std::string{migration::dns_subdomain_rule} +
                            ", without the prefix virt-scout-move-, found '" + shown(name) + "'");
}

/// Parses "k=v,l=w". Policies support no other kind of selector.
Result<migration::Labels> read_labels(const char* option, std::string_view text) {
    migration::Labels labels;
    while (!text.empty()) {
        const auto end = std::min(text.find(','), text.size());
        const auto pair = text.substr(0, end);
        const auto equals = std::min(pair.find('='), pair.size());
        const auto key = pair.substr(0, equals);
        const auto value = pair.substr(std::min(equals + 1, pair.size()));
        if (equals == pair.size() || !migration::is_label_key(key) ||
            !migration::is_label_value(value)) {
            return fail(Errc::invalid, std::string{tune_command} + " " + option +
                                           ": expected KEY=VALUE pairs separated by commas, "
                                           "because policies select by exact values, found '" +
                                           shown(pair) + "'");
        }
        labels.insert_or_assign(std::string{key}, std::string{value});
        text.remove_prefix(std::min(end + 1, text.size()));
    }
    return labels;
}

Result<cluster::TuneChoice> by_labels(const TuneOptions& tune, const std::string& ns) {
    auto space = read_labels("--namespace-selector", tune.namespace_selector);
    auto vmi = read_labels("--selector", tune.selector);
    if (!space || !vmi) {
        return fail(space ? vmi.error() : space.error());
    }
    if (!ns.empty()) {
        space->insert_or_assign(namespace_label, ns);
    }
    return cluster::TuneChoice{.selectors = {.space = *std::move(space), .vmi = *std::move(vmi)},
                               .note = {}};
}

Result<cluster::TuneChoice> choice(const Session& session, const TuneOptions& tune,
                                   const std::vector<std::string>& vms,
                                   const cluster::Objects& objects) {
    if (vms.empty()) {
        return by_labels(tune, session.input().selection.ns);
    }
    const auto name = session.vm(vms.front());
    const auto vmi = name ? cluster::find_vmi(objects, *name) : fail(name.error());
    if (!vmi) {
        return fail(vmi.error());
    }
    session.warn_if_other_namespace(vms.front(), cluster::full_name((*vmi)->meta));
    return cluster::choose_alone(objects, **vmi);
}

std::string name_of(const TuneOptions& tune, WallTime now) {
    return tune.name.empty() ? fmt::format("virt-scout-tune-{:%Y%m%d-%H%M%S}", fmt::gmtime(now))
                             : tune.name;
}

Result<TunePlan> plan_policy(const TuneOptions& tune, cluster::TuneChoice chosen,
                             const cluster::Objects& objects, WallTime now) {
    auto planned = cluster::plan_tune(
        objects, {.name = name_of(tune, now),
                  .selectors = std::move(chosen.selectors),
                  .fields = {.bandwidth = tune.bandwidth,
                             .completion_seconds_per_gib = tune.completion_seconds_per_gib,
                             .auto_converge = tune.auto_converge,
                             .post_copy = tune.post_copy,
                             .workload_disruption = tune.workload_disruption}});
    if (planned && !chosen.note.empty()) {
        planned->notes.insert(planned->notes.begin(), std::move(chosen.note));
    }
    return planned;
}

/// Without one of these kinds, the plan would name the wrong VMs.
Status ensure_whole(const cluster::Dump& dump) {
    using namespace kube::resources;
    const std::array needed{virtual_machine_instances(), namespaces(), migration_policies()};
    for (const auto& gap : dump.left_out) {
        for (const auto& kind : needed) {
            if (gap.place == kube::display_name(kind)) {
                return fail(Errc::refused,
                            fmt::format("failed to read all {}: {}", gap.place, gap.reason));
            }
        }
    }
    return {};
}

Status ensure_ended(ApiServer& server, cluster::TuneCalls& calls) {
    const auto ended = run_task(server.loop, calls.is_ended_by_itself());
    if (!ended) {
        return fail(Error{ended.error().error}.within(
            "failed to check for an aggregator (--without-aggregator skips this check)"));
    }
    if (!*ended) {
        return fail(
            Errc::refused,
            "the policy would never expire: no aggregator of virt-scout 0.3.0 or later responds at "
            "query.virt-scout.io (see 'scoutctl doctor'); use --without-aggregator to create it "
            "anyway, and delete it later with 'policy tune --end'");
    }
    return {};
}

int make_tune(Session& session, const TuneOptions& tune, TuneAnswer answer) {
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return session.fail_with(Error{access.error()}.within(tune_command));
    }
    // People see the plan before anything is created.
    if (session.for_people() && session.show(answer) != exit_code::can) {
        return exit_code::error;
    }
    ApiServer server(*access, session.clock());
    cluster::TuneCalls calls(server.client);
    if (!tune.without_aggregator) {
        if (auto ended = ensure_ended(server, calls); !ended) {
            return session.fail_with(std::move(ended.error()).within(tune_command));
        }
    }
    const auto made = run_task(server.loop, calls.make(answer.plan, answer.ends, tune.dry_run));
    if (!made) {
        return session.fail_with(Error{made.error().error}.within(tune_command));
    }
    (tune.dry_run ? answer.rehearsed : answer.made) = true;
    return session.show(answer);
}

int end_tune(Session& session, const std::string& name) {
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return session.fail_with(Error{access.error()}.within(tune_command));
    }
    ApiServer server(*access, session.clock());
    cluster::TuneCalls calls(server.client);
    const auto ended = run_task(server.loop, calls.end(name));
    if (!ended) {
        return session.fail_with(Error{ended.error().error}.within("policy tune --end"));
    }
    return session.show(EndedTune{.policy = name});
}

Status check_tune(const Session& session, const TuneOptions& tune,
                  const std::vector<std::string>& vms) {
    const auto& flags = session.input().selection;
    const bool dump = !session.input().paths.empty();
    if (!tune.end.empty() || tune.list) {
        auto alone = tune;
        alone.end.clear();
        alone.list = false;
        const bool one = tune.end.empty() || !tune.list;
        return expect(one && vms.empty() && flags.ns.empty() && alone == TuneOptions{} &&
                          (tune.list || !dump),
                      "--end NAME or --list alone, without -n or other options");
    }
    for (const auto& checked :
         {check_choice(tune, vms, flags), check_fields(tune), check_name(tune.name),
          expect(tune.dry_run || !dump,
                 "--dry-run with --from, because a policy cannot be created in a dump")}) {
        if (!checked) {
            return checked;
        }
    }
    return {};
}

WallTime moment(const Session& session, const cluster::Dump& dump) {
    return session.asks_live() ? session.clock().wall() : dump.moment;
}

/// The user has asked for post-copy, so a refusal is only a warning.
void warn_of_post_copy(Session& session, const cluster::Objects& objects, cluster::TunePlan& plan) {
    const cluster::Adviser adviser(objects, {});
    for (const auto& vm : plan.vms) {
        for (const auto& risk :
             adviser.advise({.text = {}, .actions = {remedy::Tune{.vm = vm, .post_copy = true}}})
                 .risks) {
            if (risk.cost == remedy::Cost::refused) {
                plan.notes.push_back(risk.text + " " + risk.way_out);
                session.tell("warning: " + plan.notes.back());
            }
        }
    }
}

int make_planned(Session& session, const TuneOptions& tune, const std::vector<std::string>& vms,
                 const cluster::Dump& dump, std::chrono::milliseconds lasts) {
    const auto now = std::chrono::floor<std::chrono::seconds>(moment(session, dump));
    auto chosen = choice(session, tune, vms, dump.objects);
    auto planned =
        chosen ? plan_policy(tune, std::move(*chosen), dump.objects, now) : fail(chosen.error());
    if (!planned) {
        return session.fail_with(std::move(planned.error()).within(tune_command));
    }
    if (tune.post_copy == true) {
        warn_of_post_copy(session, dump.objects, *planned);
    }
    TuneAnswer answer{.plan = *std::move(planned),
                      .ends = now + lasts,
                      .commands = printed_commands(session.input())};
    if (answer.plan.vms.empty()) {
        return session.show(answer, exit_code::cannot);
    }
    return session.asks_live() ? make_tune(session, tune, std::move(answer)) : session.show(answer);
}

/// CLI11 would treat an optional as a counter, and set it to 0 if the flag is absent.
void add_optional_flag(CLI::App& command, const char* name, std::optional<bool>& target,
                       const char* text) {
    command.add_flag_function(
               name, [&target](std::int64_t count) { target = count > 0; }, text)
        ->group(tune_heading);
}

}  // namespace

void add_tune_options(CLI::App& command, TuneOptions& tune) {
    const auto option = [&command](const char* name, auto& value, const char* type,
                                   const char* text) {
        command.add_option(name, value, text)->type_name(type)->group(tune_heading);
    };
    const auto flag = [&command](const char* name, bool& value, const char* text) {
        command.add_flag(name, value, text)->group(tune_heading);
    };
    option("--for", tune.duration, "DURATION", "how long the policy lasts, from 1m to 7d");
    option("--namespace-selector", tune.namespace_selector, "LABELS",
           "select the VMs in namespaces with these labels (KEY=VALUE,...)");
    option("-l,--selector", tune.selector, "LABELS",
           "select the VMs with these labels (KEY=VALUE,...), in all namespaces unless -n is set");
    flag("--all", tune.all, "select all VMs in all namespaces");
    option("--bandwidth", tune.bandwidth, "QUANTITY",
           "bytes per second for each migration, such as 512Mi; 0 means no limit");
    option("--completion-timeout", tune.completion_seconds_per_gib, "SECONDS",
           "migration timeout for each GiB of memory");
    add_optional_flag(command, "--auto-converge", tune.auto_converge,
                      "slow down guests that write to memory too fast; =false forbids it");
    add_optional_flag(command, "--post-copy", tune.post_copy,
                      "switch to post-copy after the timeout; =false forbids it");
    add_optional_flag(command, "--workload-disruption", tune.workload_disruption,
                      "pause the guest after the timeout; =false forbids it");
    option("--name", tune.name, "NAME", "name of the policy (default: virt-scout-tune-DATE-TIME)");
    add_dry_run_flag(command, tune.dry_run, "show the affected VMs and create nothing")
        ->group(tune_heading);
    flag("--without-aggregator", tune.without_aggregator,
         "create the policy even if no aggregator would delete it");
    flag("--list", tune.list, "list the temporary policies and when they expire");
    option("--end", tune.end, "NAME", "delete a temporary policy now");
}

int run_policy_tune(Session& session, const TuneOptions& tune,
                    const std::vector<std::string>& vms) {
    if (auto checked = check_tune(session, tune, vms); !checked) {
        return session.fail_with(checked.error());
    }
    if (!tune.end.empty()) {
        return end_tune(session, tune.end);
    }
    std::chrono::milliseconds lasts{0};
    if (!tune.list) {
        const auto asked = lasting(tune);
        if (!asked) {
            return session.fail_with(asked.error());
        }
        lasts = *asked;
    }
    const auto dump = session.objects_and_gaps();
    if (!dump) {
        return session.fail_with(Error{dump.error()}.within(tune_command));
    }
    if (auto whole = ensure_whole(*dump); !whole) {
        return session.fail_with(std::move(whole.error()).within(tune_command));
    }
    if (tune.list) {
        return session.show(TunedListing{.policies = cluster::tuned_policies(dump->objects),
                                         .now = moment(session, *dump)});
    }
    return make_planned(session, tune, vms, *dump, lasts);
}

}  // namespace scout::cli
