// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "base/os/unique_fd.h"
#include "base/result.h"
#include "migration/events/domain_event.h"
#include "migration/events/listener_health.h"

/// The SOCK_SEQPACKET connection between an agent and the listener in its pod. The agent offers
/// libvirt sockets. The listener sends one JSON object in each packet.
namespace scout::listener_protocol {

enum class SocketState : std::uint8_t {
    connecting,
    connected,
    refused,
    permission_denied,
    hanging,
    throttled,
    invalid
};
/// Indexed by SocketState.
inline constexpr std::array<std::string_view, 7> socket_states{
    "connecting", "connected", "refused", "permission-denied", "hanging", "throttled", "invalid"};

inline constexpr std::size_t max_packet_bytes = 2048;
inline constexpr std::size_t max_word_bytes = 128;
inline constexpr std::size_t max_sockets = 1000;
/// The listener repeats its health this often.
inline constexpr std::chrono::seconds heartbeat{10};

/// Cuts the text to max_word_bytes, and replaces all but letters, digits and "-_." with "_".
[[nodiscard]] std::string as_word(std::string_view text);

using Message = std::variant<migration::DomainEvent, migration::ListenerHealth>;
[[nodiscard]] std::string encode(const migration::DomainEvent& event);
[[nodiscard]] std::string encode(const migration::ListenerHealth& health);
/// The packet is untrusted. Errors: invalid.
[[nodiscard]] Result<Message> decode(std::string_view packet);

struct Offer {
    std::string pod_uid;
    UniqueFd socket_file;  ///< opened with O_PATH
};
/// Does not block. False if nothing was sent.
[[nodiscard]] bool send_offer(int connection, Offer offer);
/// Does not block. Errors: not_found (nothing has arrived), unavailable (close the connection).
[[nodiscard]] Result<Offer> receive_offer(int connection);

}  // namespace scout::listener_protocol
