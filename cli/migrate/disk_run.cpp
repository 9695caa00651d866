// SPDX-License-Identifier: Apache-2.0
#include "cli/migrate/disk_run.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "base/text/shell_word.h"
#include "cli/drain/drain_output.h"
#include "cli/drain/processes.h"
#include "cli/migrate/disk_output.h"
#include "cli/migrate/move_output.h"
#include "cli/output/json_parts.h"
#include "cli/session/printed_commands.h"
#include "cluster/migrate/running_move.h"
#include "cluster/model/domain_records.h"
#include "drain/disks/reconciler.h"
#include "drain/disks/view.h"
#include "drain/lookup.h"
#include "kube/json/json_pointer.h"

namespace scout::cli {
namespace {

using DiskEnd = drain::disks::End;

/// Carries out the reconciler's operations, and prints a line for each step.
class DiskMoveLoop {
public:
    DiskMoveLoop(Session& session, LiveCluster& cluster, const DiskRun& run)
        : session_(session),
          cluster_(cluster),
          run_(run),
          output_(session),
          reconciler_(run.request,
                      {.holder = this_holder(),
                       .is_alive = is_process_alive,
                       .emit = [this](const drain::Event& event) { say(event.text); }}) {}

    DiskMoveEnd run() {
        for (bool was_interrupted = false;;) {
            if (is_interrupted() && !std::exchange(was_interrupted, true)) {
                session_.tell(
                    "going back to the old claims; a second Ctrl-C would leave the move open");
            }
            if (was_interrupted || run_.cancels) {
                reconciler_.cancel();
            }
            std::visit([this](const auto& operation) { carry_out(operation); },
                       reconciler_.step(cluster_.now(), session_.clock().wall()));
            if (const auto& summary = reconciler_.summary()) {
                return {.summary = *summary, .took = since(began_), .migrations = migrations_};
            }
        }
    }

private:
    [[nodiscard]] std::chrono::seconds since(SteadyTime time) const {
        return std::chrono::floor<std::chrono::seconds>(cluster_.now() - time);
    }

    void say(std::string_view line) {
        said_at_ = cluster_.now();
        if (session_.for_people()) {
            output_.emit({.event = "disk-move",
                          .text = fmt::format("{}  {}", age_text(since(began_)), line)});
        }
    }

    template <class Call>
    void carry_out(const Call& call) {
        if (const auto& name = reconciler_.migration();
            !name.empty() && std::ranges::count(migrations_, name) == 0) {
            migrations_.push_back(name);
            copy_began_ = cluster_.now();
        }
        if constexpr (requires { cluster_.perform(call); }) {
            const auto outcome = cluster_.perform(call);
            if (outcome.code == drain::Outcome::Code::unavailable && is_line_due()) {
                say("a request failed, and is repeated: " + outcome.message);
            }
            reconciler_.report(outcome);
        } else {
            if (session_.for_people() && !reconciler_.migration().empty() && is_line_due()) {
                show_progress();
            }
            pause();
        }
    }

    void pause() {
        auto& loop = cluster_.server().loop;
        asio::steady_timer timer(loop, std::chrono::milliseconds{100});
        timer.async_wait([&loop](const boost::system::error_code& /*error*/) { loop.stop(); });
        loop.restart();
        loop.run();
    }

    /// Lines get rarer, because a copy can take hours.
    [[nodiscard]] bool is_line_due() const {
        return since(said_at_) >=
               std::clamp(since(began_) / 10, std::chrono::seconds{5}, std::chrono::seconds{30});
    }

    std::optional<migration::MoveJob> measure(const kube::ObjectName& vm, std::string_view uid) {
        constexpr int max_misses = 3;
        if (misses_ >= max_misses) {
            return std::nullopt;
        }
        auto response = cluster_.server().get_once(cluster::running_move_path(vm.space, vm.name),
                                                   std::chrono::seconds{1});
        const auto report = response ? cluster::read_running_move(*std::move(response))
                                     : fail(response.error().error);
        misses_ = report ? 0 : misses_ + 1;
        // A standby replica has no figures, so the last ones stand for a while.
        if (report && report->job) {
            job_ = report->job;
            job_at_ = cluster_.now();
        }
        return job_ && job_->move_uid == uid && since(job_at_) < std::chrono::minutes{2}
                   ? job_
                   : std::nullopt;
    }

    void show_progress() {
        const auto vm = drain::object_name(run_.request.vm);
        const auto object =
            cluster_.find("VirtualMachineInstanceMigration", vm.space, reconciler_.migration());
        if (object.is_null()) {
            say("the migration cannot be read");
            return;
        }
        const auto phase = kube::pointer::text(object, "/status/phase");
        auto line = fmt::format("the migration is {}", phase.empty() ? "Pending" : phase);
        if (drain::disks::is_deleted(object)) {
            line = "waiting for KubeVirt to abort the migration";
        } else if (phase != "Running") {
            copy_began_ = cluster_.now();
        } else if (const auto job = measure(vm, kube::pointer::text(object, "/metadata/uid"))) {
            line += "; " + job_text(*job);
        } else if (const auto left = run_.expected - since(copy_began_); left.count() > 0) {
            line += fmt::format("; about {} left by the forecast", age_text(left));
        }
        say(line);
    }

    Session& session_;
    LiveCluster& cluster_;
    const DiskRun& run_;
    DrainOutput output_;
    drain::disks::Reconciler reconciler_;
    SteadyTime began_ = cluster_.now();
    SteadyTime said_at_ = began_;
    SteadyTime copy_began_ = began_;
    std::vector<std::string> migrations_;
    std::optional<migration::MoveJob> job_;
    SteadyTime job_at_;
    int misses_ = 0;  ///< requests in a row that the aggregator has not answered
};

/// A DataVolume would create its claim again, so it is deleted instead.
std::string delete_arguments(const drain::disks::Summary& end, const std::string& ns,
                             const std::vector<std::string>& claims) {
    auto out = "delete -n " + shell_word(ns);
    for (const auto& name : claims) {
        const bool is_plain = std::ranges::count(end.data_volumes, name) == 0;
        out += " " + shell_word((is_plain ? "pvc/" : "dv/") + name);
    }
    return out;
}

std::vector<NextCommand> next_commands(const migration::PrintedCommands& commands,
                                       const std::string& vm, const drain::disks::Summary& end) {
    const auto migrate = [&commands, &vm](const char* purpose, const char* flags) {
        return NextCommand{
            .purpose = purpose,
            .command = commands.action(fmt::format("migrate {} {}", shell_word(vm), flags))};
    };
    std::vector<NextCommand> out;
    const auto add = [&out, &end, &commands, &vm](const std::vector<std::string>& claims,
                                                  const char* title, const char* purpose) {
        if (!claims.empty()) {
            out.push_back(
                {.purpose = fmt::format("{}: {}. {}", title, fmt::join(claims, ", "), purpose),
                 .command = commands.kubectl(
                     delete_arguments(end, drain::object_name(vm).space, claims))});
        }
    };
    if (end.end == DiskEnd::undecided) {
        return {
            migrate("If the old claims have the guest's data:", "--move-disks --keep-claims old"),
            migrate("If the new claims have it:", "--move-disks --keep-claims new")};
    }
    if (end.end == DiskEnd::unfinished) {
        return {
            migrate("Do not restart the VM while its move is open. To continue:", "--move-disks"),
            migrate("To go back:", "--cancel")};
    }
    // After a split, the VMI still names the claims that the guest has left.
    if (end.reason != "split") {
        add(end.old_claims, "Old claims",
            "Their deletion waits for the ended launcher pod, which 'scoutctl check --code "
            "old-claim' names. Once you have checked the guest's data, delete that pod, and then "
            "them:");
        add(end.unused_claims, "Unused claims", "Another move can reuse them. To delete them:");
    }
    return out;
}

/// A migration that KubeVirt creates ignores the request.
void check_arrival(const DiskRun& run, drain::disks::Summary& end) {
    if (end.end == DiskEnd::moved && end.reason.empty() && !end.node.empty() &&
        !run.requested.empty() && std::ranges::count(run.requested, end.node) == 0) {
        end.reason = "other-node";
        end.text += "; that is not the requested target";
    }
}

int disk_exit_code(const DiskRun& run, const drain::disks::Summary& end) {
    using drain::disks::Side;
    if (end.end == DiskEnd::undecided || end.end == DiskEnd::unfinished) {
        return exit_code::unknown;
    }
    const bool goes_back = run.cancels || run.request.keep == Side::old_claims;
    const bool needs_guest = !run.cancels && run.request.keep == Side::unknown;
    const bool is_harmed = end.reason == "other-node" || end.reason == "split" ||
                           end.reason == "not-started" || (needs_guest && end.guest_ended);
    return end.end == (goes_back ? DiskEnd::reverted : DiskEnd::moved) && !is_harmed
               ? exit_code::can
               : exit_code::cannot;
}

}  // namespace

int run_disk_move(Session& session, LiveCluster& cluster, DiskRun run) {
    survive_closed_pipes();
    catch_interrupts();
    session.ignore_gaps();
    auto end = DiskMoveLoop(session, cluster, run).run();
    check_arrival(run, end.summary);
    if (end.summary.end == DiskEnd::moved && !end.migrations.empty()) {
        const auto last =
            cluster.find("VirtualMachineInstanceMigration",
                         drain::object_name(run.request.vm).space, end.migrations.back());
        end.stats = cluster::parse_stats(
            kube::pointer::text(last, "/metadata/annotations/virt-scout.io~1migration-stats"));
    }
    end.next = next_commands(printed_commands(session.input()), run.request.vm, end.summary);
    const int code = disk_exit_code(run, end.summary);
    if (session.for_people()) {
        DrainOutput(session).emit(
            {.event = "summary", .text = disk_end_text(end, session.style())});
        return code;
    }
    run.answer.as_object()["migrations"] = json_list(end.migrations);
    run.answer.as_object()["diskMove"] = disk_end_json(end);
    return session.show(
        end, [&run](const DiskMoveEnd& /*end*/) { return run.answer; }, &disk_end_text, code);
}

}  // namespace scout::cli
