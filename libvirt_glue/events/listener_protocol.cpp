// SPDX-License-Identifier: Apache-2.0
#include "libvirt_glue/events/listener_protocol.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include <sys/socket.h>

#include "base/text/described_json.h"

namespace scout::listener_protocol {

struct EventFields {
    std::string pod_uid;
    std::int64_t at_ms = 0;
    std::string kind;
    std::string detail;
    std::string disk;
    migration::MigrationStats stats;
    std::uint64_t copied_bytes = 0;
    std::uint64_t total_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(EventFields, (),
                      (pod_uid, at_ms, kind, detail, disk, stats, copied_bytes, total_bytes))

struct Packet {
    std::optional<EventFields> event = {};
    std::optional<migration::ListenerHealth> health = {};
};
BOOST_DESCRIBE_STRUCT(Packet, (), (event, health))

namespace {

Result<Message> checked(const EventFields& fields) {
    const auto kind = migration::domain_event_kind(fields.kind);
    if (!kind || fields.at_ms <= 0) {
        return fail(Errc::invalid, "the event has no known kind, or no time");
    }
    if (fields.pod_uid != as_word(fields.pod_uid) ||
        (fields.pod_uid.empty() && *kind != migration::DomainEventKind::gap)) {
        return fail(Errc::invalid, "the event has no valid pod UID");
    }
    return migration::DomainEvent{.pod_uid = fields.pod_uid,
                                  .at = WallTime{std::chrono::milliseconds{fields.at_ms}},
                                  .kind = *kind,
                                  .detail = as_word(fields.detail),
                                  .disk = as_word(fields.disk),
                                  .stats = fields.stats,
                                  .copied_bytes = fields.copied_bytes,
                                  .total_bytes = fields.total_bytes};
}

Result<Message> checked(const migration::ListenerHealth& health) {
    const auto valid = [](const migration::LauncherConnections& each) {
        return each.count <= max_sockets && std::ranges::count(socket_states, each.state) == 1;
    };
    if ((health.state != "listening" && health.state != "no-libvirt") ||
        !std::ranges::all_of(health.launchers, valid)) {
        return fail(Errc::invalid, "the health has an unknown state, or too many sockets");
    }
    return health;
}

/// Room for one descriptor.
struct alignas(cmsghdr) Control {
    std::array<char, CMSG_SPACE(sizeof(int))> bytes{};
};

msghdr header_of(iovec& text, Control& control) {
    msghdr header{};
    header.msg_iov = &text;
    header.msg_iovlen = 1;
    header.msg_control = control.bytes.data();
    header.msg_controllen = control.bytes.size();
    return header;
}

}  // namespace

std::string as_word(std::string_view text) {
    std::string word{text.substr(0, max_word_bytes)};
    for (char& each : word) {
        const bool plain = (each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
                           (each >= '0' && each <= '9') || each == '-' || each == '.';
        each = plain ? each : '_';
    }
    return word;
}

std::string encode(const migration::DomainEvent& event) {
    const Packet packet{.event = EventFields{.pod_uid = event.pod_uid,
                                             .at_ms = event.at.time_since_epoch().count(),
                                             .kind = std::string{to_string(event.kind)},
                                             .detail = event.detail,
                                             .disk = event.disk,
                                             .stats = event.stats,
                                             .copied_bytes = event.copied_bytes,
                                             .total_bytes = event.total_bytes}};
    return boost::json::serialize(described::write(packet));
}

std::string encode(const migration::ListenerHealth& health) {
    return boost::json::serialize(described::write(Packet{.health = health}));
}

Result<Message> decode(std::string_view packet) {
    if (packet.size() > max_packet_bytes) {
        return fail(Errc::invalid, "the packet is too long");
    }
    const auto parsed = described::parse<Packet>(packet, socket_states.size());
    if (!parsed) {
        return fail(parsed.error());
    }
    if (const auto& event = parsed->event) {
        return checked(*event);
    }
    if (const auto& health = parsed->health) {
        return checked(*health);
    }
    return fail(Errc::invalid, "the packet has neither an event nor health");
}

bool send_offer(int connection, Offer offer) {
    iovec text{.iov_base = offer.pod_uid.data(), .iov_len = offer.pod_uid.size()};
    Control control;
    const auto header = header_of(text, control);
    auto* const rights = CMSG_FIRSTHDR(&header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof(int));
    const int file = offer.socket_file.get();
    std::memcpy(CMSG_DATA(rights), &file, sizeof(file));
    return ::sendmsg(connection, &header, MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

Result<Offer> receive_offer(int connection) {
    std::array<char, max_word_bytes> uid{};
    iovec text{.iov_base = uid.data(), .iov_len = uid.size()};
    Control control;
    auto header = header_of(text, control);
    const auto size = ::recvmsg(connection, &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (size <= 0) {
        const auto code = size < 0 && errno == EAGAIN ? Errc::not_found : Errc::unavailable;
        return fail(code, "the agent sent nothing");
    }
    // A security module, such as SELinux, may have withheld the descriptor.
    int file = -1;
    if (auto* const rights = CMSG_FIRSTHDR(&header); rights && rights->cmsg_type == SCM_RIGHTS) {
        std::memcpy(&file, CMSG_DATA(rights), sizeof(file));
    }
    return Offer{.pod_uid = {uid.data(), static_cast<std::size_t>(size)},
                 .socket_file = UniqueFd{file}};
}

}  // namespace scout::listener_protocol
