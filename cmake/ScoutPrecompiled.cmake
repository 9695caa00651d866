# SPDX-License-Identifier: Apache-2.0
# Precompiled headers, shared by all targets. Sources still include what they use: the tidy preset
# builds without these. See docs/decisions/0017-build-time.md.

option(SCOUT_PRECOMPILE "precompile the headers that most sources include (clang only)" ON)
option(SCOUT_PRECOMPILE_CODE "also compile the inline functions and templates of those headers only once" OFF)

set(scout_product_headers
    <algorithm> <array> <charconv> <chrono> <cstdint> <deque> <filesystem> <functional> <future> <limits> <map>
    <memory> <optional> <random> <set> <sstream> <string> <string_view> <system_error> <tuple>
    <unordered_map> <unordered_set> <utility> <variant> <vector>
    <tl/expected.hpp> <spdlog/spdlog.h> <boost/json.hpp>
    <boost/asio/any_io_executor.hpp> <boost/asio/as_tuple.hpp> <boost/asio/awaitable.hpp>
    <boost/asio/co_spawn.hpp> <boost/asio/io_context.hpp> <boost/asio/ip/tcp.hpp> <boost/asio/post.hpp>
    <boost/asio/steady_timer.hpp> <boost/asio/this_coro.hpp> <boost/asio/use_awaitable.hpp>)
# A separate set, because scoutctl must not link gRPC.
set(scout_product_grpc_headers ${scout_product_headers}
    <google/protobuf/generated_message_reflection.h> <google/protobuf/map_field_inl.h>
    <google/protobuf/message.h> <grpcpp/grpcpp.h> <grpcpp/generic/async_generic_service.h>
    <grpcpp/impl/codegen/proto_utils.h>)
set(scout_product_cli_headers ${scout_product_headers} <CLI/CLI.hpp>)
set(scout_test_headers ${scout_product_headers} <gtest/gtest.h> <gmock/gmock.h>)
set(scout_test_grpc_headers ${scout_product_grpc_headers} <gtest/gtest.h> <gmock/gmock.h>)

# scout_precompile(SET LIBRARY…): declares the target that compiles one of the sets above.
function(scout_precompile set)
    file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/no_source.cpp" CONTENT "")
    add_library(${set} OBJECT "${CMAKE_BINARY_DIR}/no_source.cpp")
    target_link_libraries(${set} PRIVATE scout_flags tl::expected Boost::headers spdlog::spdlog ${ARGN})
    if(SCOUT_PRECOMPILE_CODE)
        set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS cmake/precompiled_code.h)
        list(APPEND ${set} <ranges> <span> <simdjson.h> <cmake/precompiled_code.h>)
        scout_precompile_code(${set})
    endif()
    target_precompile_headers(${set} PRIVATE ${${set}})
    scout_sum_headers(${set})
endfunction()

# scout_precompile_code(SET): declares the library SET_code. It holds the set's functions, which its users then omit.
function(scout_precompile_code set)
    set(header "${CMAKE_BINARY_DIR}/CMakeFiles/${set}.dir/cmake_pch.hxx.pch")
    target_compile_options(${set} PRIVATE -fpch-codegen)
    add_custom_command(OUTPUT ${set}.o DEPENDS "${header}" VERBATIM
        COMMAND "${CMAKE_CXX_COMPILER}" -g1 -ffunction-sections -fdata-sections -c "${header}" -o ${set}.o)
    add_library(${set}_code STATIC ${set}.o)
    set_target_properties(${set}_code PROPERTIES LINKER_LANGUAGE CXX)
    # Unused functions refer to libraries that a program may not link.
    target_link_options(${set}_code INTERFACE LINKER:--gc-sections)
endfunction()

# scout_sum_headers(SET): clang writes absolute paths into what it precompiles. With CCACHE_PCH_EXTSUM ccache goes by
# this sum of the headers' text instead, which is as old as the last configuration.
function(scout_sum_headers set)
    set(stem "${CMAKE_BINARY_DIR}/CMakeFiles/${set}.dir/cmake_pch.hxx.pch")
    list(JOIN ${set} "\n#include " includes)
    file(WRITE "${stem}.in" "#include ${includes}\n")
    set(cross "")
    if(CMAKE_CROSSCOMPILING)
        set(cross "--target=${CMAKE_CXX_COMPILER_TARGET}" "--sysroot=${CMAKE_SYSROOT}")
    endif()
    set(preprocess "${CMAKE_CXX_COMPILER}" ${cross} "-I${CMAKE_SOURCE_DIR}" -std=c++20 -E -P -x c++ "${stem}.in")
    execute_process(COMMAND ${preprocess} -dD OUTPUT_VARIABLE text COMMAND_ERROR_IS_FATAL ANY)
    string(SHA256 sum "${text}")
    file(CONFIGURE OUTPUT "${stem}.sum" CONTENT "${sum}")

    # clang refuses the precompiled file after its own upgrade or any change of a header, even of a comment.
    # Upgraded packages keep their old file times, so the build tool notices neither.
    execute_process(COMMAND ${preprocess} -frewrite-includes OUTPUT_VARIABLE source COMMAND_ERROR_IS_FATAL ANY)
    string(SHA256 source_sum "${sum}${source}")
    if(NOT source_sum STREQUAL "${${set}_source_sum}")
        file(REMOVE "${stem}")
        set(${set}_source_sum "${source_sum}" CACHE INTERNAL "")
    endif()
endfunction()

# scout_use_headers(TARGET SET): compiles TARGET with SET, if headers are precompiled.
function(scout_use_headers target set)
    if(TARGET ${set})
        target_precompile_headers(${target} REUSE_FROM ${set})
        # The compiler needs the definitions with which the set was compiled.
        target_compile_definitions(${target} PRIVATE
            $<TARGET_PROPERTY:spdlog::spdlog,INTERFACE_COMPILE_DEFINITIONS>)
    endif()
    if(TARGET ${set}_code)
        target_link_libraries(${target} PRIVATE ${set}_code)
    endif()
endfunction()

# The set that clang-tidy uses, if this build has one.
add_custom_target(tidy_headers)

# GCC 12 treats precompiled library code as ours, and its optimiser reports false warnings in it (bug 105651).
if(SCOUT_PRECOMPILE AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    # These two settings let ccache find in one clone what was compiled in another.
    target_compile_options(scout_flags INTERFACE "SHELL:-Xclang -fno-pch-timestamp")
    set(CMAKE_CXX_COMPILE_OPTIONS_USE_PCH -Xclang -include-pch -Xclang <PCH_FILE>)
    if(SCOUT_PRECOMPILE_CODE)
        target_compile_definitions(scout_flags INTERFACE $<TARGET_PROPERTY:simdjson::simdjson,INTERFACE_COMPILE_DEFINITIONS>)
        scout_precompile(scout_product_cli_headers)
    endif()
    scout_precompile(scout_product_headers)
    scout_precompile(scout_product_grpc_headers)
    if(BUILD_TESTING)
        scout_precompile(scout_test_headers scout_test_flags GTest::gmock)
        scout_precompile(scout_test_grpc_headers scout_test_flags GTest::gmock)
        add_dependencies(tidy_headers scout_test_grpc_headers)
    endif()
endif()
