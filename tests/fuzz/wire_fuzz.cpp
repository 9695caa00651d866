// SPDX-License-Identifier: Apache-2.0
// gRPC messages between agent, aggregator and scoutctl: each is converted, or rejected with an
// error.
#include <cstddef>
#include <cstdint>
#include <string>

#include <google/protobuf/stubs/logging.h>

#include "agent/report/evacuation_messages.h"
#include "agent/report/report_messages.h"
#include "aggregator/evacuation/evacuation_messages.h"
#include "aggregator/registry/messages.h"
#include "base/clock.h"
#include "tests/fuzz/expect.h"
#include "wire/messages/convert.h"
#include "wire/messages/fleet_messages.h"
#include "wire/messages/move_messages.h"
#include "wire/messages/pressure_messages.h"

namespace scout::fuzz {
namespace {

namespace v1 = virt_scout::v1;

void read_as_aggregator(const v1::AgentMessage& message) {
    const SystemClock clock;
    aggregator::Registry registry{aggregator::RegistryOptions{}, clock};
    expect_value_or_message(aggregator::check_hello(message.hello()));
    expect_value_or_message(aggregator::host_from_wire(message.full()));
    expect_value_or_message(aggregator::guests_from_wire(message.full().guests(), registry));
    expect_value_or_message(aggregator::removed_from_wire(message.delta().removed()));
    expect_value_or_message(aggregator::evacuations_from_wire(message.evacuations()));
    expect_value_or_message(wire::from_wire(message.pressure()));
    expect_value_or_message(wire::from_wire(message.moves()));
}

void read_as_agent(const v1::AggregatorMessage& message) {
    expect_value_or_message(agent::from_wire(message));
    static_cast<void>(agent::from_wire(message.evacuation_rules()));
    static_cast<void>(agent::from_wire(message.evacuation_facts()));
    static_cast<void>(agent::from_wire(message.evacuation_result()));
    static_cast<void>(wire::from_wire(message.launcher_standings()));
}

template <class... Responses>
void read_as_client(const std::string& bytes) {
    const auto read = [&bytes](auto response) {
        if (response.ParseFromString(bytes)) {
            expect_value_or_message(wire::from_wire(response));
        }
    };
    (read(Responses{}), ...);
}

}  // namespace
}  // namespace scout::fuzz

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer's name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace scout::fuzz;
    const google::protobuf::LogSilencer quiet;
    const std::string bytes(reinterpret_cast<const char*>(data), size);
    if (v1::AgentMessage message; message.ParseFromString(bytes)) {
        read_as_aggregator(message);
    }
    if (v1::AggregatorMessage message; message.ParseFromString(bytes)) {
        read_as_agent(message);
    }
    expect_value_or_message(scout::wire::decode_profile(bytes));
    read_as_client<v1::NodesResponse, v1::NodeResponse, v1::GuestsResponse, v1::MatrixResponse,
                   v1::WhereResponse, v1::WhyResponse, v1::ProtectionResponse,
                   v1::PressureResponse>(bytes);
    return 0;
}
