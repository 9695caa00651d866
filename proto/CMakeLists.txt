# SPDX-License-Identifier: Apache-2.0
# Generated code only; its warnings are not ours.
set(services kubevirt/cmd_info.proto kubevirt/cmd_v1.proto kubevirt/node_hook.proto
    virt_scout/v1/fleet.proto virt_scout/v1/preflight.proto virt_scout/v1/report.proto)
set(messages virt_scout/v1/evacuation.proto virt_scout/v1/move.proto virt_scout/v1/pressure.proto
    virt_scout/v1/profile.proto virt_scout/v1/snapshot.proto)
add_library(scout_proto STATIC)
add_library(scout::proto ALIAS scout_proto)
target_link_libraries(scout_proto PUBLIC protobuf::libprotobuf gRPC::grpc++ PRIVATE scout_flags)
target_compile_options(scout_proto PRIVATE -w)
target_include_directories(scout_proto SYSTEM PUBLIC "${CMAKE_CURRENT_BINARY_DIR}")
scout_use_headers(scout_proto scout_product_grpc_headers)
protobuf_generate(TARGET scout_proto PROTOS ${services} ${messages} LANGUAGE cpp
    IMPORT_DIRS "${CMAKE_CURRENT_SOURCE_DIR}")
protobuf_generate(TARGET scout_proto PROTOS ${services} LANGUAGE grpc IMPORT_DIRS "${CMAKE_CURRENT_SOURCE_DIR}"
    GENERATE_EXTENSIONS .grpc.pb.h .grpc.pb.cc PLUGIN "protoc-gen-grpc=/usr/bin/grpc_cpp_plugin")
# The generated sources without compiling them, for clang-tidy.
get_target_property(generated scout_proto SOURCES)
add_custom_target(scout_proto_sources DEPENDS ${generated})
