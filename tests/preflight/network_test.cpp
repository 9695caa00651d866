// SPDX-License-Identifier: Apache-2.0
#include <chrono>
#include <string>
#include <vector>

#include "base/crypto/certificate_facts.h"
#include "preflight/model/connection_url.h"
#include "tests/preflight/two_clusters.h"

namespace scout::preflight::network_test {
namespace {

using namespace std::chrono_literals;
using probe::Reach;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Key;
using testing::Not;
using PreflightNetworkTest = TwoClusters;

TEST_F(PreflightNetworkTest, APassHasTheProposalsFieldsAndEveryCategory) {
    const auto document = Document::parse(to_json(report().vms.at(0).pre_flight_check_result));
    const auto result = document.root();
    EXPECT_EQ(result["overallResult"].text(), "Pass") << result.text();
    EXPECT_THAT(result.members(),
                ElementsAre(Key("checkedAt"), Key("overallResult"), Key("targetConnectionURL"),
                            Key("checks"), Key("message")));
    ASSERT_EQ(result["checks"].items().size(), 8U);
    EXPECT_EQ(result["checks"].find("category", "Network")["details.rttMs"].text(), "0.900");
}

TEST_F(PreflightNetworkTest, Case21FourFailuresInOneReport) {
    to_west() = {"10.83.0.2:9185", Reach::filtered};
    east.trust(east_ca.chain);
    west.set("DataVolume/db-root", "");
    west.set("ResourceQuota/room",
             "spec: {hard: {requests.memory: 8Gi}}, status: {used: {requests.memory: 5Gi}}");

    EXPECT_EQ(codes(), "Network:connect-url,target-untrusted TargetReadiness:name-taken,quota");
    EXPECT_THAT(check("Network").message,
                AllOf(HasSubstr(certificate_facts(west_ca.chain).at(0).fingerprint),
                      HasSubstr(rfc3339(now + 99h))));
    EXPECT_THAT(check("TargetReadiness").message, HasSubstr("by 1.24 GiB"));
    EXPECT_EQ(check("TargetReadiness").details.at("quotaExceededBytes"), "1335885824");
}

TEST_F(PreflightNetworkTest, Case22ABlackHoleIsNoSlowLink) {
    path.throughput[0].bits_per_second = 200'000'000;
    EXPECT_EQ(codes(), "Network?bandwidth");
    path.mtu_back.passed_bytes = 1400;
    EXPECT_EQ(codes(), "Network:mtu");
}

TEST_F(PreflightNetworkTest, Case35aTheWayBackIsClosed) {
    to_east() = {"10.83.0.1:9185", Reach::refused};
    EXPECT_EQ(codes(), "Network:source-address");
}

TEST_F(PreflightNetworkTest, Case35bDistrustIsSeenWithoutAKeyAndWithoutThePeer) {
    to_west().authorities = {"CN=west"};
    const auto vm = report(fail(Errc::unavailable, "away")).vms.at(0);
    EXPECT_THAT(codes(vm),
                AllOf(HasSubstr("Network:source-untrusted"), HasSubstr("Capacity?not-tried")));
    EXPECT_EQ(vm.pre_flight_check_result.error, "away");
}

TEST_F(PreflightNetworkTest, TrustNeedsEvidenceInBothDirections) {
    west.remove("ConfigMap/kubevirt-ca");
    EXPECT_EQ(codes(), "VersionAndConfig?not-known") << "the handshakes show it";
    to_west().authorities.clear();
    EXPECT_EQ(codes(), "Network?not-known VersionAndConfig?not-known");
    EXPECT_THAT(check("Network").message, AllOf(HasSubstr("that the target trusts"),
                                                Not(HasSubstr("that the source trusts"))));

    west.trust(west_ca.chain + east_ca.chain);
    to_west() = {"10.83.0.2:9185", Reach::open};
    to_east() = {"10.83.0.1:9185", Reach::open};
    EXPECT_EQ(codes(), "") << "the bundles show it";
}

TEST_F(PreflightNetworkTest, AnErrorAloneIsAFail) {
    EXPECT_EQ(report(fail(Errc::timed_out, "late")).overall_result, Severity::fail);
}

TEST_F(PreflightNetworkTest, OneDeadAddressOfTenWarnsAndTheAdvertisedOneIsAPathOfItsOwn) {
    wish.url = "https://west.example:9185";
    observed.from_source.ports.push_back({"west.example:9185", true, std::vector(10, to_west())});
    observed.from_source.ports[1].dials[4].reach = Reach::filtered;
    EXPECT_EQ(codes(), "Network?connect-url");
    to_west().reach = Reach::unroutable;
    EXPECT_EQ(codes(), "Network:target-address Network?connect-url");
}

TEST_F(PreflightNetworkTest, ServedCertificatesAreJudged) {
    to_west().certificate = served(west_ca, 10min);
    EXPECT_EQ(codes(), "Network?expires");
    to_west().certificate = served(west_ca, -1min);
    EXPECT_EQ(codes(), "Network:expired");
    to_west().certificate = served(authority("west"));
    EXPECT_EQ(codes(), "Network:target-untrusted");
    to_west().certificate = served(east_ca);
    EXPECT_EQ(codes(), "Network:wrong-cluster");
    to_west().certificate = west_ca.chain;
    EXPECT_EQ(codes(), "Network:certificate-name");
}

TEST_F(PreflightNetworkTest, AnExpiredAuthorityFails) {
    now += 100h;
    EXPECT_EQ(codes(), "Network:expired VersionAndConfig:expired");
}

TEST_F(PreflightNetworkTest, ThresholdsAreTheScoutConfigs) {
    path.udp = {.sent = 100, .lost = 5, .p50_us = 12'000};
    path.clock_ahead_ms = -600'000;
    EXPECT_EQ(codes(), "Network?rtt,loss,clock");
    east.set("ScoutConfig/default",
             "metadata: {namespace: null}, spec: {preflight: {maxRttMs: 20}}");
    EXPECT_EQ(codes(), "Network?loss,clock");
    EXPECT_EQ(check("Network").details.at("maxRttMs"), "20");
}

TEST_F(PreflightNetworkTest, OneClosedPortFailsUnlessItIsOfAnotherNetwork) {
    path.ports[1].reach = Reach::filtered;
    EXPECT_EQ(codes(), "Network:ports");
    west.set("KubeVirt/kubevirt", "spec: {configuration: {migrations: {network: moves}}}");
    EXPECT_EQ(codes(), "Network?not-migration-path");
}

TEST_F(PreflightNetworkTest, TheForecastGoesByPathDisksAndPolicy) {
    EXPECT_THAT(check("VersionAndConfig").details.at("expectedSeconds"),
                testing::StartsWith("15."));
    path.dirty_bytes_per_second = 100 << 20;
    EXPECT_EQ(codes(), "");
    east.set("MigrationPolicy/slow", "spec: {selectors: {}, bandwidthPerMigration: 64Mi}");
    EXPECT_EQ(codes(), "VersionAndConfig?time-out");
}

TEST_F(PreflightNetworkTest, APeerOfAnotherVersionWarns) {
    const auto vm = report(from_json<Answer>(R"({"version": 7, "novelty": [1],
        "shared": [{"category": "Weather", "severity": "Stormy", "code": "wind"}]})"))
                        .vms.at(0);
    EXPECT_EQ(vm.pre_flight_check_result.overall_result, Severity::warning);
    EXPECT_THAT(codes(vm), AllOf(HasSubstr("wind"), HasSubstr("peer-version"),
                                 HasSubstr("Scheduling?not-tried")));
    EXPECT_FALSE(from_json<Answer>(R"({"vms": 7})"));
    EXPECT_FALSE(from_json<Answer>(R"({"ticket": {"ports": [70000]}})"));
}

TEST_F(PreflightNetworkTest, TheOfferHasNoSecretsAndNoBulk) {
    east.set("VirtualMachineInstance/db",
             "metadata: {annotations: {large: " + std::string(2'000'000, 'x') + "}}");
    const auto source = east.read();
    const auto offer = make_offer(source, choose(source, wish).value(), wish).objects;
    EXPECT_THAT(offer,
                AllOf(HasSubstr("db-root"), Not(HasSubstr("CANARY")), Not(HasSubstr("Q0FOQVJZ"))));
    EXPECT_LT(offer.size(), 5000U);
}

TEST(PreflightBoundsTest, WhatPeersSendIsBounded) {
    const auto vmi = [](const std::string& spec) {
        return R"({"kind": "VirtualMachineInstance", "metadata": {"name": "a"}, "spec": {)" + spec +
               "}}";
    };
    const auto list = [](const std::string& entry, int count) {
        std::string all = "[" + entry;
        while (--count > 0) {
            all += "," + entry;
        }
        return all + "]";
    };
    EXPECT_TRUE(open_offer(vmi(R"("networks":)" + list("{}", 256))));
    EXPECT_FALSE(open_offer(vmi(R"("networks":)" + list("{}", 257))));
    EXPECT_FALSE(open_offer(vmi('"' + std::string(1000, 'k') + R"(": 1)")));
    EXPECT_FALSE(from_json<Answer>(R"({"vms":)" +
                                   list(R"({"findings":)" + list("{}", 1000) + "}", 300) + "}"));
}

TEST(ConnectionUrlTest, HasAHostAndAPortAndNothingElse) {
    EXPECT_EQ(parse_connection_url("west").value().text(), "west:443");
    EXPECT_EQ(parse_connection_url("https://[fd00::1]:9185/").value().text(), "[fd00::1]:9185");
    for (const auto* wrong :
         {"", "http://a:1", "unix:///run/a", "a:0", "a:65536", "me@a:1", "a:1/b", "a:1?b", "a b"}) {
        EXPECT_FALSE(parse_connection_url(wrong)) << wrong;
    }
    EXPECT_FALSE(parse_connection_url(std::string(300, 'a')));
}

TEST_F(PreflightNetworkTest, Case22AGuestKeepsTheMtuOfThePodNetwork) {
    const auto* vmi = "VirtualMachineInstance/db";
    path.source_pod_mtu_bytes = 1500;
    path.target_pod_mtu_bytes = 1400;
    EXPECT_EQ(codes(), "") << "it has no network";
    east.set(vmi, "spec: {networks: [{name: a, pod: {}}]}");
    EXPECT_EQ(codes(), "Network:guest-mtu");
    west.set("KubeVirt/kubevirt", "spec: {configuration: {network: {binding: {l2bridge: {}}}}}");
    east.set(vmi,
             "spec: {domain: {devices: {interfaces: [{name: a, binding: {name: l2bridge}}]}}}");
    EXPECT_EQ(codes(), "Network?guest-mtu");
    path.target_pod_mtu_bytes = 8900;
    EXPECT_EQ(codes(), "");
}

TEST(HostsOverlapTest, ByNameAddressPortAndNetwork) {
    using Pair = std::pair<const char*, const char*>;
    for (const auto& [a, b] : {Pair{"west.example", "WEST.example:1"},
                               {"10.2.0.0/16", "10.2.9.7:9185"},
                               {"10.2.0.0/16", "0.0.0.0/0"},
                               {"fd00::/8", "[fd12::1]:9185"},
                               {"fd00:0::1", "[fd00::1]:1"},
                               {"a:1", "a:1"}}) {
        EXPECT_TRUE(hosts_overlap(a, b) && hosts_overlap(b, a)) << a << " " << b;
    }
    for (const auto& [a, b] : {Pair{"west", "west.example:1"},
                               {"a:1", "a:10"},
                               {"10.2.0.0/16", "10.3.0.1:1"},
                               {"10.2.0.1", "10.2.0.10"},
                               {"::/0", "10.2.0.1"},
                               {"a/0", "a"},
                               {"10.2.0.0/", "10.2.0.0"},
                               {"10.2.0.0/33", "10.2.0.0"},
                               {"", "a"}}) {
        EXPECT_FALSE(hosts_overlap(a, b) || hosts_overlap(b, a)) << a << " " << b;
    }
}

}  // namespace

}  // namespace scout::preflight::network_test
