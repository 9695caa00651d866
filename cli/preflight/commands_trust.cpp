// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <utility>

#include <boost/json.hpp>

#include "base/crypto/certificate_facts.h"
#include "base/os/files.h"
#include "cli/backend/api_server.h"
#include "cli/backend/run_task.h"
#include "cli/preflight/render_preflight.h"
#include "cli/session/request.h"
#include "preflight/live.h"
#include "preflight/model/connection_url.h"

/// `trust`: one file for each cluster, which the other one imports into its ScoutConfig.
namespace scout::cli {
namespace {

namespace json = boost::json;
using preflight::Peer;

Result<Peer> checked(Peer peer) {
    if (peer.name.empty() || certificate_facts(peer.ca_bundle).empty()) {
        return fail(Errc::invalid,
                    "expected a name and the certificate of an authority, as 'scoutctl trust "
                    "export' writes them");
    }
    if (std::ranges::any_of(peer.hosts, &preflight::is_network)) {
        return fail(Errc::refused,
                    "expected names or addresses as hosts, found a network: who imports gives "
                    "that, by --host");
    }
    // The current one alone: a fingerprint then stands for all that is trusted.
    peer.ca_bundle = certificate_facts(peer.ca_bundle).front().pem;
    const auto address = preflight::parse_connection_url(peer.address);
    return address || peer.address.empty() ? Result<Peer>{std::move(peer)} : fail(address.error());
}

Result<int> export_own(Session& session, const Request& request, preflight::Api& api) {
    const auto& asked = request.trust;
    const auto published = api.get(
        kube::object_path(kube::resources::config_maps(),
                          {asked.space.empty() ? "virt-scout" : asked.space, "virt-scout-ca"}));
    auto own = published
                   ? checked({request.target, published->root()["data"].member("ca.crt").text(),
                              asked.hosts, asked.address})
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
    if (asked.hosts.empty() || asked.address.empty()) {
        session.tell(
            "KubeVirt advertises the address of a pod, which changes and is not our aggregator's: "
            "as a rule --host and --address are needed");
    }
    const auto authority = certificate_facts(own->ca_bundle).front();
    session.tell("SHA-256 " + authority.fingerprint + ", expires " +
                 rfc3339(authority.validity.until));
    return session.show_text(to_json_text(preflight::Document::parse(preflight::to_json(*own))
                                              .root()
                                              .only("name caBundle hosts address")));
}

/// A file is another's word: it takes no known peer's name, hosts or authority.
Status check_place(const Peer& peer, const std::vector<Peer>& known,
                   const std::string& fingerprint) {
    if (!fingerprint.empty() &&
        fingerprint != certificate_facts(peer.ca_bundle).front().fingerprint) {
        return fail(Errc::refused, "the file has an authority of another fingerprint");
    }

    for (const auto& other : known) {
        const bool same_authority = other.ca_bundle == peer.ca_bundle;
        if (other.name == peer.name && !same_authority && fingerprint.empty()) {
            return fail(Errc::refused, "the peer " + other.name +
                                           " has another authority: give the --fingerprint that "
                                           "its admin tells you to replace it");
        }
        if (other.name != peer.name &&
            (same_authority ||
             std::ranges::find_first_of(peer.hosts, other.hosts, &preflight::hosts_overlap) !=
                 peer.hosts.end())) {
            return fail(Errc::refused, "the file has a host or the authority of the peer " +
                                           other.name + ": take it out of one of them");
        }
    }
    return {};
}

/// What a peer may is said here, whatever its file says. Server-side apply by a manager for each
/// peer leaves the others, and all else of the ScoutConfig, as they are.
Result<int> import_peer(Session& session, const Request& request, const kube::ClusterAccess& access,
                        const std::vector<Peer>& known) {
    auto peer = read_file(request.target).and_then(&preflight::from_json<Peer>).and_then(&checked);
    if (peer) {
        peer->hosts.insert(peer->hosts.end(), request.trust.hosts.begin(),
                           request.trust.hosts.end());
    }
    if (auto free =
            peer ? check_place(*peer, known, request.trust.fingerprint) : fail(peer.error());
        !free) {
        return fail(std::move(free.error()));
    }
    peer->namespaces = request.trust.allowed_spaces;
    peer->node_names = request.trust.node_names;
    peer->throughput = request.trust.throughput;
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
    return applied ? Result<int>{session.show(PeerListing{{*peer}})} : fail(applied.error().error);
}

Result<int> trust(Session& session, const Request& request) {
    const auto& what = request.subject;
    if (request.target.empty() ? what != "list" : what != "export" && what != "import") {
        return fail(Errc::invalid, "expected export NAME, import FILE or list");
    }
    for (const auto& host : request.trust.hosts) {
        if (!preflight::hosts_overlap(host, host)) {
            return fail(Errc::invalid,
                        "expected HOST, HOST:PORT or ADDRESS/BITS as --host, found " + host);
        }
    }
    const auto access = access_to_change(session.input().access);
    if (!access) {
        return fail(access.error());
    }

    preflight::Api api(*access, {session.clock(), std::chrono::seconds{30}});
    if (what == "export") {
        return export_own(session, request, api);
    }
    const auto settings = preflight::read_settings(api);
    if (!settings) {
        return fail(settings.error());
    }
    return what == "import" ? import_peer(session, request, *access, settings->peers)
                            : session.show(PeerListing{settings->peers});
}

}  // namespace

int run_trust(Session& session, const Request& request) {
    auto code = trust(session, request);
    return code ? *code : session.fail_with(std::move(code.error()).within("trust"));
}

}  // namespace scout::cli
