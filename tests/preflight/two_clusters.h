// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/crypto/certificates.h"
#include "preflight/judge.h"

namespace scout::preflight {

/// Objects by "KIND/NAME".
class Dump {
public:
    explicit Dump(const char* file);

    /// Merges YAML into that object (RFC 7386), which is made in the namespace shop if need be.
    void set(const std::string& object, const std::string& yaml);
    void copy(const Dump& from, const std::string& object, const std::string& name);
    void remove(const std::string& object) { objects_.erase(object); }
    void trust(const std::string& bundle);
    [[nodiscard]] Snapshot read() const;

private:
    std::map<std::string, boost::json::value> objects_;
};

/// As they stand, shop/db can go from east to west.
class TwoClusters : public testing::Test {
protected:
    void SetUp() override;

    [[nodiscard]] Answer answer() const;
    [[nodiscard]] Report report(Result<Answer> heard) const;
    [[nodiscard]] Report report() const { return report(answer()); }
    /// "Network:mtu VMState?paused": failures with a colon, warnings with a question mark.
    [[nodiscard]] static std::string codes(const VmReport& vm);
    [[nodiscard]] std::string codes() const { return codes(report().vms.at(0)); }
    [[nodiscard]] Check check(std::string_view category) const;

    [[nodiscard]] CertifiedKey authority(const char* name,
                                         std::chrono::minutes left = std::chrono::hours{99}) const;
    [[nodiscard]] std::string served(const CertifiedKey& by,
                                     std::chrono::minutes left = std::chrono::hours{9}) const;
    [[nodiscard]] probe::Dial& to_west() { return observed.from_source.ports.at(0).dials.at(0); }
    [[nodiscard]] probe::Dial& to_east() { return observed.from_target.ports.at(0).dials.at(0); }

    WallTime now{std::chrono::hours{500'000}};
    CertifiedKey east_ca = authority("east");
    CertifiedKey west_ca = authority("west");
    Dump east{"east.json"};
    Dump west{"west.json"};
    Wish wish{.url = "10.83.0.2:9185"};
    Observed observed;
    probe::Path& path = observed.path.emplace();
    Inquiry inquiry{.namespaces = {{"shop", {}}}};
    TargetTerms terms{.names = true};
};

}  // namespace scout::preflight
