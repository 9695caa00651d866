// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <boost/json.hpp>

#include "base/crypto/certificate_facts.h"
#include "base/crypto/certificates.h"
#include "base/os/files.h"
#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/session/command_list.h"
#include "cli/session/commands.h"
#include "preflight/live.h"
#include "preflight/model/connection_url.h"

/// `trust`: one file for each cluster, which the other one imports into its ScoutConfig.
namespace scout::cli {
namespace {

namespace json = boost::json;
using preflight::Peer;

struct TrustOptions {
    std::string action;
    std::string argument;  ///< export: this cluster's name; import: the file
    std::vector<std::string> hosts;
    std::string address;
    std::string fingerprint;
    std::vector<std::string> allowed_namespaces;
    bool allow_node_names = false;
    bool allow_throughput = false;
};

std::string renewal_of(const Validity& validity) {
    return rfc3339(renewal_time(validity));
}

json::value peers_json(const std::vector<Peer>& list) {
    json::array peers;
    for (const auto& peer : list) {
        auto& authorities = peers.emplace_back(json::parse(preflight::to_json(peer)))
                                .as_object()["authorities"]
                                .emplace_array();
        for (const auto& each : certificate_facts(peer.ca_bundle)) {
            authorities.push_back({{"fingerprint", each.fingerprint},
                                   {"expires", rfc3339(each.validity.until)},
                                   {"renewed", renewal_of(each.validity)}});
        }
    }
    return {{"peers", peers}};
}

std::string peers_table(const std::vector<Peer>& list, const TableStyle& style) {
    if (list.empty()) {
        return style.headers ? "No trusted peers found.\n" : "";
    }
    Table table(
        {"PEER", "HOSTS", "ADDRESS", "NAMESPACES", "IMPORT AGAIN AT", "EXPIRES", "SHA-256"});
    for (const auto& peer : list) {
        auto authorities = certificate_facts(peer.ca_bundle);
        if (authorities.empty()) {
            authorities.push_back({.fingerprint = "no certificate"});
        }
        for (const auto& each : authorities) {
            table.add({{peer.name},
                       {migration::join(peer.hosts)},
                       {peer.address},
                       {peer.namespaces.empty() ? "none" : migration::join(peer.namespaces)},
                       {renewal_of(each.validity)},
                       {rfc3339(each.validity.until)},
                       {each.fingerprint}});
        }
    }
    return table.text(style);
}

Result<Peer> checked(Peer peer) {
    if (peer.name.empty() || certificate_facts(peer.ca_bundle).empty()) {
        return fail(Errc::invalid,
                    "expected a name and a CA certificate, as 'scoutctl trust "
                    "export' writes them");
    }
    if (std::ranges::any_of(peer.hosts, &preflight::is_network)) {
        return fail(Errc::refused,
                    "expected names or addresses as hosts, found a network: to allow a network, "
                    "use 'scoutctl trust import --host'");
    }
    // Keep only the current CA, so that one fingerprint covers everything that is trusted.
    peer.ca_bundle = certificate_facts(peer.ca_bundle).front().pem;
    const auto address = preflight::parse_connection_url(peer.address);
    return address || peer.address.empty() ? Result<Peer>{std::move(peer)} : fail(address.error());
}

Result<int> export_own(Session& session, const TrustOptions& options, preflight::Api& api) {
    const auto& ns = session.input().selection.ns;
    const auto published = api.get(kube::object_path(
        kube::resources::config_maps(), {ns.empty() ? "virt-scout" : ns, "virt-scout-ca"}));
    auto own = published
                   ? checked({options.argument, published->root()["data"].member("ca.crt").text(),
                              options.hosts, options.address})
                   : fail(published.error());
    if (!own) {
        return fail(own.error());
    }
    preflight::SnapshotReader reader;
    api.read(preflight::Kind::kubevirt, {}, reader);
    for (const auto& each : reader.so_far().kubevirt()["status.synchronizationAddresses"].texts()) {
        if (const auto url = preflight::parse_connection_url(each)) {
            own->hosts.push_back(url->host);
        }
    }
    if (options.hosts.empty() || options.address.empty()) {
        session.tell(
            "--host and --address are usually needed: KubeVirt advertises a pod's address, which "
            "changes and is not the aggregator's");
    }
    const auto authority = certificate_facts(own->ca_bundle).front();
    session.tell("SHA-256 " + authority.fingerprint + ", expires " +
                 rfc3339(authority.validity.until));
    return session.show_text(to_json_text(preflight::Document::parse(preflight::to_json(*own))
                                              .root()
                                              .only("name caBundle hosts address")));
}

/// The file is untrusted input. It must not take over a known peer's name, hosts or CA.
Status check_place(const Peer& peer, const std::vector<Peer>& known,
                   const std::string& fingerprint) {
    if (!fingerprint.empty() &&
        fingerprint != certificate_facts(peer.ca_bundle).front().fingerprint) {
        return fail(Errc::refused, "the CA in the file does not match --fingerprint");
    }

    for (const auto& other : known) {
        const bool same_authority = other.ca_bundle == peer.ca_bundle;
        if (other.name == peer.name && !same_authority && fingerprint.empty()) {
            return fail(Errc::refused, "the peer " + other.name +
                                           " has a different CA; to replace it, set --fingerprint "
                                           "to the value that the peer's administrator gives you");
        }
        if (other.name != peer.name &&
            (same_authority ||
             std::ranges::find_first_of(peer.hosts, other.hosts, &preflight::hosts_overlap) !=
                 peer.hosts.end())) {
            return fail(Errc::refused, "the file has a host or the CA of the peer " + other.name +
                                           "; remove it from one of them");
        }
    }
    return {};
}

/// The peer's permissions come from the flags, never from its file. Each peer has its own field
/// manager, so server-side apply leaves the rest of the ScoutConfig unchanged.
Result<int> import_peer(Session& session, const TrustOptions& options,
                        const kube::ClusterAccess& access, const std::vector<Peer>& known) {
    auto peer =
        read_file(options.argument).and_then(&preflight::from_json<Peer>).and_then(&checked);
    if (peer) {
        peer->hosts.insert(peer->hosts.end(), options.hosts.begin(), options.hosts.end());
    }
    if (auto free = peer ? check_place(*peer, known, options.fingerprint) : fail(peer.error());
        !free) {
        return fail(std::move(free.error()));
    }
    peer->namespaces = options.allowed_namespaces;
    peer->node_names = options.allow_node_names;
    peer->throughput = options.allow_throughput;
    const json::value config{
        {"apiVersion", "virt-scout.io/v1alpha1"},
        {"kind", "ScoutConfig"},
        {"metadata", {{"name", "default"}}},
        {"spec", {{"peers", json::array(1, json::parse(preflight::to_json(*peer)))}}}};
    ApiServer server(access, session.clock());
    const auto applied = run_task(
        server.loop,
        server.client.apply({kube::resources::scout_configs(), {.name = "default"}},
                            json::serialize(config), {"scoutctl-trust-" + peer->name, true}));
    return applied ? Result<int>{session.show(std::vector{*peer}, &peers_json, &peers_table)}
                   : fail(applied.error().error);
}

Result<int> trust(Session& session, const TrustOptions& options) {
    const auto& what = options.action;
    if (options.argument.empty() ? what != "list" : what != "export" && what != "import") {
        return fail(Errc::invalid, "expected export NAME, import FILE or list");
    }
    for (const auto& host : options.hosts) {
        if (!preflight::hosts_overlap(host, host)) {
            return fail(Errc::invalid,
                        "--host must be HOST, HOST:PORT or ADDRESS/BITS, found '" + host + "'");
        }
    }
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return fail(access.error());
    }

    preflight::Api api(*access, {session.clock(), std::chrono::seconds{30}});
    if (what == "export") {
        return export_own(session, options, api);
    }
    const auto settings = preflight::read_settings(api);
    if (!settings) {
        return fail(settings.error());
    }
    return what == "import" ? import_peer(session, options, *access, settings->peers)
                            : session.show(settings->peers, &peers_json, &peers_table);
}

int run_trust(Session& session, const TrustOptions& options) {
    auto code = trust(session, options);
    return code ? *code : session.fail_with(std::move(code.error()).within("trust"));
}

void add_import_options(CLI::App& command, TrustOptions& options) {
    command
        .add_option(
            "--allow-namespace", options.allowed_namespaces,
            "import: let the peer query this namespace, or * for all; repeatable (default: none)")
        ->type_name("NAMESPACE")
        ->allow_extra_args(false);
    command
        .add_option(
            "--fingerprint", options.fingerprint,
            "import: the fingerprint that export printed; required to replace a known peer's CA")
        ->type_name("SHA256");
    command.add_flag("--allow-node-names", options.allow_node_names,
                     "import: let the peer see the names, labels and taints of nodes");
    command.add_flag("--allow-throughput", options.allow_throughput,
                     "import: let the peer saturate the network to measure throughput");
}

}  // namespace

void add_trust_command(Commands& commands) {
    auto [command, options] = commands.add(
        {.name = "trust",
         .group = Group::cross_cluster,
         .summary = "Set up trust between two clusters for pre-flight checks",
         .examples = "  scoutctl trust export west --context west --host west.example >west.json\n"
                     "  scoutctl trust import west.json --context east\n"
                     "  scoutctl trust import east.json --context west --allow-namespace shop\n"
                     "  scoutctl trust list\n"},
        &run_trust);
    command
        .add_option("ACTION", options.action,
                    "export this cluster's identity, import a peer's, or list the peers")
        ->required()
        ->type_name("export|import|list");
    command.add_option("NAME", options.argument,
                       "export: the name that peers use for this cluster; import: the peer's file");
    command
        .add_option("-n,--namespace", commands.common().input.selection.ns,
                    "export: the namespace in which virt-scout is installed (default: virt-scout)")
        ->type_name("NAMESPACE");
    command
        .add_option("--host", options.hosts,
                    "a host of connection URLs, in addition to those that KubeVirt advertises; "
                    "import also takes a network; repeatable")
        ->type_name("HOST")
        ->allow_extra_args(false);
    command
        .add_option("--address", options.address,
                    "export: the aggregators' address (default: the URL's host, port 9287)")
        ->type_name("HOST:PORT");
    add_import_options(command, options);
    commands.add_access_options(command);
}

}  // namespace scout::cli
