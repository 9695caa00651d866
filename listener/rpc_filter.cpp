// SPDX-License-Identifier: Apache-2.0
#include "listener/rpc_filter.h"

#include <algorithm>
#include <array>
#include <span>

namespace scout::listener {
namespace {

// The numbers and layouts are those of libvirt's virnetprotocol.x, remote_protocol.x and
// virkeepaliveprotocol.x. libvirt never changes a released message.
constexpr std::uint32_t remote_program = 0x20008086;
constexpr std::uint32_t keepalive_program = 0x6b656570;
constexpr std::uint32_t type_reply = 1;
constexpr std::uint32_t type_event = 2;
constexpr std::uint32_t status_error = 1;
constexpr std::uint32_t procedure_ping = 1;
constexpr char procedure_pong = 2;
constexpr std::uint32_t procedure_register = 316;
constexpr std::uint32_t procedure_io_error = 324;
constexpr std::size_t header_bytes = 28;
constexpr std::size_t procedure_low_byte = 15;

constexpr std::size_t max_message_bytes = 16'384;
constexpr std::uint32_t max_list_entries = 64;
/// What one read counts for, beside its bytes.
constexpr std::int64_t read_cost = 256;

/// In `fields`, i is a 32-bit number, 0 a zero, s a string, d a domain, n a network and p a typed
/// parameter. The prefix ? makes a field optional, and * makes it a list.
struct Layout {
    std::uint32_t procedure = 0;
    std::string_view fields;
};
constexpr std::string_view error_fields = "ii?si?d?s?s?sii?n";
constexpr std::array reply_layouts{
    Layout{.procedure = 1, .fields = ""},       // open
    Layout{.procedure = 60, .fields = "i"},     // supports feature
    Layout{.procedure = 66, .fields = "?0"},    // authentication methods: only "none"
    Layout{.procedure = 273, .fields = "*di"},  // list domains
    Layout{.procedure = 298, .fields = "i*p"},  // job statistics
    Layout{.procedure = procedure_register, .fields = "i"},
};
constexpr std::array event_layouts{
    Layout{.procedure = 318, .fields = "idii"},  // lifecycle
    Layout{.procedure = 319, .fields = "id"},    // reboot
    Layout{.procedure = 321, .fields = "idi"},   // watchdog
    Layout{.procedure = 363, .fields = "id*p"},  // job completed
    Layout{.procedure = procedure_io_error, .fields = "idssis"},
};

class XdrReader {
public:
    explicit XdrReader(std::string_view bytes) : rest_(bytes) {}

    std::uint32_t number() {
        std::uint32_t value = 0;
        for (const char byte : rest_.substr(0, 4)) {
            value = value << 8U | static_cast<unsigned char>(byte);
        }
        skip(4);
        return value;
    }

    /// Whether the rest consists of exactly these fields.
    bool has(std::string_view fields) {
        std::uint32_t count = 1;
        for (const char field : fields) {
            if (field == '?' || field == '*') {
                count = number();
                require(count <= (field == '?' ? 1 : max_list_entries));
                continue;
            }
            for (; good_ && count > 0; --count) {
                skip_field(field);
            }
            count = 1;
        }
        return good_ && rest_.empty();
    }

    bool has(std::span<const Layout> layouts, std::uint32_t procedure) {
        const auto layout = std::ranges::find(layouts, procedure, &Layout::procedure);
        return layout != layouts.end() && has(layout->fields);
    }

private:
    void require(bool condition) { good_ = good_ && condition; }
    void skip(std::uint64_t bytes) {
        require(bytes <= rest_.size());
        rest_.remove_prefix(good_ ? bytes : rest_.size());
    }
    void skip_string() { skip((std::uint64_t{number()} + 3) / 4 * 4); }

    void skip_field(char field) {
        if (field == 'i' || field == '0') {
            require(number() == 0 || field == 'i');
            return;
        }
        skip_string();
        if (field == 'd' || field == 'n') {
            skip(field == 'd' ? 20 : 16);  // the UUID, and a domain's ID
        } else if (field == 'p') {
            skip_value();
        }
    }

    void skip_value() {
        // From type 1: int, unsigned, long long, unsigned long long, double, boolean, then string.
        constexpr std::array<std::uint64_t, 6> sizes{4, 4, 8, 8, 8, 4};
        const auto index = number() - 1;
        if (index < sizes.size()) {
            skip(sizes.at(index));
        } else {
            require(index == sizes.size());
            skip_string();
        }
    }

    std::string_view rest_;
    bool good_ = true;
};

struct RpcHeader {
    std::uint32_t length, program, version, procedure, type, serial, status;
};

RpcHeader read_header(XdrReader& reader) {
    return {.length = reader.number(),
            .program = reader.number(),
            .version = reader.number(),
            .procedure = reader.number(),
            .type = reader.number(),
            .serial = reader.number(),
            .status = reader.number()};
}

}  // namespace

void RpcFilter::from_client(std::string_view call, SteadyTime now) {
    XdrReader reader{call};
    const auto header = read_header(reader);
    call_ = Call{.procedure = header.procedure, .serial = header.serial, .sent = now};
    subscribing_ = subscribing_ || header.procedure == procedure_register;
}

SteadyTime::duration RpcFilter::waited(SteadyTime now) const {
    return call_ ? now - call_->sent : SteadyTime::duration{};
}

RpcFilter::Output RpcFilter::from_daemon(std::string_view bytes, SteadyTime now) {
    Output output;
    if (!bytes_.take(now, read_cost + std::ssize(bytes))) {
        output.violation = Violation::flood;
        return output;
    }
    partial_ += bytes;
    std::string_view rest = partial_;
    while (rest.size() >= 4) {
        const auto length = XdrReader{rest}.number();
        const bool fits = length >= header_bytes && length <= max_message_bytes;
        if (fits && rest.size() < length) {
            break;
        }
        if (!fits || !accept(rest.substr(0, length), now, output)) {
            output.violation = Violation::invalid;
            break;
        }
        rest.remove_prefix(length);
    }
    std::string{rest}.swap(partial_);
    return output;
}

bool RpcFilter::accept(std::string_view message, SteadyTime now, Output& output) {
    XdrReader body{message};
    const auto header = read_header(body);
    if (header.program == keepalive_program && header.procedure == procedure_ping && body.has("")) {
        // Responding here spares libvirt's event thread a poll of all connections.
        std::string pong{message};
        pong[procedure_low_byte] = procedure_pong;
        output.to_daemon += pong;
        return true;
    }
    if (header.program != remote_program || header.version != 1 || header.status > status_error) {
        return false;
    }
    const bool failed = header.status == status_error;
    if (header.type == type_reply) {
        if (!call_ || call_->serial != header.serial || call_->procedure != header.procedure ||
            !(failed ? body.has(error_fields) : body.has(reply_layouts, header.procedure))) {
            return false;
        }
        call_.reset();
    } else if (header.type != type_event || failed || !subscribing_ ||
               !body.has(event_layouts, header.procedure)) {
        return false;
    } else if (!events_[header.procedure].take(now)) {
        // A failing disk repeats its error for each request, so a sample of those loses nothing.
        output.lost_events = output.lost_events || header.procedure != procedure_io_error;
        return true;
    }
    output.to_client += message;
    return true;
}

}  // namespace scout::listener
