// SPDX-License-Identifier: Apache-2.0
#include "cli/session/session.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <fmt/format.h>

#include "cli/backend/api_server.h"
#include "cli/backend/watch_vmis.h"
#include "cluster/model/query_api.h"

// Chooses the sources of an answer.
namespace scout::cli {
namespace {

/// An aggregator that takes longer to say that it exists is not waited for.
constexpr std::chrono::milliseconds discovery_timeout{2000};

/// The source line omits this reason. An answer that lacks agents' reports says so itself.
constexpr const char* no_query_api = "virt-scout's query API is not installed";

bool has_local_aggregator() {
    constexpr std::string_view scheme = "unix:";
    std::error_code error;
    return std::filesystem::is_socket(std::string_view{default_aggregator}.substr(scheme.size()),
                                      error);
}

bool changes_evaluation(const DumpRequest& input) {
    return !input.layer.empty() || !input.machine_type.empty();
}

/// Whether the command line has a flag that the local aggregator would ignore.
bool needs_cluster(const DumpRequest& input) {
    const auto& access = input.access;
    return !access.kubeconfig.empty() || !access.context.empty() || !access.as_user.empty() ||
           !input.selection.selector.empty() || changes_evaluation(input);
}

std::string why_undiscovered(const kube::ApiError& error) {
    if (error.error.code == Errc::not_found) {
        return no_query_api;
    }
    if (error.error.code == Errc::timed_out) {
        return "it did not respond in time; --deadline waits longer";
    }
    return fmt::format("the query API returned HTTP {}; run 'scoutctl doctor'", error.status);
}

}  // namespace

Session::Session(SessionOptions options, Surroundings surroundings)
    : settings_(std::move(options.settings)),
      format_(options.format),
      surroundings_(std::move(surroundings)),
      dump_(std::move(options.input)),
      no_headers_(options.no_headers),
      is_plugin_(options.is_plugin),
      in_namespace_(options.in_namespace),
      automatic_(!asks_dump() && !settings_.aggregator) {
    if (automatic_ && !is_plugin_ && !needs_cluster(dump_) && has_local_aggregator()) {
        settings_.aggregator = default_aggregator;
    }
}

const Result<kube::ClusterAccess>& Session::access() const {
    if (access_) {
        return *access_;
    }
    auto& found = access_.emplace(access_to_change(dump_.access));
    if (!found && found.error().code == Errc::not_found && automatic_) {
        if (!is_plugin_ && !needs_cluster(dump_) && !has_local_aggregator()) {
            found.error().message += fmt::format("; no local aggregator at {}", default_aggregator);
        }
        found.error().message += "; use --kubeconfig to name a cluster, or --from to read a dump";
    }
    return found;
}

Result<std::unique_ptr<Fleet>> Session::fleet(cluster::Parts parts) {
    return open_source(parts, false, list_ns());
}

Result<std::unique_ptr<Fleet>> Session::protected_fleet() {
    // The local aggregator has no VMIs.
    if (automatic_) {
        settings_.aggregator.reset();
    }
    using cluster::Part;
    auto parts = cluster::guard_parts.with({Part::plugins});
    // In a cluster, the one configuration is requested only if the answer depends on it.
    if (!asks_live()) {
        parts.add(Part::webhooks);
    }
    return open_source(parts, true, list_ns());
}

Result<std::unique_ptr<Fleet>> Session::placing_fleet() {
    return open_source(
        cluster::placement_parts.with({cluster::Part::idle_vms, cluster::Part::guard}), true, {});
}

Result<std::unique_ptr<Fleet>> Session::open_source(cluster::Parts parts, bool names_vms,
                                                    const std::string& ns) {
    if (!asks_live()) {
        return dump(parts);
    }
    if (!dump_.live && settings_.aggregator) {
        asked_local_aggregator_ = automatic_;
        return open_aggregator(*settings_.aggregator, ns);
    }
    auto aggregator = find_aggregator(ns);
    if (!aggregator) {
        return aggregator;
    }
    auto source = cluster_fleet(std::move(*aggregator), parts);
    if (names_vms || !has_cluster_aggregator_) {
        // A user who may not list nodes may still query the aggregator, or watch VMIs.
        const auto& read = source->objects();
        if (!read && read.error().code != Errc::refused) {
            return fail(read.error());
        }
    }
    return source;
}

Result<std::unique_ptr<Fleet>> Session::cluster_aggregator() {
    if (!automatic_ && (asks_dump() || settings_.aggregator != cli::cluster_aggregator)) {
        return fail(Errc::not_found, "the command line names another source");
    }
    if (!automatic_) {
        return open_aggregator(cli::cluster_aggregator);
    }
    settings_.aggregator.reset();  // The local aggregator has no history.
    auto aggregator = find_aggregator({});
    if (!aggregator) {
        return fail(Errc::unavailable, std::move(aggregator.error().message));
    }
    if (!*aggregator) {
        return fail(Errc::not_found, used_.why_no_aggregator);
    }
    has_history_ = true;
    return cluster_fleet(std::move(*aggregator), cluster::placement_parts);
}

Result<std::unique_ptr<Fleet>> Session::optional_aggregator(const std::string& ns) {
    const bool is_absent = !has_cluster_aggregator_ && !used_.why_no_aggregator.empty();
    return automatic_ && !is_absent ? find_aggregator(ns) : nullptr;
}

Result<std::unique_ptr<Fleet>> Session::open_aggregator(const std::string& address,
                                                        const std::string& ns) const {
    auto settings = settings_;
    settings.aggregator = address;
    auto request = dump_.access;
    request.list_ns = ns;
    return surroundings_.open_fleet(settings, request);
}

Result<std::unique_ptr<Fleet>> Session::find_aggregator(const std::string& ns) {
    if (!access()) {
        return fail(access().error());
    }
    if (!automatic_) {
        return nullptr;
    }
    if (changes_evaluation(dump_)) {
        used_.why_no_aggregator = "it does not support --layer and --machine-type";
        return nullptr;
    }
    if (!has_cluster_aggregator_) {
        const auto timeout = parse_deadline(settings_.deadline.value_or(""));
        ApiServer server(*access(), clock());
        auto found = server.get_once(cluster::query_api, timeout.value_or(discovery_timeout));
        if (!found && found.error().status == 0 && found.error().error.code != Errc::timed_out) {
            return fail(std::move(found.error().error).within("failed to reach the API server"));
        }
        if (!found) {
            used_.why_no_aggregator = why_undiscovered(found.error());
            return nullptr;
        }
    }
    auto aggregator = open_aggregator(cli::cluster_aggregator, ns);
    if (!aggregator) {
        used_.why_no_aggregator = aggregator.error().message;
        return nullptr;
    }
    has_cluster_aggregator_ = true;
    return aggregator;
}

std::unique_ptr<ClusterFleet> Session::cluster_fleet(std::unique_ptr<Fleet> aggregator,
                                                     cluster::Parts parts) {
    const auto read = [this, parts]() -> Result<std::unique_ptr<fleet::DumpFleet>> {
        return dump(parts);
    };
    const auto lacks_objects = [this] {
        return gaps_ && std::ranges::any_of(*gaps_, [](const cluster::Gap& gap) {
                   return gap.cause == cluster::Loss::unreadable;
               });
    };
    const auto watch = [this](const std::string& node, const Fleet::GuestSink& sink) {
        tell_source();
        return watch_vmis(*access(), clock(), list_ns(), node, sink);
    };
    return std::make_unique<ClusterFleet>(ClusterFleet::Sources{.aggregator = std::move(aggregator),
                                                                .read_objects = read,
                                                                .lacks_objects = lacks_objects,
                                                                .watch = watch},
                                          used_);
}

void Session::tell_source() const {
    const bool of_cluster = used_.objects || used_.aggregator;
    if (!automatic_ || (!of_cluster && !asked_local_aggregator_) ||
        std::exchange(source_told_, true)) {
        tell_unseen();
        return;
    }
    if (!of_cluster) {
        tell(fmt::format("source: the local aggregator at {}", default_aggregator));
        return;
    }
    const auto* both = used_.aggregator ? "cluster objects and the aggregator" : "cluster objects";
    auto line = fmt::format(
        "source: {} ({}", used_.objects ? both : "the aggregator",
        access()->context.empty() ? "in-cluster account" : "context " + access()->context);
    line += listed_context_ns_ && only_ns_.empty()
                ? fmt::format(", namespace {}; -A shows all)", list_ns())
                : ")";
    if (!used_.aggregator && !used_.why_no_aggregator.empty() &&
        used_.why_no_aggregator != no_query_api) {
        line += "; aggregator not used: " + used_.why_no_aggregator;
    }
    if (!used_.objects && !used_.why_no_objects.empty()) {
        line += "; cluster objects not used: " + used_.why_no_objects;
    }
    tell(line);
    tell_unseen();
}

}  // namespace scout::cli
