// SPDX-License-Identifier: Apache-2.0
// What the agent reads from the listener, and what the listener reads from a launcher's libvirt.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>

#include "libvirt_glue/events/listener_protocol.h"
#include "listener/rpc_filter.h"
#include "tests/fuzz/expect.h"

namespace scout::fuzz {
namespace {

void read_packet(std::string_view packet) {
    const auto message = listener_protocol::decode(packet);
    expect_value_or_message(message);
    if (message) {
        const auto encode = [](const auto& each) { return listener_protocol::encode(each); };
        const auto again = listener_protocol::decode(std::visit(encode, *message));
        expect(again && *again == *message);
    }
}

/// What passes the filter while the client subscribes, if the stream arrives in two parts.
std::string filtered(std::string_view stream, std::size_t cut) {
    std::string subscribe(28, '\0');
    subscribe.replace(14, 2, "\x01\x3c");
    listener::RpcFilter filter;
    filter.from_client(subscribe, {});
    auto output = filter.from_daemon(stream.substr(0, cut), {});
    if (output.violation == listener::RpcFilter::Violation::none) {
        output.to_client += filter.from_daemon(stream.substr(cut), {}).to_client;
    }
    return output.to_client;
}

void read_stream(std::string_view stream) {
    const auto passed = filtered(stream, 0);
    expect(passed == filtered(stream, stream.size() / 2));
    expect(passed == filtered(passed, 0));
}

}  // namespace
}  // namespace scout::fuzz

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const std::string_view input{reinterpret_cast<const char*>(data), size};
    scout::fuzz::read_packet(input);
    scout::fuzz::read_stream(input.substr(0, 65'536));
    return 0;
}
