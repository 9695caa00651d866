# SPDX-License-Identifier: Apache-2.0
scout_library(wire GRPC
    SOURCES
        grpc/bearer_token.cpp grpc/credentials.cpp grpc/endpoint.cpp grpc/grpc_logs.cpp grpc/status.cpp
        grpc/tls_memory.cpp grpc/unary_channel.cpp grpc/unix_socket.cpp
        messages/checks.cpp messages/convert.cpp messages/convert_answers.cpp messages/json.cpp
        messages/event_messages.cpp
        messages/move_messages.cpp messages/pressure_messages.cpp
    PUBLIC scout::base scout::migration scout::proto
    PRIVATE OpenSSL::SSL)
# Apart, so that agents do without what is told of a fleet.
scout_library(wire_fleet GRPC
    SOURCES
        messages/fleet_messages.cpp messages/fleet_to_wire.cpp messages/protection_messages.cpp
        messages/story_messages.cpp
    PUBLIC scout::cluster scout::fleet scout::proto
    PRIVATE scout::wire)
