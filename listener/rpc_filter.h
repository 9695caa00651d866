// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "listener/token_bucket.h"

namespace scout::listener {

/// Decides which bytes of an untrusted libvirt daemon reach libvirt's client. That client trusts
/// its daemon: it allocates what a length announces, up to 32 MiB, and crashes on an event that
/// precedes the handshake's end. Only whole, expected and well-formed messages pass. No I/O.
class RpcFilter {
public:
    enum class Violation : std::uint8_t { none, invalid, flood };
    struct Output {
        std::string to_client;
        std::string to_daemon;  ///< responses to keepalive requests
        bool lost_events = false;
        Violation violation = Violation::none;  ///< the connection must end after `to_client`
    };

    /// Notes a call of the client, which makes one at a time.
    void from_client(std::string_view call, SteadyTime now);
    [[nodiscard]] Output from_daemon(std::string_view bytes, SteadyTime now);

    /// How long the current call has waited for its reply; zero without one.
    [[nodiscard]] SteadyTime::duration waited(SteadyTime now) const;

private:
    struct Call {
        std::uint32_t procedure = 0;
        std::uint32_t serial = 0;
        SteadyTime sent;
    };
    [[nodiscard]] bool accept(std::string_view message, SteadyTime now, Output& output);

    std::string partial_;
    std::optional<Call> call_;
    bool subscribing_ = false;
    TokenBucket<1 << 20, 1 << 16> bytes_;
    /// By procedure, so that a storm of I/O errors does not hide the guest's end.
    std::map<std::uint32_t, TokenBucket<20, 1>> events_;
};

}  // namespace scout::listener
