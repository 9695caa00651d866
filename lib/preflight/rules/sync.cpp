// SPDX-License-Identifier: Apache-2.0
#include "preflight/rules/sync.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <set>
#include <string_view>

#include <fmt/format.h>

#include "base/crypto/certificate_facts.h"
#include "cluster/model/name_list.h"

namespace scout::preflight {
namespace {

using probe::Dial;
using probe::Reach;

constexpr std::string_view served_name =
    "CN=kubevirt.io:system:node:virt-synchronization-controller";

/// Under that name, or as an address of another.
probe::SyncPort seen_of(const std::string& name, const Dialled& dialled) {
    probe::SyncPort seen{.dials = {{.address = name}}};
    for (const auto& port : dialled.ports) {
        if (port.name == name && !port.dials.empty()) {
            return port;
        }
        if (const auto dial = std::ranges::find(port.dials, name, &Dial::address);
            dial != port.dials.end()) {
            seen.dials = {*dial};
        }
    }
    return seen;
}

std::string dial_text(const Dial& dial) {
    const char* meaning = "";
    if (dial.reach == Reach::silent) {
        meaning = ": it accepts the connection but sends no TLS response";
    } else if (dial.reach == Reach::reset) {
        meaning = ": it accepts the connection and then closes it";
    }
    return fmt::format("{} is {}{}{}", dial.address, to_string(dial.reach), meaning,
                       dial.detail.empty() ? "" : " (" + dial.detail + ")");
}

const char* advice_for(Reach reach) {
    switch (reach) {
        case Reach::silent:
        case Reach::reset:
            return "the port is open, so look for a proxy without a backend, or another service";
        case Reach::refused:
            return "check that the controller listens on that address and that no firewall rejects "
                   "the other cluster";
        case Reach::unresolved:
            return "check the host name and DNS in the connecting cluster";
        case Reach::unroutable:
            return "add a route to it, or use an address that the other cluster can reach";
        default:
            return "open it to the other cluster";
    }
}

void judge_path(const char* code, const char* path, const std::vector<std::string>& names,
                const SyncSide& from, Say say) {
    std::vector<std::string> closed;
    std::set<std::string_view> advice;
    std::size_t open = 0;
    bool all_tried = true;
    for (const auto& name : names) {
        const auto seen = seen_of(name, from.dialled);
        for (const auto& dial : seen.dials) {
            all_tried = all_tried && dial.reach != Reach::untried;
            if (dial.reach == Reach::open) {
                ++open;
            } else {
                closed.push_back(dial_text(dial));
                advice.insert(advice_for(dial.reach));
            }
        }
        if (!seen.consistent) {
            say.warn("dns",
                     fmt::format("{} resolved to different addresses on a second lookup", name));
        }
    }
    const auto found = fmt::format("{}: {}", path, cluster::first_names(closed));
    if (!from.network.empty() && !from.dialled.has_migration_interface && !names.empty()) {
        say.warn("not-migration-path", fmt::format("{}; the probe did not use the migration path: "
                                                   "the aggregator is not attached to network {}",
                                                   closed.empty() ? path : found, from.network));
    } else if (open > 0 && !closed.empty()) {
        say.warn(code, fmt::format("{}; {} more can be reached", found, open));
    } else if (!closed.empty()) {
        say.at(all_tried ? Severity::fail : Severity::warning, all_tried ? code : "not-tried",
               all_tried
                   ? fmt::format("{}; no address is reachable: {}", found, fmt::join(advice, "; "))
                   : found);
    }
}

std::vector<Dial> open_dials(const SyncSide& from) {
    std::vector<Dial> out;
    for (const auto& port : from.dialled.ports) {
        std::ranges::copy_if(port.dials, std::back_inserter(out),
                             [](const Dial& each) { return each.reach == Reach::open; });
    }
    return out;
}

/// One side's certificates, in the eyes of the other.
struct Trust {
    const char* whose;
    const char* other;
    const SyncSide& own;
    const SyncSide& far;
    const Limits& limits;
    WallTime now;

    /// Returns false if nothing shows whether the other side trusts this one.
    [[nodiscard]] bool judge(Findings& out) const;
    [[nodiscard]] bool is_proved() const;
    void judge_time(const CertificateFacts& certificate, const char* what, Say say) const;
    /// False: the other side's bundle has not its signer.
    [[nodiscard]] bool judge_served(const CertificateFacts& served, Say say) const;
};

void Trust::judge_time(const CertificateFacts& certificate, const char* what, Say say) const {
    const auto [from, until] = certificate.validity;
    const auto name = fmt::format("the {}'s {} {}", whose, what, certificate.subject);
    if (now > until) {
        say.fail("expired",
                 fmt::format("{} expired at {}: check why virt-operator has not renewed it", name,
                             rfc3339(until)));
    } else if (now < from) {
        say.warn("not-yet-valid",
                 fmt::format("{} is not valid before {}: check the clocks", name, rfc3339(from)));
    } else if (now + std::chrono::minutes{limits.min_certificate_minutes} > until) {
        say.warn("expires", fmt::format("{} expires at {}", name, rfc3339(until)));
    }
    say.detail(fmt::format("{}{}NotAfter", whose, what), rfc3339(until));
    say.detail("minCertificateMinutes", limits.min_certificate_minutes);
}

bool Trust::judge_served(const CertificateFacts& served, Say say) const {
    judge_time(served, "Certificate", say);
    say.detail(fmt::format("{}CertificateIssuer", whose), served.issuer);
    say.detail(fmt::format("{}CertificateKey", whose), served.key);
    if (!is_of_sync_controller(served.subject)) {
        say.fail("certificate-name",
                 fmt::format("expected {} at the {}'s sync port, found {}: another service is "
                             "listening on that port, or a proxy terminates TLS",
                             served_name, whose, served.subject));
        return true;
    }
    const auto signs = [&served](const SyncSide& side) {
        const auto bundle = certificate_facts(side.ca_bundle);
        return !bundle.empty() && check_signature(served.pem, bundle.front().pem);
    };
    if (signs(far) && !own.ca_bundle.empty() && !signs(own)) {
        say.fail("wrong-cluster",
                 fmt::format("at the {}'s sync address, the {} reaches its own controller: check "
                             "the address and whether the clusters' networks overlap",
                             whose, other));
    }
    return far.ca_bundle.empty() || check_signature(served.pem, far.ca_bundle).has_value();
}

/// The other side's bundle or its port's list of authorities has this side's CA.
bool Trust::is_proved() const {
    const auto listed = [this](const std::string& subject) {
        return std::ranges::any_of(open_dials(own), [&subject](const Dial& dial) {
            return std::ranges::count(dial.authorities, subject) > 0;
        });
    };
    if (const auto bundle = certificate_facts(own.ca_bundle); !bundle.empty()) {
        const auto& signer = bundle.front();
        if (listed(signer.subject) ||
            std::ranges::count(certificate_facts(far.ca_bundle), signer.fingerprint,
                               &CertificateFacts::fingerprint) > 0) {
            return true;
        }
    }
    return std::ranges::any_of(open_dials(far), [this, &listed](const Dial& dial) {
        const auto chain = certificate_facts(dial.certificate);
        return !chain.empty() && (listed(chain.front().issuer) ||
                                  (!far.ca_bundle.empty() &&
                                   check_signature(chain.front().pem, far.ca_bundle).has_value()));
    });
}

bool Trust::judge(Findings& out) const {
    const Say say(out, category::network);
    const auto bundle = certificate_facts(own.ca_bundle);
    const auto believed = certificate_facts(far.ca_bundle);
    std::string stranger;
    for (const auto& dial : open_dials(far)) {
        if (const auto chain = certificate_facts(dial.certificate);
            !chain.empty() && !judge_served(chain.front(), say)) {
            stranger = chain.front().issuer;
        }
    }
    if (bundle.empty()) {
        Say(out, category::config)
            .warn("not-known",
                  fmt::format("no certificate could be read from ConfigMap kubevirt-ca in the {}",
                              whose));
    } else {
        const auto& signer = bundle.front();
        judge_time(signer, "CA", {out, category::config});
        say.detail(fmt::format("{}CAFingerprint", whose), signer.fingerprint);
        const auto lacks = [&signer](const Dial& dial) {
            return !dial.authorities.empty() &&
                   std::ranges::count(dial.authorities, signer.subject) == 0;
        };
        if (std::ranges::any_of(open_dials(own), lacks) ||
            (!believed.empty() && std::ranges::count(believed, signer.fingerprint,
                                                     &CertificateFacts::fingerprint) == 0)) {
            stranger = fmt::format("{} (SHA-256 fingerprint {}, expires {})", signer.subject,
                                   signer.fingerprint, rfc3339(signer.validity.until));
        }
    }
    if (!stranger.empty()) {
        say.fail(fmt::format("{}-untrusted", whose),
                 fmt::format("the {} does not trust the {}'s CA {}: add it to ConfigMap "
                             "kubevirt-external-ca in the {}",
                             other, whose, stranger, other));
    }
    return !stranger.empty() || is_proved();
}

}  // namespace

bool is_of_sync_controller(const std::string& subject) {
    return (subject + ",").find(fmt::format("{},", served_name)) != std::string::npos;
}

void judge_sync(const std::string& url, const SyncSide& source, const SyncSide& target,
                const Limits& limits, WallTime now, Findings& out) {
    const Say say(out, category::network);
    say.pass("the synchronization controllers reach and trust each other");
    if (!url.empty()) {
        judge_path("connect-url", "source → target, at the connection URL", {url}, source, say);
    }
    if (target.addresses != std::vector{url}) {
        judge_path("target-address", "source → target, at the target's advertised address",
                   target.addresses, source, say);
    }
    judge_path("source-address", "target → source path", source.addresses, target, say);
    if ((url.empty() && target.addresses.empty()) || source.addresses.empty()) {
        say.warn(
            "not-tried",
            fmt::format(
                "the {}'s synchronization controller was not contacted: its address is unknown",
                source.addresses.empty() ? "source" : "target"));
    }
    const bool reachable = !open_dials(source).empty() && !open_dials(target).empty();
    for (const auto& trust : {Trust{"target", "source", target, source, limits, now},
                              Trust{"source", "target", source, target, limits, now}}) {
        if (!trust.judge(out)) {
            say.warn("not-known",
                     fmt::format("{}trust was not verified: no kubevirt-ca bundle or TLS handshake "
                                 "shows that the {} trusts the {}'s CA",
                                 reachable ? "the synchronization controllers are reachable; " : "",
                                 trust.other, trust.whose));
        }
    }
}

}  // namespace scout::preflight
