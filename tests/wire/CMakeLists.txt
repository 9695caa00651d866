# SPDX-License-Identifier: Apache-2.0
scout_library(test_certificates SOURCES certificates.cpp
    PUBLIC scout::base PRIVATE scout::test_support OpenSSL::Crypto)
scout_test(wire GRPC
    SOURCES
        grpc/bearer_token_test.cpp grpc/endpoint_test.cpp grpc/status_test.cpp grpc/tls_test.cpp
        grpc/unix_socket_test.cpp
        messages/convert_test.cpp messages/move_messages_test.cpp messages/pressure_messages_test.cpp
        messages/protection_messages_test.cpp messages/story_messages_test.cpp
    LINK scout::wire scout::wire_fleet scout::test_certificates)
